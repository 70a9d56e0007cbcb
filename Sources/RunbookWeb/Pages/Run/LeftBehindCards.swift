import RunbookCore
import RunbookReport

/// The hosts that a run continues without, what it has left on each, and the steps that its limit leaves without any.
struct LeftBehindCards {
  let view: RunView

  private static let mostHosts: Int = 20
  private var words: ReportWords { view.words }

  var markup: Markup { hosts + skipped }

  private var skipped: Markup {
    let cards = view.situation.notRun(words).map { title, _, steps -> Markup in
      """
      <article class="card left-behind attention" data-key="skipped \(title)">\
      <h2>\(ShownState.abandoned.glyph.markup) \(title)</h2><p>\(words.list(steps, most: 20))</p></article>
      """
    }
    return "\(cards)"
  }

  private var hosts: Markup {
    sections(for: view.situation.leftBehind, in: view.state) { host, facts in
      let title = words("was left behind", "a été abandonné")
      return """
        <article class="card left-behind attention" data-key="without \(host.name)">\
        <h2>\(ShownState.abandoned.glyph.markup) \(host.name) \(title)</h2>\
        <p class="quiet">\(words("Decided by", "Décision de")) \(view.person(host.by))</p>\(facts)</article>
        """
    }
  }

  /// What would be left behind on these hosts, for a confirmation.
  func preview(without hosts: [String]) -> Markup {
    let left = sections(for: view.state.preview(without: hosts), in: view.state) { host, facts in
      "<h2>\(words("Left behind on", "Laissé sur")) \(host.name)</h2>\(facts)"
    }
    let skipped = view.state.stepsWithNoOtherHost(than: hosts)
    if skipped.isEmpty { return left }
    let label = words("No other host can run", "Aucun autre hôte ne peut exécuter") + words.colon
    return "<p class=\"note\">\(label) \(words.list(skipped, most: 12))</p>\(left)"
  }

  /// Hosts with an unknown outcome come first, then those that were changed.
  private func sections(
    for hosts: [HostLeftBehind], in state: RunState, _ section: (HostLeftBehind, Markup) -> Markup
  ) -> Markup {
    func rank(_ host: HostLeftBehind) -> Int {
      host.unknown.isEmpty ? host.changed.isEmpty ? 2 : 1 : 0
    }
    let sorted = hosts.sorted { (rank($0), $0.name) < (rank($1), $1.name) }
    let shown = sorted.prefix(Self.mostHosts).map { section($0, facts(of: $0, in: state)) }
    let rest = sorted.dropFirst(Self.mostHosts).map(\.name)
    if rest.isEmpty { return "\(shown)" }
    let label = words("Also left behind", "Également abandonnés") + words.colon
    return "\(shown)<p class=\"note\">\(label) \(rest.joined(separator: ", "))</p>"
  }

  private func facts(of host: HostLeftBehind, in state: RunState) -> Markup {
    var items = host.facts(in: state, words).map { fact -> (term: String, value: Markup) in
      (fact.label.prefix(1).uppercased() + fact.label.dropFirst(), "\(fact.text)")
    }
    if host.keepsLock {
      let text = words("may still be on the host", "peut être resté sur l'hôte")
      items.append((words("Lock", "Verrou"), "\(text)"))
    }
    return .definitions(items)
  }
}
