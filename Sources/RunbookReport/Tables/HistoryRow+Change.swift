import RunbookCore

extension HistoryRow {
  /// One thing that a correction has replaced. Of a text with several lines, it has those that differ.
  package struct Change: Hashable, Sendable, Encodable {
    package let name: String
    package let before: String?
    package let after: String?
    /// The steps that it affects, by their names after the correction.
    var steps: [StepPath] = []

    private enum CodingKeys: String, CodingKey { case name, before, after }
  }
}

extension HistoryRow.Change {
  /// Leaves out the lines at the start and the end that both texts share.
  init(name: String, linesOf before: String?, _ after: String?) {
    let old: [Substring] = before?.split(separator: "\n") ?? []
    let new: [Substring] = after?.split(separator: "\n") ?? []
    let head: Int = zip(old, new).prefix(while: ==).count
    let tail: Int = zip(old.dropFirst(head).reversed(), new.dropFirst(head).reversed()).prefix(
      while: ==
    ).count
    func rest(_ lines: [Substring], of whole: String?) -> String? {
      let text: String = lines.dropFirst(head).dropLast(tail).joined(separator: " ⏎ ")
      return text.isEmpty && whole?.isEmpty != true ? nil : text
    }
    self.init(name: name, before: rest(old, of: before), after: rest(new, of: after))
  }
}
