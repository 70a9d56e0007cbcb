import RunbookCore
import RunbookReport

/// What the run is doing in one sentence, in a colour that is visible from across the room.
struct StatusBanner {
  private struct Status {
    var shown: ShownState
    var tone: Tone
    var sentence: String
    var since: Timestamp?
  }

  let view: RunView

  private var words: ReportWords { view.words }

  var markup: Markup {
    let (status, summary, clock) = (status, view.summary, view.context.clock)
    let start = view.state.startedAt ?? summary.started
    let end = summary.ended ?? summary.lastEvent
    let length: Markup =
      summary.dueAt != nil
      ? ""
      : summary.owner == nil
        ? "<span class=\"clock\">\(DurationText.clock(end.milliseconds - start.milliseconds))</span>"
        : view.timer(since: start, isClock: true)
    let since: Markup? = status.since.map {
      "<span>\(words("since", "depuis")) \(clock.time($0)) (\(view.timer(since: $0)))</span>"
    }
    let owner: Markup? = owner.map { "<span>\($0)</span>" }
    let started =
      (summary.notStarted == nil && summary.dueAt == nil
        ? words("started", "lancée le") : words("recorded", "noté le"))
      + " \(clock.dateAndMinute(start)) " + words("by", "par")
    return """
      <div class="banner \(status.tone.name)\(status.shown == .running ? " busy" : "")" \
      data-title="\(status.shown.glyph.sign) \(status.sentence)">\(Markup.sign(status.shown, words))\
      <p class="sentence" role="status"> \(status.sentence)</p>\(length)
      <p class="facts">\(skipped)\(since)\(owner)<span>\(started) \(summary.operator)</span></p>\(progress)</div>
      """
  }

  /// Without this, "rolled back" would claim too much.
  private var skipped: Markup? {
    let changed = view.situation.stillChanged
    let tasks = changed.tasksNotUndone.map(\.description) + changed.irreversible.map(\.step)
    if tasks.isEmpty { return nil }
    let names = words.list(tasks, most: 4)
    let label = words("not undone", "non annulé")
    return "<span class=\"attention\">\(label)\(words.colon) \(names)</span>"
  }

  /// A strip with the state of every step that is not skipped, in reading order.
  private var progress: Markup {
    let states = view.state.index.steps.compactMap { view.picture(of: $0.path)?.state }
      .filter { $0 != .leftOut }
    if view.summary.notStarted != nil { return "" }
    var bars: [Markup] = []
    var start = 0
    for (position, shown) in states.enumerated()
    where position + 1 == states.count || states[position + 1] != shown {
      let count = Double(states.count)
      bars.append(
        .bar(from: Double(start) / count, to: Double(position + 1) / count, class: shown.rawValue))
      start = position + 1
    }
    let done = states.count { $0 == .done || $0 == .satisfied }
    let needed = words.count(states.count, "step")
    let text =
      view.state.outcome == .succeeded
      ? words.count(done, "step") + words(" done", "") : "\(done) \(words("of", "sur")) \(needed)"
    let rollouts: String = Rollout.all(in: view.state).map { " · " + $0.text(words) }.joined()
    return
      "<div class=\"progress\"><svg aria-hidden=\"true\">\(bars)</svg><p>\(text + rollouts)</p></div>"
  }

  private var owner: String? {
    guard let owner = view.summary.owner else {
      return view.summary.isOver || view.summary.dueAt != nil
        ? nil : words("no process is running it", "aucun processus ne la conduit")
    }
    if view.summary.isBeingTakenOver(view.state) {
      return words(
        "process \(owner.process) is taking it over",
        "le processus \(owner.process) est en train de la reprendre")
    }
    let name = view.person(view.state.owner.name)
    if owner.isStopped {
      return words(
        "process \(owner.process) of \(name) is stopped",
        "le processus \(owner.process) de \(name) est suspendu")
    }
    return words(
      "run by \(name) (process \(owner.process))",
      "conduite par \(name) (processus \(owner.process))")
  }

  private var status: Status {
    let summary = view.summary
    if let deadline = view.expiredQuestions.compactMap(view.state.answerDeadline).min() {
      return Status(
        shown: .waiting, tone: .bad,
        sentence: words("The time to answer has ended", "Le délai de réponse est écoulé"),
        since: deadline)
    }
    if let since = view.situation.awaitedHosts.map(\.since).min() {
      let names = words.list(view.situation.awaitedHosts.map { Words.host($0.host) }, most: 4)
      return Status(
        shown: .unwatched, tone: .bad,
        sentence: words("No connection to \(names)", "Pas de connexion à \(names)"), since: since)
    }
    if view.state.question != nil {
      return Status(
        shown: .waiting, tone: .attention,
        sentence: words("Waiting for approval", "Attend une réponse"),
        since: view.state.lastEventAt)
    }
    guard summary.owner == nil else { return running }
    if let due = summary.dueAt {
      let sentence = words("Starts at ", "Démarre le ") + view.context.clock.dateAndMinute(due)
      return Status(shown: summary.shown, tone: .attention, sentence: sentence)
    }
    var sentence = words.plainStatus(summary)
    if let record = summary.notStarted { sentence += words.colon + " " + record.reason }
    if summary.shown == .failed, let first = view.failures.first {
      sentence += words.colon + " " + FailureCards(view: view).headline(first).what
    }
    let tone = summary.shown.glyph.tone
    return Status(
      shown: summary.shown, tone: tone == .active ? .attention : tone, sentence: sentence,
      since: summary.isOver ? nil : summary.lastEvent)
  }

  private var running: Status {
    let state = view.state
    let tone: Tone = [.failed, .inDoubt].contains(view.picture.nodes[0].state) ? .bad : .active
    let steps = state.index.steps.compactMap { step -> (Step, [TaskState])? in
      let tasks = view.picture(of: step.path)?.tasks.filter { state.shown($0) == .running } ?? []
      return tasks.isEmpty ? nil : (step, tasks)
    }
    let undoing = state.isRollingBack ? words("Rolling back: ", "Retour arrière : ") : ""
    guard let (step, tasks) = steps.first else {
      return Status(shown: .running, tone: tone, sentence: undoing + words("Running", "En cours"))
    }
    var sentence = undoing + (step.title ?? step.name) + view.place(of: tasks.map(\.id))
    if steps.count > 1 {
      sentence +=
        words(", and ", ", et ") + words.count(steps.count - 1, "step") + words(" more", " de plus")
    }
    let longest = tasks.compactMap { state.length(of: $0, now: view.context.now) }.max()
    return Status(
      shown: .running, tone: tone, sentence: sentence,
      since: longest.map { view.context.now + -$0 })
  }
}
