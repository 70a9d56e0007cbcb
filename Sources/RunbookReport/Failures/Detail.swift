/// The label of a line under a failure, a doubt or a question. Where the run's page has the same fact, it has the
/// same label.
package enum Detail: String {
  case check = "Check"
  case found = "Found"
  case toDo = "To do"
  case ran = "Ran"
  case answer = "Answer"
  case output = "Output"
  case log = "Log"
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
  private static let remarkColumn: Int = 60

  package func line(_ text: String) -> Line {
    var line = Line("    ")
    line.append(rawValue, .quiet)
    line.pad(to: Self.textColumn)
    line.append(exact: text)
    return line
  }

  /// Only the first line has the label.
  func lines(_ texts: [String]) -> [Line] {
    texts.enumerated().map { ($0 == 0 ? self : .continued).line($1) }
  }

  /// The remark, such as a place in the runbook, follows the text. It goes below if a usual screen would break it.
  func lines(_ text: String, remark: String) -> [Line] {
    var line: Line = self.line(text)
    let latest: Int = Line.usualWidth - 1 - Printable.width(remark)
    guard line.width + 3 <= latest else {
      var below: Line = Self.continued.line("")
      below.append(remark, .quiet)
      return [line, below]
    }
    line.pad(to: min(Self.remarkColumn, latest), gap: 3)
    line.append(remark, .quiet)
    return [line]
  }
}
