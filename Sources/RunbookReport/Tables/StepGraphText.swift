import RunbookCore

/// `show`: the runbook as a tree with the state of every task.
package struct StepGraphText {
  private let picture: RunPicture
  private let now: Timestamp
  private let rollouts: [Rollout]
  private var state: RunState { picture.state }

  package init(_ state: RunState, now: Timestamp) {
    picture = RunPicture(state)
    self.now = now
    rollouts = Rollout.all(in: state)
  }

  package var lines: [Line] { children(of: state.index.root, indent: 0) }

  private func children(of id: Int, indent: Int) -> [Line] {
    let ids = state.index[id].children
    let column = indent + 2 + (ids.map { state.index.shortName(of: $0).count }.max() ?? 0)
    return ids.enumerated().flatMap { position, child -> [Line] in
      var lines =
        state.index[child].children.isEmpty
        ? step(child, indent, column) : scope(child, indent)
      if case .parallel(let after) = state.index[id].kind, position < after.count,
        !after[position].isEmpty
      {
        let names = after[position].map { state.index.shortName(of: ids[$0]) }
        lines[0].append("  after " + names.joined(separator: ", "), .quiet)
      }
      return lines
    }
  }

  private func scope(_ id: Int, _ indent: Int) -> [Line] {
    let own = picture.nodes[id]
    var line = Line(blanks(indent))
    line.append(own.state.glyph)
    line.append(" " + state.index.shortName(of: id), .strong)
    if let title = state.index[id].title { line.append("  " + title, .quiet) }
    if let rollout = rollouts.first(where: { $0.loop == state.index[id].name }) {
      line.append("  " + rollout.text(ReportWords(.en), most: 3), .attention)
    }
    // Don't list the steps of a scope that was left out.
    return own.state == .leftOut ? [line] : [line] + children(of: id, indent: indent + 2)
  }

  private func step(_ id: Int, _ indent: Int, _ column: Int) -> [Line] {
    guard case .step(let step) = state.index[id].kind else { return [] }
    let own = picture.nodes[id]
    var line = Line(blanks(indent))
    line.append(own.state.glyph)
    line.append(" " + state.index.shortName(of: id))
    line.pad(to: column + 2)
    if own.tasks.count == 1, own.tasks[0].id.host == nil {
      line.append(
        TaskText(state: state, liveProgress: LiveProgress(), now: now).progress(
          of: own.tasks[0], step), .quiet)
    } else if own.tasks.isEmpty {
      let count = step.group.map { state.members(of: $0, at: nil).count } ?? 0
      let any = step.isOnAnyHost == true && count > 1 ? "any of " : ""
      if count > 0 { line.append(any + Words.count(count, "host"), .quiet) }
    } else {
      for (position, piece) in HostGroups(state: state, now: now).pieces(of: own.tasks).enumerated()
      {
        if position > 0 { line.append("   ") }
        line.append(piece)
      }
    }
    if let deadline = own.tasks.filter(state.isUnanswered).compactMap({ state.answerDeadline(of: $0.id) }).min() {
      let left: Int = deadline.milliseconds - now.milliseconds
      line.append(left > 0 ? "   \(DurationText.elapsed(left)) left to answer" : "   the time to answer has ended", .attention)
    }
    switch step.rollback {
    case .notNeeded: break
    case .noReturn(let point): line.append("   point of no return: \(point.reason)", .attention)
    case .refused(let why): line.append("   no rollback: \(why)", .quiet)
    case .code(let code, _): line.append("   rollback: \(step.undoneBy.map { "by " + $0 } ?? code.firstLine)", .quiet)
    case .byAction: line.append("   can be undone", .quiet)
    }
    return [line]
  }
}
