/// The notes of a pending `apply` are named by the `cksum` of two lines (`reprise_digest_lines`). The engine computes
/// those that a step will need, which saves the host a process for each.
enum NoteNames {
  /// The value of `reprise_sums` for a script with these values: each pair of lines, followed by `=CHECKSUM`.
  static func table(for values: [String: String]) -> String? {
    guard let marks = values["reprise_owed"] else { return nil }
    let file = [values["host"] ?? "", values["reprise_path"] ?? ""]
    let pairs = [file] + marks.split(separator: "\n").map { [String($0), "apply"] }
    return pairs.filter { !$0.joined().utf8.contains(UInt8(ascii: "\n")) }.map { pair in
      let lines = pair.joined(separator: "\n") + "\n"
      return "\n\(lines)=\(cksum(Array(lines.utf8)))"
    }.joined()
  }

  /// What POSIX `cksum` prints: the CRC of the bytes and their number, and that number.
  static func cksum(_ bytes: [UInt8]) -> String {
    let length = sequence(first: bytes.count) { $0 >> 8 }.prefix { $0 > 0 }.map { UInt8($0 & 0xFF) }
    var remainder: UInt32 = 0
    for byte in bytes + length {
      remainder ^= UInt32(byte) << 24
      for _ in 0..<8 { remainder = remainder << 1 ^ (remainder >> 31 == 1 ? 0x04C1_1DB7 : 0) }
    }
    return "\(~remainder) \(bytes.count)"
  }
}
