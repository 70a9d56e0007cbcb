import RunbookCore
import RunbookLanguage
import RunbookReport

extension CommandError {
  /// The error in one line, for a record, a chat or a log. It has none of a file's text.
  package func sentence(withHelp: Bool) -> String {
    var error = self
    if case .mistakes(let all) = self { error = .mistakes(Array(all.filter(\.isError).prefix(1))) }
    let lines = ErrorText(commands: Commands(), style: .plain).text(error).pieces(between: "\n")
      .map(\.trimmed)
    func line(_ lead: String) -> Substring? {
      lines.first { $0.hasPrefix(lead) }?.dropFirst(lead.count)
    }
    let what = String((lines.first ?? "").trimmingPrefix(/error[^:]*:\s/))
    let place = line("--> ").map { "\($0): " } ?? ""
    let help = withHelp ? line("= help: ").map { " (\($0))" } ?? "" : ""
    return place + what + help
  }
}
