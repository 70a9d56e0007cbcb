import RunbookCore
import RunbookReport

/// The page with a run's step graph.
enum GraphPage {
  /// The parts that change as the run proceeds, by the ids of the elements that they fill.
  static func parts(_ view: RunView) -> [String: Markup] {
    ["now": StatusBanner(view: view).markup, "graph": StepGraph(view).markup]
  }

  static func body(_ view: RunView) -> Markup {
    let parts: [String: Markup] = parts(view)
    return """
      \(RunHeader.markup(view.state, current: .graph, view.words))\
      <section id="now">\(parts["now"])</section><section id="graph" class="panel">\(parts["graph"])</section>
      """
  }
}
