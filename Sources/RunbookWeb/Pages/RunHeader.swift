import RunbookCore
import RunbookReport

/// The title of a run and the tabs of its pages.
enum RunHeader {
  /// The raw value is the route.
  enum Tab: String, CaseIterable {
    case overview = ""
    case graph, log, history, report
  }

  /// - Parameter current: nil on a page below the overview, which has a heading of its own.
  static func markup(_ state: RunState, current: Tab?, _ words: ReportWords) -> Markup {
    let run = state.runID
    let overview = Markup.address("run", run)
    let tabs = Tab.allCases.map { tab -> Markup in
      let address = tab == .overview ? overview : Markup.address("run", run, tab.rawValue)
      let mark: Markup = tab == current ? " aria-current=\"page\"" : ""
      return "<a href=\"\(address)\"\(mark)>\(name(of: tab, words))</a>"
    }
    var facts: Markup = "\(state.identity.name) · \(words("run", "exécution")) <code>\(run)</code>"
    if state.hostCount > 0 { facts += " · \(words.count(state.remainingHosts.count, "host"))" }
    if let provenance = state.description?.provenance {
      facts +=
        " · commit <code class=\"\(provenance.isModified ? "attention" : "")\">\(words.text(of: provenance))</code>"
    }
    let title: Markup =
      "\(state.plan.title ?? state.plan.name)\(Markup.environment(state.identity.environment))"
    let heading: Markup =
      current == nil ? "<a class=\"title\" href=\"\(overview)\">\(title)</a>" : "<h1>\(title)</h1>"
    return """
      \(Markup.band(state.identity.environment, words))<div class="run-header"><div>\(heading)<p class="quiet">\(facts)</p></div>
      <nav class="tabs" aria-label="\(words("Pages of this run", "Pages de cette exécution"))">\(tabs)</nav></div>
      """
  }

  private static func name(of tab: Tab, _ words: ReportWords) -> String {
    switch tab {
    case .overview: words("Overview", "Résumé")
    case .history: words("History", "Historique")
    case .graph: words("Graph", "Graphe")
    case .log: words("Log", "Journal")
    case .report: words("Report", "Rapport")
    }
  }
}
