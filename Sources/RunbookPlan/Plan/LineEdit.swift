/// One `line` or `no line` of a `write` block.
package struct LineEdit: Codable, Hashable, Sendable {
  package var isRemoval: Bool
  /// Nil only in `no line matching "REGEX"`.
  package var text: Template?
  package var pattern: Template?
  package var section: Template?

  package init(
    isRemoval: Bool = false, text: Template?, pattern: Template?, section: Template? = nil
  ) {
    self.isRemoval = isRemoval
    self.text = text
    self.pattern = pattern
    self.section = section
  }

  var source: String {
    let parts: [String?] = [
      isRemoval ? "no line" : "line", text?.source, pattern.map { "matching " + $0.source },
      section.map { "in section " + $0.source },
    ]
    return parts.compactMap(\.self).joined(separator: " ")
  }
}
