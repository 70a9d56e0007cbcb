import RunbookReport

/// The pages of a run whose changes are streamed to the browser.
enum LivePage: String, Sendable {
  case overview, graph

  func parts(_ view: RunView) -> [String: Markup] {
    switch self {
    case .overview: RunPage.parts(view)
    case .graph: GraphPage.parts(view)
    }
  }
}
