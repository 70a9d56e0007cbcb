import RunbookCore

/// The middle of the live view: the runbook as a tree, with inactive parts collapsed.
struct LiveTree {
  /// The level of detail; it is lowered until the tree fits the screen.
  enum Detail: CaseIterable {
    /// Every step of a scope that is underway, and what its hosts print.
    case full
    /// One line of what hosts print for each step.
    case brief
    /// Steps only, those that ended folded.
    case folded
  }

  let picture: RunPicture
  let liveProgress: LiveProgress
  let now: Timestamp
  let width: Int
  let detail: Detail
  let room: Int
  private var state: RunState { picture.state }

  func lines() -> [Line] { children(of: state.index.root, indent: 2) }

  private func children(of id: Int, indent: Int) -> [Line] {
    let ids = state.index[id].children
    let column = indent + 2 + min(24, ids.map { state.index.shortName(of: $0).count }.max() ?? 0)
    var lines: [Line] = []
    var toCome: [Int] = []
    var ended: [Int] = []
    func flush() {
      if !ended.isEmpty { lines.append(summary(of: ended, indent: indent)) }
      if !toCome.isEmpty { lines += pending(toCome, indent: indent) }
      (ended, toCome) = ([], [])
    }
    for id in ids {
      let own = picture.nodes[id]
      let isStep = state.index[id].children.isEmpty
      if isStep, own.state == .toCome, own.isQuiet {
        toCome.append(id)
      } else if detail == .folded, isStep, own.isQuiet {
        if !toCome.isEmpty { flush() }
        ended.append(id)
      } else {
        flush()
        lines += isStep ? step(id, indent, column) : scope(id, indent, column)
      }
    }
    flush()
    return lines
  }

  /// `· clean     · install`, on as many lines as it takes; only a count where room is short.
  private func pending(_ ids: [Int], indent: Int) -> [Line] {
    if detail == .folded, ids.count > 3 {
      return [Line(blanks(indent) + "· \(Words.count(ids.count, "step")) pending", .quiet)]
    }
    var lines: [Line] = []
    var line = Line(blanks(indent))
    for id in ids {
      let text = "· " + state.index.shortName(of: id)
      if line.width > indent, line.width + text.count + 3 > width {
        lines.append(line)
        line = Line(blanks(indent))
      }
      if line.width > indent { line.append("   ") }
      line.append(text, .quiet)
    }
    return lines + [line]
  }

  private func summary(of ids: [Int], indent: Int) -> Line {
    var line = Line(blanks(indent))
    let states = ids.map { picture.nodes[$0].state }
    line.append(picture.combined(states).glyph)
    line.append(
      " " + (ids.count == 1 ? state.index.shortName(of: ids[0]) : Words.count(ids.count, "step")))
    return line
  }

  private func scope(_ id: Int, _ indent: Int, _ column: Int) -> [Line] {
    let own = picture.nodes[id]
    var line = Line(blanks(indent) + state.index.shortName(of: id))
    let loop = picture.excerpt.loops[id]
    guard own.isQuiet else {
      if let loop {
        line.append("  \(loop.number) of \(loop.count)", .quiet)
        if loop.failures > 0 { line.append("  \(loop.failures) failed", .attention) }
      } else if let reach = reach(of: id) {
        line.append("  " + reach, .quiet)
      }
      if isRollingBack(id) { line.append("  rolling back", .attention) }
      return [line] + children(of: id, indent: indent + 2)
    }
    line.pad(to: column + 1, gap: 2)
    line.append(own.state.glyph)
    line.append(
      " " + (loop.map { Words.count($0.count, "item") } ?? Words.count(own.stepCount, "step")))
    if own.state == .rolledBack, keepsChanges(id) { line.append(", in part", .attention) }
    if let length = own.length(now: now) { line.append(" " + DurationText.of(length), .quiet) }
    return [line]
  }

