import RunbookCore

/// The live screen of a run: folds the run's facts, and renders a frame for any moment.
///
///     var view = LiveView(state: state, commands: Commands())
///     view.take(facts)
///     for line in view.frame(width: 80, height: 24, now: now) { … }
package struct LiveView: Sendable {
  package var state: RunState
  package var liveProgress: LiveProgress
  private let commands: Commands
  private var focus: LoopFocus
  /// Ctrl-C was pressed, and the engine is writing its last events.
  package var isDetaching = false
  /// The operator typed something other than yes or no.
  package var isUnclear = false
  /// The engine has stopped driving the run: show no more questions or hints.
  package var isOver = false

  package init(state: RunState, commands: Commands, liveProgress: LiveProgress = LiveProgress()) {
    self.state = state
    self.commands = commands
    focus = LoopFocus(state)
    self.liveProgress = liveProgress
  }

  package mutating func take(_ facts: [Fact]) {
    for fact in facts {
      state.apply(fact)
      focus.take(fact, state)
      liveProgress.take(fact.event)
      if case .outputSkipped(let key, _, _, _, _, let reason) = fact.event,
        let attempt = state.attempts[key]
      {
        let length = attempt.output.skipped + attempt.error.skipped
        liveProgress.skipped(attempt.task, Words.skipped(length, reason))
      }
    }
  }

  /// At most `height` lines, each at most `width` columns wide when rendered with that width.
  package func frame(width: Int, height: Int, now: Timestamp) -> [Line] {
    let head = [header(now: now, width: width)]
    let foot = footer(now: now, width: width, height: height)
    let room = max(1, height - head.count - foot.count)
    var body: [Line] = []
    let picture = RunPicture(state, focus.excerpt(of: state))
    for detail in LiveTree.Detail.allCases {
      let tree = LiveTree(
        picture: picture, liveProgress: liveProgress, now: now, width: width,
        detail: detail, room: room)
      body = tree.lines()
      if body.count <= room { return head + body + foot }
    }
    return head + body.suffix(room) + foot
  }

  /// `Option A : réinstallation complète · run 7f3c · 0:41 · 3 hosts`
  private func header(now: Timestamp, width: Int) -> Line {
    let since = state.owner.since ?? now
    var facts = " · run \(state.runID) · "
    facts += DurationText.clock((state.endedAt ?? now).milliseconds - since.milliseconds)
    if state.hostCount > 0 { facts += " · " + Words.count(state.remainingHosts.count, "host") }
    if !state.abandonedHosts.isEmpty { facts += "," + Words.without(state.namesLeftBehind) }
    return Line(title: state.plan.title ?? state.plan.name, Line(facts), width: width)
  }

  private func footer(now: Timestamp, width: Int, height: Int) -> [Line] {
    if isOver { return [] }
    var lines = ConnectionLines(state, liveProgress, now: now).lines
    guard state.outcome == nil else { return lines }
    if state.owner.awaited.values.contains(where: \.isLongWait) { lines += AwaitedText(state: state, commands: commands).offer }
    let command = commands.resume(state)
    if isDetaching {
      lines.append(
        Line("Detaching; `\(command)` continues. Press Ctrl-C again to exit now.", .quiet))
    } else if let question = waitingQuestion(width: width, now: now) {
      let room = min(height / 3, height - 2 - lines.count - question.count)
      if room > 0 { lines += ProposalText(state).lines(commands, width: width, maxLines: room) }
      lines += question
    } else {
      let hints = [
        "Ctrl-C detaches; actions keep running, and `\(command)` picks it up.",
        "Ctrl-C detaches; `\(command)` picks it up.", "Ctrl-C, then `\(command)`",
      ]
      let fitting = hints.first { $0.count <= width } ?? "Ctrl-C detaches"
      lines.append(Line(fitting, .quiet))
    }
    return lines
  }

  /// The first `confirm` that is waiting for an answer.
  package var question: TaskID? { state.question }

  /// The question, wrapped and never truncated: the operator must be able to read all of it.
  private func waitingQuestion(width: Int, now: Timestamp) -> [Line]? {
    guard let id = question, var question = state.prompt(id) else { return nil }
    if let who = state.answerersText(id.step) { question += " (\(who))" }
    if let deadline = state.answerDeadline(of: id) {
      question += " (\(DurationText.clock(max(0, deadline.milliseconds - now.milliseconds))) left)"
    }
    var answers = isUnclear ? "  type y or n, then Enter " : "  [y/n] "
    if let asked = state.index.step(id.step)?.askedValue { answers = "  [\(asked.type.rawValue)] " }
    let pieces = Words.wrapped(question, width: max(20, width - 2 - answers.count))
      .split(separator: "\n")
    return pieces.indices.map { position in
      var line = Line()
      if position == pieces.startIndex { line.append(ShownState.waiting.glyph) }
      line.pad(to: 2)
      line.append(String(pieces[position]), .strong)
      if position == pieces.index(before: pieces.endIndex) { line.append(answers, .strong) }
      return line
    }
  }
}
