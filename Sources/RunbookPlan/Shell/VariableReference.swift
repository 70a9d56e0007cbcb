/// `$name`, `${name…` or `${#name…`, as written in shell code, strings and template files.
package struct VariableReference {
  /// Empty if no name follows the dollar sign.
  package let name: SourceRange
  package let isBraced: Bool
  /// The offset after `$name` or `${name}`; nil for anything else, such as `${name:-default}`.
  package let end: Int?

  /// - Parameters:
  ///   - text: begins with the dollar sign. Offsets are indices of this slice.
  ///   - isLowerCase: accept only the spelling of a runbook's own names.
  package init(_ text: ArraySlice<UInt8>, isLowerCase: Bool = false) {
    isBraced = text.dropFirst().first == UInt8(ascii: "{")
    let isLength = !isLowerCase && text.starts(with: "${#".utf8)
    let rest = text.dropFirst(isLength ? 3 : isBraced ? 2 : 1)
    let hasName = rest.first.map(isLowerCase ? isLowerLetter : isNameStart) ?? false
    let capitals = UInt8(ascii: "A")...UInt8(ascii: "Z")
    let word = rest.prefix { hasName && isWordByte($0) && !(isLowerCase && capitals.contains($0)) }
    name = SourceRange(word.startIndex, word.endIndex)
    let isClosed = !isBraced || rest[word.endIndex...].first == UInt8(ascii: "}")
    end = hasName && isClosed && !isLength ? word.endIndex + (isBraced ? 1 : 0) : nil
  }

  /// One for each dollar sign in the text.
  package static func all(in text: ArraySlice<UInt8>) -> [(
    start: Int, reference: VariableReference
  )] {
    text.indices.filter { text[$0] == UInt8(ascii: "$") }.map {
      ($0, VariableReference(text[$0...]))
    }
  }
}
