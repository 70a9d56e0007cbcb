/// One `line` or `no line` of a `write` block.
package struct LineEdit: Codable, Hashable, Sendable {
  package var isRemoval: Bool
  /// Nil only in `no line matching "REGEX"`.
  package var text: Template?
  package var pattern: Template?
  package var section: Template?
  /// A pattern: the line must stand above the first line that matches it.
  package var before: Template?
  /// True if a missing file counts as an empty one.
  package var creates: Bool?

  package init(
    isRemoval: Bool = false, text: Template?, pattern: Template?, section: Template? = nil,
    before: Template? = nil, creates: Bool = false
  ) {
    self.isRemoval = isRemoval
    self.text = text
    self.pattern = pattern
    self.section = section
    self.before = before
    self.creates = creates ? true : nil
  }

  var source: String {
    let parts: [String?] = [
      isRemoval ? "no line" : "line", text?.source, pattern.map { "matching " + $0.source },
      before.map { "before " + $0.source }, section.map { "in section " + $0.source },
      creates == true ? "create" : nil,
    ]
    return parts.compactMap(\.self).joined(separator: " ")
  }
}
