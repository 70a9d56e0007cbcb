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
    let items = view.situation.next.all.map { command -> Markup in
      let text = view.context.commands.text(of: command, view.state)
      return
        "<li><p class=\"quiet\">\(words.meaning(of: command, in: view.state))</p>\(Markup.command(text, words))</li>"
    }
    if items.isEmpty { return options }
    return """
      \(options)<details class="terminal"><summary>\(words("From a terminal", "Depuis un terminal"))</summary>\
      <ul class="spaced">\(items)</ul></details>
      """
  }
}
