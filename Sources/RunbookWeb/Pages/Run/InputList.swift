import RunbookCore
import RunbookReport

/// The run's inputs. A long list of defaults is collapsed, so that it does not bury the rest.
struct InputList {
  let view: RunView

  var markup: Markup {
    let all = RunInput.all(of: view.state)
    if all.isEmpty { return "" }
    let rows = all.map { input -> (term: String, value: Markup) in
      (
        input.name,
        "<code class=\"\(input.source == .given ? "strong" : "")\">\(input.value)</code>"
      )
    }
    let visible = max(6, all.count { $0.source == .given })
    let rest = Array(rows.dropFirst(visible))
    let label = view.words("\(rest.count) more", "\(rest.count) de plus")
    let more: Markup =
      rest.isEmpty
      ? "" : "<details><summary>\(label)</summary>\(Markup.definitions(rest))</details>"
    return Markup.definitions(Array(rows.prefix(visible))) + more
  }
}
