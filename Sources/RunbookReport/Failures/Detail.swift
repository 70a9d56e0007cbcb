/// The label of a line under a failure, a doubt or a question. Where the run's page has the same fact, it has the
/// same label.
package enum Detail: String {
  case check = "Check"
  case found = "Found"
  case toDo = "To do"
  case ran = "Ran"
  case code = "Code"
  case answer = "Answer"
  case output = "Output"
  case log = "Log"
  case shell = "Shell"
  case cause = "Cause"
  case started = "Started"
  case decide = "Decide"
  case approve = "Approve"
  case deny = "Deny"
  case notRun = "Not run"
  case rewrite = "Rewrite"
  case source = "Source"
  /// For the further lines of the label above.
  case continued = ""

  /// The column at which the text begins.
  static let textColumn: Int = 13
  /// The column at which a remark begins, if it fits there.
  private static let remarkColumn: Int = 61

  package func line(_ text: String) -> Line {
    var line = Line("    ")
    line.append(rawValue, .quiet)
    line.pad(to: Self.textColumn)
    line.append(exact: text)
    line.fold = Line.Fold(indent: Self.textColumn, splitsQuotes: !mayHoldCommand)
    return line
  }

  /// Its text is there to be typed.
  private var mayHoldCommand: Bool {
    [.toDo, .log, .shell, .decide, .approve, .deny, .rewrite].contains(self)
  }

  /// Only the first line has the label.
  func lines(_ texts: [String]) -> [Line] {
    texts.enumerated().map { position, text in
      var line: Line = (position == 0 ? self : .continued).line(text)
      line.fold?.splitsQuotes = !mayHoldCommand
      return line
    }
  }

  /// A remark, such as a place in the runbook, follows its text.
  func lines(_ text: String, remark: String) -> [Line] { lines([(text, remark)]) }

  /// The remarks form a column. If a usual screen would break one, each goes below its text instead.
  func lines(_ rows: [(text: String, remark: String)]) -> [Line] {
    let texts: [Line] = lines(rows.map(\.text))
    let earliest: Int = (texts.map(\.width).max() ?? 0) + 3
    let latest: Int = Line.usualWidth - 1 - (rows.map { Printable.width($0.remark) }.max() ?? 0)
    let fits: Bool = earliest <= latest
    return zip(texts, rows).flatMap { text, row -> [Line] in
      var line: Line = fits ? text : Line()
      line.pad(to: fits ? max(earliest, min(Self.remarkColumn, latest)) : Self.textColumn + 2)
      line.append(row.remark, .quiet)
      return fits ? [line] : [text, line]
    }
  }
}
