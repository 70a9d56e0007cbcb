import RunbookPlan

/// Converts between a path and a URI such as `file:///srv/my%20runbooks/x.runbook`.
enum FileAddress {
  /// Returns nil if the URI is not a file, for example a document that was never saved.
  static func path(_ address: String) -> String? {
    guard address.hasPrefix("file://"), let slash = address.dropFirst(7).firstIndex(of: "/") else {
      return nil
    }
    var bytes: [UInt8] = []
    var rest = Array(address[slash...].utf8)[...]
    while let byte = rest.popFirst() {
      let digits = rest.prefix(2)
      if byte == UInt8(ascii: "%"), digits.count == 2,
        let decoded = UInt8(String(decoding: digits, as: UTF8.self), radix: 16)
      {
        bytes.append(decoded)
        rest = rest.dropFirst(2)
      } else {
        bytes.append(byte)
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  static func text(_ path: String) -> String { "file://" + path.percentEncoded(keeping: "~/") }
}
