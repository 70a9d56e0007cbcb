import RunbookApp
import RunbookCore
import RunbookReport

/// The decisions about the run as a whole, and the equivalent commands.
struct ActionList {
  let view: RunView

  var markup: Markup {
    guard view.mayWrite else { return "" }
    let options = DecisionOption.list(
      [
        .resume(ignoresDrift: false), .resumeOnAllHosts, .resume(ignoresDrift: true), .stop,
        .cancel,
        .rollback(pastPointOfNoReturn: false), .rollback(pastPointOfNoReturn: true), .close,
      ], view)
    let words = view.words
    let items = commands.map { command -> Markup in
      "<li><p class=\"quiet\">\(words.meaning(of: command))</p>\(Markup.command(command, words))</li>"
    }
    if items.isEmpty { return options }
    return """
      \(options)<details class="terminal"><summary>\(words("From a terminal", "Depuis un terminal"))</summary>\
      <ul class="spaced">\(items)</ul></details>
      """
  }

  /// The commands that `ClosingText` suggests, except `logs`, since the page links to the output.
  private var commands: [String] {
    let context = view.context
    let text = ClosingText(
      view.state, clock: context.clock, commands: context.commands, now: context.now,
      evidence: context.evidence)
    var seen: Set<String> = []
    return text.lines(view.summary.state).flatMap(\.spans)
      .map { String($0.text.drop { $0 == " " }) }
      .filter {
        $0.hasPrefix("reprise ") && !$0.hasPrefix("reprise logs ") && seen.insert($0).inserted
      }
  }
}
