import RunbookCore
import RunbookReport

/// The cells of the step grid.
struct TaskCells {
  let view: RunView

  private static let mostNamed: Int = 12
  private var state: RunState { view.state }
  private var words: ReportWords { view.words }

  /// The tasks of one step on one host: several if the step is in a loop.
  func cell(_ tasks: [TaskState], isPending: Bool) -> Markup {
    guard let task = mostUrgent(tasks) else {
      return isPending
        ? "<span class=\"cell toCome\">\(ShownState.toCome.glyph.markup)</span>" : "<span></span>"
    }
    let host: Markup = "<span class=\"visually-hidden\">\(task.id.host ?? "local") </span>"
    guard tasks.count > 1 else {
      let approver: Markup? = task.confirmedBy.map { "<span class=\"time\">\($0)</span>" }
      return link(view.address(of: task), state.shown(task), host + (approver ?? time(of: task)))
    }
    let shown = state.shown(task)
    let count = tasks.count { state.shown($0) == shown }
    let text = count == tasks.count ? "\(count)×" : "\(count)/\(tasks.count)"
    return link(
      view.address(ofStep: task.id.step), shown, "\(host)<span class=\"time\">\(text)</span>")
  }

  /// All tasks of a block on one host.
  func summary(_ tasks: [TaskState]) -> Markup {
    guard let shown = mostUrgent(tasks).map({ state.shown($0) }) else { return "<span></span>" }
    return "<span class=\"cell \(shown.rawValue)\">\(shown.glyph.markup)</span>"
  }

  /// The tasks of one step on many hosts.
  func counted(_ tasks: [TaskState]) -> [Markup] {
    guard let step = tasks.first.map({ view.address(ofStep: $0.id.step) }) else { return [] }
    return HostGroups(state: state, now: view.context.now).groups(of: tasks).flatMap {
      group -> [Markup] in
      switch group {
      case .single(let task): return [named(task)]
      case .named(let shown, let tasks):
        let rest = tasks.count - Self.mostNamed
        return tasks.prefix(Self.mostNamed).map(named)
          + (rest > 0 ? [link(step, shown, "\(words("\(rest) others", "\(rest) autres"))")] : [])
      case .folded(let shown, let tasks):
        let count = words.count(tasks.count, HostGroups.unit(of: tasks))
        let slowest = tasks.max { length(of: $0) ?? 0 < length(of: $1) ?? 0 }
        return [link(step, shown, "\(count) \(slowest.map(time))")]
      }
    }
  }

  private func named(_ task: TaskState) -> Markup {
    let name = (task.id.target.label ?? task.confirmedBy ?? "") + state.itemSuffix([task.id])
    return link(view.address(of: task), state.shown(task), "\(name) \(time(of: task))")
  }

  private func link(_ address: String, _ shown: ShownState, _ content: Markup) -> Markup {
    """
    <a class="task cell \(shown.rawValue)" href="\(address)">\(Markup.sign(shown, words))\(content)</a>
    """
  }

  private func mostUrgent(_ tasks: [TaskState]) -> TaskState? {
    tasks.map { (task: $0, rank: ShownState.byUrgency.firstIndex(of: state.shown($0)) ?? 0) }
      .min { $0.rank < $1.rank }?.task
  }

  private func length(of task: TaskState) -> Int? { state.length(of: task, now: view.context.now) }

  private func time(of task: TaskState) -> Markup {
    guard let length = length(of: task), task.confirmedBy == nil || task.outcome == nil else {
      return ""
    }
    switch state.shown(task) {
    case .running where state.isCutOff(task):
      return "<span class=\"time bad\">\(words("offline", "hors ligne"))</span>"
    case .running:
      let expected = view.context.liveProgress.expected[task.id.step] ?? 0
      let usual = expected >= 2000 ? " / ~" + DurationText.elapsed(expected) : ""
      return "<span class=\"time\">\(view.timer(since: view.context.now + -length))\(usual)</span>"
    case .done, .failed, .rolledBack:
      return "<span class=\"time\">\(DurationText.of(length))</span>"
    case .unwatched, .satisfied, .waiting, .inDoubt, .leftOut, .toCome, .abandoned: return ""
    }
  }
}
