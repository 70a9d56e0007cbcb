/// A local file that `plan` compares line by line. It reaches `reprise_foresee_text` in several variables, since one holds
/// too little.
enum UploadedText {
  /// `Limits.uploadDiffBytes` of text must fit into the six variables that difference.sh prints.
  private static let pieceBytes: Int = 90 << 10

  static func variables(for text: String) -> [String: String] {
    var variables: [String: String] = [:]
    var rest: ArraySlice<UInt8> = Array(text.utf8)[...]
    repeat {
      var end: Int = min(rest.startIndex + pieceBytes, rest.endIndex)
      // Not inside a character.
      while end < rest.endIndex, rest[end] & 0xC0 == 0x80 { end -= 1 }
      let name: String = "reprise_content" + (variables.isEmpty ? "" : "_\(variables.count)")
      variables[name] = String(decoding: rest[..<end], as: UTF8.self)
      rest = rest[end...]
    } while !rest.isEmpty
    return variables
  }
}
