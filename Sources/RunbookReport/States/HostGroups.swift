import RunbookCore

/// The tasks of one step as pieces of a line. Hosts in the same state are counted, hosts that differ are
/// named. With many hosts, the failed ones come first, and the slowest running one is named.
package struct HostGroups {
  let state: RunState
  let now: Timestamp
  /// Up to this many hosts are shown by name.
  static let named = 4

  /// Tasks that are shown together.
  package enum Group {
    case single(TaskState)
    /// Tasks that need attention, so their hosts are named.
    case named(ShownState, [TaskState])
    case folded(ShownState, [TaskState])
  }

  package init(state: RunState, now: Timestamp) {
    self.state = state
    self.now = now
  }

  package func groups(of tasks: [TaskState]) -> [Group] {
    if tasks.count > 1, case let shown = state.shown(tasks[0]),
      tasks.allSatisfy({ state.shown($0) == shown })
    {
      if shown != .running || tasks.count > Self.named { return [.folded(shown, tasks)] }
    }
    if tasks.count <= Self.named { return tasks.map(Group.single) }
    let groups = Dictionary(grouping: tasks) { state.shown($0) }
    let order: [ShownState] = [
      .inDoubt, .failed, .waiting, .abandoned, .done, .satisfied, .rolledBack, .running, .unwatched, .toCome,
      .leftOut,
    ]
    return order.compactMap { shown in
      guard let tasks = groups[shown] else { return nil }
      switch shown {
      case .inDoubt, .failed, .waiting, .abandoned: return .named(shown, tasks)
      case .running, .unwatched, .done, .satisfied, .rolledBack, .toCome, .leftOut:
        return .folded(shown, tasks)
      }
    }
  }

  /// What to count tasks as: in a loop, a step may run several times in the same place.
  package static func unit(of tasks: [TaskState]) -> String {
    if tasks.contains(where: { $0.id.target.delegate != nil }) { return "task" }
    return Set(tasks.compactMap(\.id.host)).count == tasks.count ? "host" : "time"
  }

  func pieces(of tasks: [TaskState]) -> [Line] {
    let groups = groups(of: tasks)
    return groups.flatMap { group -> [Line] in
      switch group {
      case .single(let task): return [piece(task)]
      case .named(let shown, let tasks): return [names(shown, tasks)]
      case .folded(.running, let tasks) where groups.count > 1:
        return [folded(.running, tasks)] + (slowest(tasks).map { [$0] } ?? [])
      case .folded(let shown, let tasks): return [folded(shown, tasks)]
      }
    }
  }

  private func piece(_ task: TaskState) -> Line {
    let shown = state.shown(task)
    var line = Line()
    line.append(shown.glyph)
    line.append(" " + state.hostName(task.id))
    if let time = time(shown, task) { line.append(" " + time, .quiet) }
    return line
  }

  /// `✓ 480 hosts 3.1s`
  private func folded(_ shown: ShownState, _ tasks: [TaskState]) -> Line {
    var line = Line()
    line.append(shown.glyph)
    let only = tasks.count == 1 ? tasks[0].id.target.label : nil
    let what = Self.unit(of: tasks)
    line.append(" " + (only ?? Words.count(tasks.count, what)))
    if tasks.allSatisfy({ $0.id.batch == tasks[0].id.batch }) {
      line.append(state.itemSuffix([tasks[0].id]))
    }
    if let longest = longest(of: tasks), let time = time(shown, longest) { line.append(" " + time, .quiet) }
    return line
  }

  /// `✗ db-7, db-9 and 3 others`
  private func names(_ shown: ShownState, _ tasks: [TaskState]) -> Line {
    var line = Line()
    line.append(shown.glyph)
    line.append(" " + Words.list(tasks.map { state.hostName($0.id) }, most: 4))
    return line
  }

  private func slowest(_ tasks: [TaskState]) -> Line? {
    guard tasks.count > 1, let task = longest(of: tasks) else { return nil }
    return Line("longest " + state.hostName(task.id), .quiet)
  }

  private func longest(of tasks: [TaskState]) -> TaskState? {
    let lengths = tasks.map { known($0) ?? 0 }
    return lengths.indices.max { lengths[$0] < lengths[$1] }.map { tasks[$0] }
  }

  private func known(_ task: TaskState) -> Int? {
    state.shown(task) == .rolledBack
      ? state.undoLength(of: task) : state.length(of: task, now: now)
  }

  private func time(_ shown: ShownState, _ task: TaskState) -> String? {
    guard let length = known(task) else { return nil }
    switch shown {
    case .running: return DurationText.elapsed(length)
    case .done, .failed, .rolledBack: return DurationText.of(length)
    case .unwatched, .satisfied, .waiting, .inDoubt, .leftOut, .toCome, .abandoned: return nil
    }
  }
}
