import RunbookCore
import RunbookReport

/// What a run that is not at work has left half done, such as a drained host.
struct StillChangedCard {
  let view: RunView

  var markup: Markup {
    let facts = facts
    return facts.isEmpty
      ? ""
      : "<article class=\"card still-changed attention\" data-key=\"still changed\">\(facts)</article>"
  }

  /// With their heading; empty if nothing is left half done.
  var facts: Markup {
    let (changed, words) = (view.situation.stillChanged, view.words)
    let survivors = changed.survivors.prefix(20).map { id, processes in
      (
        label: words("Could not be ended", "Impossible à arrêter"),
        text: id.step + view.place(of: [id]) + words.colon + " " + processes.joined(separator: ", ")
      )
    }
    let facts =
      survivors + changed.remaining(in: view.state, words).prefix(20)
      + changed.pending(in: view.state, words)
    if facts.isEmpty { return "" }
    return
      "<h2>\(words.stillChanged)</h2>\(Markup.definitions(facts.map { ($0.label, "\($0.text)") }))"
  }
}
