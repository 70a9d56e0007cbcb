extension StringProtocol {
  /// Encodes all but ASCII letters, digits, `-._` and the `kept` characters. FoundationEssentials encodes only whole
  /// paths and queries, and so leaves `/`, `+` and parentheses in a name as they are.
  package func percentEncoded(keeping kept: String = "") -> String {
    utf8.reduce(into: "") { text, byte in
      if isNameStart(byte) || isDigit(byte) || "-.".utf8.contains(byte) || kept.utf8.contains(byte)
      {
        text.unicodeScalars.append(Unicode.Scalar(byte))
      } else {
        text += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
      }
    }
  }
}
