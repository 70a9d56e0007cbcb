import RunbookCore
import RunbookReport

/// The report's "What happened": the failures, corrections and decisions of a run, in order.
struct IncidentList {
  let view: RunView

  /// Of a long story, this many entries are shown at each end.
  private static let mostAtEachEnd: Int = 10

  var markup: Markup {
    let all: [IncidentLine] = view.context.incident
    if all.isEmpty { return "" }
    let omitted: Int = all.count - 2 * Self.mostAtEachEnd
    guard omitted > 1 else { return "<ol class=\"story\">\(all.map(item))</ol>" }
    let more: String = view.words(
      "\(omitted) more entries are in the history",
      "\(omitted) autres entrées sont dans l'historique")
    return """
      <ol class="story">\(all.prefix(Self.mostAtEachEnd).map(item))\
      <li><div><a href="\(Markup.address("run", view.run, "history"))">\(more)</a></div></li>\
      \(all.suffix(Self.mostAtEachEnd).map(item))</ol>
      """
  }

  private func item(_ line: IncidentLine) -> Markup {
    let text: String = line.by.map { line.text.replacing($0, with: view.person($0)) } ?? line.text
    let sign: Markup? = line.state.map { Markup.sign($0, view.words) }
    let details: [(term: String, value: Markup)] = line.details.indices.map { position in
      let detail: IncidentLine.Detail = line.details[position]
      let isRepeated: Bool = position > 0 && line.details[position - 1].label == detail.label
      return (isRepeated ? "" : detail.label, "<samp>\(detail.text)</samp>")
    }
    return """
      <li><time>\(view.context.clock.time(line.time))</time>\(sign)\
      <div><p>\(text)\(outputLink(line))</p>\(Markup.definitions(details))</div></li>
      """
  }

  private func outputLink(_ line: IncidentLine) -> Markup? {
    guard let attempt = line.key.flatMap({ view.state.attempts[$0] }),
      attempt.output.kept + attempt.error.kept > 0
    else { return nil }
    let address: String = Markup.address(
      "run", view.run, "output",
      query: [("task", attempt.task.description), ("attempt", attempt.id)])
    return " · <a href=\"\(address)\">\(view.words("Full output", "Sortie complète"))</a>"
  }
}