  /// `at 2 of 12 hosts`, for a `rolling` that is in no other loop.
  private func reach(of id: Int) -> String? {
    guard state.index[id].loop?.group != nil, state.rollbacks[Instance("")] == nil,
      let batches = state.iterations[Instance(state.index[id].name)]
    else { return nil }
    let counts: [Int] = batches.map { $0.hosts?.count ?? 0 }
    let reached: Int = counts.prefix(lastBatch(in: id)).reduce(0, +)
    return "at \(reached) of " + Words.count(counts.reduce(0, +), "host")
  }

  private func lastBatch(in id: Int) -> Int {
    let own: Int = picture.nodes[id].tasks.reduce(0) { max($0, $1.id.batch.first ?? 0) }
    return state.index[id].children.reduce(own) { max($0, lastBatch(in: $1)) }
  }

  private func keepsChanges(_ id: Int) -> Bool {
    state.index[id].children.contains(where: keepsChanges)
      || picture.nodes[id].tasks.contains {
        $0.hasRemainder
          || state.shown($0) == .done && $0.isTouched && state.index.step($0.id.step)?.changesHost == true
      }
  }

  private func isRollingBack(_ id: Int) -> Bool {
    state.rollbacks.contains { $0.key.path == state.index[id].name && $0.value == .underway }
  }

  private func step(_ id: Int, _ indent: Int, _ column: Int) -> [Line] {
    let own = picture.nodes[id]
    var line = Line(blanks(indent))
    line.append(own.state.glyph)
    line.append(" " + state.index.shortName(of: id))
    guard let first = own.tasks.first, let step = state.index.step(first.id.step) else {
      return [line]
    }
    let text = TaskText(state: state, liveProgress: liveProgress, now: now)
    let toCome = state.hostsToCome(step, in: picture.excerpt.iterations)
    if own.tasks.count == 1, toCome == 0 {
      line.pad(to: column + 3, gap: 2)
      if let host = first.id.host { line.append(host + " ") }
      let items = state.items(at: first.id.instance)
      if !items.isEmpty { line.append(ItemText.label(items) + " ") }
      line.append(text.progress(of: first, step), .quiet)
      return [line] + details([first], step, text, indent: indent + 4, isNamed: false)
    }
    var pieces = HostGroups(state: state, now: now).pieces(of: own.tasks)
    if toCome > 0 { pieces.append(Line("· \(toCome) pending", .quiet)) }
    var lines = [line]
    for piece in pieces {
      let last = lines.count - 1
      if lines[last].width + 3 + piece.width > width, lines[last].width > column + 3 {
        lines.append(Line(blanks(column + 3)))
      } else {
        lines[last].pad(to: column + 3, gap: lines[last].width > column ? 3 : 2)
      }
      lines[lines.count - 1].append(piece)
    }
    if own.state == .running, let expected = liveProgress.expected[step.path] {
      lines[lines.count - 1].append("  of ~" + DurationText.elapsed(expected), .quiet)
    }
    return lines + details(own.tasks, step, text, indent: indent + 4, isNamed: true)
  }

  /// One line per host of a running step: its last line of output, or the check being polled.
  private func details(
    _ tasks: [TaskState], _ step: Step, _ text: TaskText, indent: Int, isNamed: Bool
  ) -> [Line] {
    let most: Int
    switch detail {
    case .full: most = max(3, room / 2)
    case .brief: most = 1
    case .folded: return []
    }
    let told = tasks.compactMap { task in text.detail(of: task, step).map { (task, $0) } }
    let column = indent + min(20, told.prefix(most).map { $0.0.id.target.label?.count ?? 0 }.max() ?? 0)
    var lines = told.prefix(most).map { task, words in
      var line = Line(blanks(indent))
      if isNamed {
        line.append(Words.host(task.id.target.label))
        line.pad(to: column, gap: 0)
        line.append("  ")
      }
      line.append(words, .quiet)
      return line
    }
    if told.count > most, detail == .full {
      lines.append(Line(blanks(indent) + "and " + Words.count(told.count - most, "other host"), .quiet))
    }
    lines += text.remedies(for: tasks).map { Line(blanks(indent) + $0, .attention) }
    return lines
  }
}

func blanks(_ count: Int) -> String { String(repeating: " ", count: max(0, count)) }
