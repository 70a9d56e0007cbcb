import Runbook

/// The pages of a run that have no live updates: a step on all its hosts, the history, the graph.
enum StepPage {
  /// A step on each of its hosts; tasks that need attention come first.
  static func body(
    _ path: StepPath, _ state: RunState, language: ReportWords.Language, now: Timestamp
  ) -> Markup? {
    let words = ReportWords(language)
    guard let step = state.index.step(path), let node = state.index.node(of: path) else {
      return nil
    }
    let order: [ShownState] = [
      .failed, .inDoubt, .waiting, .running, .unwatched, .rolledBack, .done, .satisfied, .leftOut,
      .toCome,
    ]
    let tasks = RunPicture(state).nodes[node].tasks.map { (shown: state.shown($0), task: $0) }
    let rows = order.flatMap { shown in tasks.filter { $0.shown == shown } }.map {
      shown, task -> Markup in
      let place = Markup.address(
        "run", state.runID, "output", query: [("task", task.id.description)])
      var why = ""
      if case .failed(let failure)? = task.outcome {
        why = words.failure(
          failure, failure.answer(among: task.lastAnswers)?.answer == .cannotTell)
      }
      let length = state.length(of: task, now: now).map(DurationText.of) ?? ""
      return """
        <tr><td>\(Markup.sign(shown, words)) <a href="\(place)">\(state.hostName(task.id))</a></td>
        <td>\(words.shown(shown))</td><td>\(length)</td><td>\(why)</td></tr>
        """
    }
    let documentation: Markup? =
      step.documentation.isEmpty ? nil : "<p>\(step.documentation)</p>"
    let code: Markup? = step.action?.code.map { "<pre>\($0.text)</pre>" }
    return """
      \(back(state))<h1>\(step.title ?? step.name)</h1>
      <p class="quiet">\(path) · \(step.origin.place)</p>\(documentation)\(code)
      <div class="table"><table><tbody>\(rows)</tbody></table></div>
      """
  }

  /// The history, newest first, limited to 1000 rows.
  static func history(
    _ rows: [HistoryRow], _ state: RunState, language: ReportWords.Language, clock: ClockText
  ) -> Markup {
    let words = ReportWords(language)
    let most = 1000
    var day = ""
    let lines = rows.suffix(most).reversed().map { row -> Markup in
      let date = String(clock.dateAndTime(row.time).prefix(10))
      let heading: Markup = date == day ? "" : "<tr><th colspan=\"4\">\(date)</th></tr>"
      day = date
      let shown = row.state.map { Markup.sign($0, words) }
      let place = [row.step, row.host].compactMap(\.self).joined(separator: "@")
      let by =
        (row.by.map { words("by ", "par ") + $0 } ?? "")
        + (row.comment.map { words.colon + " " + $0 } ?? "")
      return """
        \(heading)<tr><td class="quiet">\(clock.time(row.time))</td><td>\(shown) \(place)</td>
        <td>\([row.note, by].filter { !$0.isEmpty }.joined(separator: ", "))</td>
        <td>\(row.duration.map(DurationText.of) ?? "")</td></tr>
        """
    }
    let rest: Markup? =
      rows.count > most
      ? "<p><code>\(Commands().history(state.runID))</code> \(words("has all \(rows.count)", "a les \(rows.count) lignes"))</p>"
      : nil
    return """
      \(back(state))<h1>\(words("What happened", "Ce qui s'est passé"))</h1>
      <div class="table"><table><tbody>\(lines)</tbody></table></div>\(rest)
      """
  }

  /// - Parameter isDrawn: the server can render the graph as SVG.
  static func graph(
    _ state: RunState, isDrawn: Bool, language: ReportWords.Language
  ) -> Markup {
    let graph = PlanGraph(state.plan)
    let image = Markup.address("run", state.runID, "graph.svg")
    let drawn: Markup = isDrawn ? "<p><img src=\"\(image)\" alt=\"\"></p>" : ""
    return "\(back(state))<h1>\(graph.title)</h1>\(drawn)\(Markup.lines(graph.tree))"
  }

  private static func back(_ state: RunState) -> Markup {
    "<p><a href=\"\(Markup.address("run", state.runID))\">← \(state.plan.title ?? state.plan.name)</a></p>"
  }
}
