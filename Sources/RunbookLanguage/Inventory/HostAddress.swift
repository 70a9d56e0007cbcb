import RunbookPlan

/// IP addresses as inventories write them.
enum HostAddress {
  /// `192.0.2.7` for `192.0.2.7/24`, the form that IP address managers export.
  static func withoutPrefixLength(_ text: String) -> String {
    guard let slash = text.firstIndex(of: "/"), isNumeric(text[..<slash]),
      let length = UInt8(text[slash...].dropFirst()), length <= (text.contains(":") ? 128 : 32)
    else { return text }
    return String(text[..<slash])
  }

  /// `192.0.2.7` for `192.0.2.7:22`, and `::1` for `[::1]:22`. Nil if the text has no port.
  static func beforePort(_ text: String) -> String? {
    guard let colon = text.lastIndex(of: ":"), UInt16(text[colon...].dropFirst()) != nil else {
      return nil
    }
    let host: Substring = text[..<colon]
    if host.first == "[", host.last == "]" { return String(host.dropFirst().dropLast()) }
    return host.contains(":") ? nil : String(host)
  }

  /// Whether the text has the shape of an IPv4 or IPv6 address.
  static func isNumeric(_ text: Substring) -> Bool {
    if text.count(where: { $0 == ":" }) > 1 {
      return text.prefix { $0 != "%" }.allSatisfy { $0.isHexDigit || ":.".contains($0) }
    }
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    return parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
  }
}
