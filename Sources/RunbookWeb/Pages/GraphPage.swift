import RunbookCore
import RunbookReport

/// The order of a run's steps, as a drawing and as text.
enum GraphPage {
  /// - Parameter isDrawn: the server can render the graph as SVG.
  static func body(_ state: RunState, isDrawn: Bool, _ words: ReportWords) -> Markup {
    let image = Markup.address("run", state.runID, "graph.svg")
    let drawing: Markup = isDrawn ? "<p><img src=\"\(image)\" alt=\"\"></p>" : ""
    return """
      \(RunHeader.markup(state, current: .graph, words))\
      <div class="panel">\(drawing)\(Markup.lines(PlanGraph(state.plan).tree))</div>
      """
  }
}
