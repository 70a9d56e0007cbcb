import RunbookApp
import RunbookCore
import RunbookReport

/// The decisions about the run as a whole, and the equivalent commands.
struct ActionList {
  let view: RunView

  var markup: Markup {
    guard view.reader.roles.contains(.operate) else { return links }
    let reruns: [RunDecision] = view.state.leftOutByResume.prefix(10).map {
      .rerun(TaskName($0.description))
    }
    let accepts: [RunDecision] = view.state.haltedByUnless.prefix(10).map {
      .accept(TaskName($0.description))
    }
    let options =
      DecisionOption.list(
        [.resume, .resumeOnAllHosts, .resumeAnyway] + reruns + accepts + [
          .stop, .cancel,
          .rollback(pastPointOfNoReturn: false), .rollback(pastPointOfNoReturn: true), .close,
        ], view) + links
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

  /// The ways to other inputs: in this run, or in a new one.
  private var links: Markup {
    let words = view.words
    var links: [Markup] = []
    if InputCorrection.applies(to: view.summary, view.state),
      view.reader.roles.isSuperset(of: InputCorrection.roles),
      !view.state.plan.inputs.isEmpty || view.state.corrections.editPassedOver != nil
        || view.state.isDeadEnd
    {
      let label: String =
        view.state.plan.inputs.isEmpty
        ? words("Use an edit…", "Utiliser une modification…")
        : words("Correct an input…", "Corriger un paramètre…")
      links.append(
        "<a class=\"button\" href=\"\(Markup.address("run", view.run, "inputs"))\">\(label)</a>"
      )
    }
    if view.reader.roles.contains(.start), view.summary.owner == nil {
      let address = Markup.address(
        "start", view.state.identity.name,
        query: [("from", view.run), ("environment", view.summary.environment ?? "")])
      links.append(
        "<a class=\"button\" href=\"\(address)\">\(words("Run again…", "Relancer…"))</a>")
    }
    return links.isEmpty ? "" : "<div class=\"buttons further\">\(links)</div>"
  }
}
