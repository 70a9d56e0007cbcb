import Runbook

/// The browser page of a run: the parts that change as the run proceeds.
///
/// It shows the same information as the terminal, from the same values; only the layout differs.
struct RunPage {
  /// The page's inputs other than the run's state.
  struct Circumstances: Sendable {
    var summary: RunSummary
    var decisions: [RunDocument.Decision] = []
    var liveProgress = LiveProgress()
    var evidence = ClosingText.Evidence()
    var commands = Commands()
    var clock = ClockText.utc
    var now: Timestamp

    init(summary: RunSummary, now: Timestamp) {
      self.summary = summary
      self.now = now
    }
  }

  /// The viewer of the page.
  struct Reader: Hashable, Sendable {
    var language: ReportWords.Language
    var mayWrite: Bool
  }

  /// A placeholder for the reader's token. Text can't imitate it, because `<` would be escaped.
  static let token: Markup = "<token>"

  private let state: RunState
  private let picture: RunPicture
  private let known: Circumstances
  private let failures: [RunDocument.FailureRow]
  private let words: ReportWords
  private let mayWrite: Bool
  /// `page.js` fills in the running timers. If false, they are rendered with their current values.
  private let hasClocks: Bool

  init(
    _ state: RunState, _ known: Circumstances, for reader: Reader, hasClocks: Bool
  ) {
    var state = state
    // The owner died before it could record that it left.
    if known.summary.state == .interrupted {
      state.apply(Fact(time: known.summary.lastEvent, event: .ownerLeft(.detached)))
    }
    self.state = state
    picture = RunPicture(state)
    let hasFailed =
      state.steps.values.contains { $0.failure != nil }
      || state.tasks.values.contains { task in
        if case .ended(.failed) = task.undo { return true }
        return task.hasFailed
      }
    failures = hasFailed ? RunDocument.failures(state) : []
    self.known = known
    words = ReportWords(reader.language)
    mayWrite = reader.mayWrite
    self.hasClocks = hasClocks
  }

  /// The parts, with the ids of the elements that they fill.
  var parts: [(id: String, markup: Markup)] {
    [
      ("now", headline), ("question", questions), ("trouble", trouble), ("said", decisions),
      ("steps", "<ol>\(children(of: state.index.root))</ol>"),
      ("inputs", state.question == nil ? inputs : ""),
    ]
  }

  /// The whole body of a run's page.
  ///
  /// - Parameter note: the key of a message that explains why the reader's answer shows no effect.
  static func body(
    _ parts: [String: Markup], of run: String, title: String, note: String,
    language: ReportWords.Language
  ) -> Markup {
    let words = ReportWords(language)
    let notes = [
      "answered": words(
        "That question has already been answered or is no longer pending.",
        "Cette question a déjà une réponse, ou n'attend plus."),
      "others": words(
        "You are not an approver for that question.", "D'autres personnes doivent répondre."),
      "invalid": words(
        "That is not a valid value of the requested type.",
        "Cette valeur n'est pas du type demandé."),
      "late": words(
        "The run's process has not picked up the answer yet.",
        "Le processus qui conduit l'exécution n'a pas encore pris la réponse."),
    ]
    let said: Markup? = notes[note].map { "<p class=\"attention\" role=\"alert\">\($0)</p>" }
    func part(_ id: String) -> Markup { "<section id=\"\(id)\">\(parts[id])</section>" }
    return """
      <h1>\(title)</h1>\(said)\(part("now"))\(part("question"))\(part("trouble"))
      <h2>\(words("Steps", "Étapes"))</h2>\(part("steps"))\(part("inputs"))\(part("said"))
      <nav class="filter"><a href="\(Markup.address("run", run, "history"))">\(words("What happened", "Ce qui s'est passé"))</a>
      <a href="\(Markup.address("run", run, "report"))">\(words("Report", "Rapport"))</a>
      <a href="\(Markup.address("run", run, "graph"))">\(words("Graph", "Graphe"))</a></nav>
      """
  }

  private var run: String { known.summary.id }

  /// A timer that counts up from `start`.
  private func ticking(since start: Timestamp, isClock: Bool = false) -> Markup {
    let length = known.now.milliseconds - start.milliseconds
    let text = isClock ? DurationText.clock(length) : DurationText.elapsed(length)
    return """
      <time data-since="\(start.milliseconds)"\(isClock ? " class=\"clock\"" : "" as Markup)>\
      \(hasClocks ? "" : text)</time>
      """
  }
}

/// What happens now, in one sentence.
extension RunPage {
  private struct Present {
    var shown: ShownState
    /// The banner's colour, meant to be visible from across the room.
    var alarm: Tone
    var sentence: String
    var since: Timestamp?
  }

  private var headline: Markup {
    let present = present
    let summary = known.summary
    let since = present.since.map { start -> Markup in
      let time = known.clock.time(start)
      return "<p>\(words("since", "depuis")) \(time) (\(ticking(since: start)))</p>"
    }
    let began = state.startedAt ?? summary.started
    let length: Markup =
      summary.owner == nil
      ? "<span class=\"clock\">\(DurationText.clock((summary.ended ?? summary.lastEvent).milliseconds - began.milliseconds))</span>"
      : ticking(since: began, isClock: true)
    var facts = ["\(words("run", "exécution")) \(run)"]
    if state.hostCount > 0 { facts.append(words.count(state.hostCount, "host")) }
    facts.append(
      words("began", "début")
        + " \(known.clock.dateAndMinute(began)), \(summary.operator)@\(summary.machine)")
    return """
      <div class="alarm \(present.alarm.name)" data-title="\(present.shown.glyph.sign) \(present.sentence)">
      \(length)<p class="sentence" role="status">\(Markup.sign(present.shown, words)) \(present.sentence)</p>
      \(since)<p>\(driver)</p>
      </div><p class="facts">\(facts.joined(separator: " · "))</p>
      """
  }

  /// The first failure.
  private var failed: String {
    failures.first.map { words.colon + " " + told($0).what } ?? ""
  }

  private var driver: String {
    guard let owner = known.summary.owner else {
      return known.summary.isOver ? "" : words("no process is running it", "personne ne le conduit")
    }
    let name = state.owner.name
    if owner.isStopped {
      return words(
        "process \(owner.process) of \(name) is stopped",
        "le processus \(owner.process) de \(name) est suspendu")
    }
    return words(
      "run by \(name) (process \(owner.process))",
      "conduit par \(name) (processus \(owner.process))")
  }

  private var present: Present {
    let summary = known.summary
    if state.question != nil {
      return Present(
        shown: .waiting, alarm: .attention,
        sentence: words("Waiting for approval", "Attend une réponse"),
        since: state.lastEventAt)
    }
    guard summary.owner != nil else {
      let status = words.status(summary)
      let isBad = [.failed, .inDoubt].contains(summary.shown)
      return Present(
        shown: summary.shown,
        alarm: isBad ? .bad : summary.shown == .done ? .good : .attention,
        // Drop the status text's own sign: the headline already shows one.
        sentence: (status.split(separator: " ", maxSplits: 1).last.map(String.init) ?? status)
          + (summary.shown == .failed ? failed : ""),
        since: summary.isOver ? nil : summary.lastEvent)
    }
    let alarm: Tone = [.failed, .inDoubt].contains(picture.nodes[0].state) ? .bad : .good
    let atWork = state.index.steps.compactMap { step -> (Step, [TaskState])? in
      guard let node = state.index.node(of: step.path) else { return nil }
      let tasks = picture.nodes[node].tasks.filter { state.shown($0) == .running }
      return tasks.isEmpty ? nil : (step, tasks)
    }
    let undoing = state.isRollingBack ? words("Rolling back: ", "Retour arrière : ") : ""
    guard let (step, tasks) = atWork.first else {
      return Present(
        shown: .running, alarm: alarm, sentence: undoing + words("Running", "Continue"), since: nil)
    }
    var sentence = undoing + (step.title ?? step.name)
    let hosts = tasks.compactMap(\.id.host)
    if !hosts.isEmpty { sentence += words(" on ", " sur ") + words.list(hosts, most: 4) }
    if atWork.count > 1 {
      sentence +=
        words(", and ", ", et ") + words.count(atWork.count - 1, "step")
        + words(" more", " de plus")
    }
    return Present(
      shown: .running, alarm: alarm, sentence: sentence, since: tasks.compactMap(\.startedAt).min())
  }
}

/// Open questions, with the context needed to answer them.
extension RunPage {
  private var questions: Markup {
    guard state.question != nil else { return "" }
    let steps = Dictionary(grouping: state.questions, by: \.step).sorted { $0.key < $1.key }
    return
      "\(steps.compactMap { state.index.step($0.key).map { [ids = $0.value] in question($0, ids) } })"
  }

  private func question(_ step: Step, _ ids: [TaskID]) -> Markup {
    let approve = known.commands.reply(to: step.path, in: state)
    // A textarea, because Enter in a one-line field would submit the form with its first button.
    let comment: Markup = """
      <textarea name="comment" rows="2" maxlength="1000" placeholder="\(words("Comment", "Commentaire"))" aria-label="\(words("Comment", "Commentaire"))"></textarea>
      """
    let form: Markup =
      mayWrite
      ? """
      <form method="post" action="\(Markup.address("run", run, "answer"))">
      <input type="hidden" name="token" value="\(Self.token)">
      <input type="hidden" name="task" value="\(ids[0].description)">
      \(step.askedValue.map(field) ?? comment)
      <button name="answer" value="yes" class="yes">\(step.askedValue == nil ? words("Yes", "Oui") : words("Answer", "Répondre"))</button>
      <button name="answer" value="no" class="no">\(words("No", "Non"))</button>
      </form>
      """
      : "<p class=\"quiet\">\(words("You have read-only access.", "Vous pouvez lire, pas répondre."))</p>"
    let place = ids.compactMap(\.host)
    return """
      <article class="question" role="alert" data-key="\(ids[0].description)"><h2>\(state.questionText(ids[0]) ?? "")</h2>
      <p class="quiet">\(step.path)\(place.isEmpty ? "" : words(" on ", " sur ") + words.list(place))</p>
      \(state.answerersText(step.path, words).map { "<p>\($0)</p>" })\(state.pointOfNoReturn(after: ids[0]).flatMap(noReturn))\(inputs)\(form)
      \(lastChecks(before: step))\(whatFollows(step))
      <details><summary>\(words("From a terminal", "Depuis un terminal"))</summary>\(copyable(approve))</details>
      </article>
      """
  }

  private func field(for asked: OutputDeclaration) -> Markup {
    """
    <label>\(asked.name) (\(asked.type == .bool ? "true, false" : asked.type.rawValue)) \
    <input name="value" maxlength="\(OutputDeclaration.longestAnswer)" autocomplete="off"></label>
    """
  }

  private func noReturn(_ step: Step) -> Markup? {
    step.pointOfNoReturn.map {
      "<p class=\"attention\">\(words("Point of no return", "Point de non-retour"))\(words.colon) <b>\(step.title ?? step.name)</b>, \($0.reason)</p>"
    }
  }

  /// The run's inputs. A long list of defaults is collapsed, so that it does not bury the rest.
  private var inputs: Markup {
    let all = RunInput.all(of: state)
    if all.isEmpty { return "" }
    let rows = all.map { input -> Markup in
      let tone = input.source == .given ? "strong" : "quiet"
      return "<dt>\(input.name)</dt><dd><code class=\"\(tone)\">\(input.value)</code></dd>"
    }
    let visible = max(6, all.count { $0.source == .given })
    let rest = Array(rows.dropFirst(visible))
    let label = words("\(rest.count) more", "\(rest.count) de plus")
    let more: Markup =
      rest.isEmpty ? "" : "<details><summary>\(label)</summary><dl>\(rest)</dl></details>"
    return "<h3>\(words("Inputs", "Paramètres"))</h3><dl>\(Array(rows.prefix(visible)))</dl>\(more)"
  }

  /// The most recent checks, newest first.
  private func lastChecks(before step: Step) -> Markup {
    let steps = state.index.steps
    guard let position = steps.firstIndex(where: { $0.path == step.path }) else { return "" }
    var rows: [Markup] = []
    for step in steps[...position].reversed() where rows.count < 4 {
      guard let node = state.index.node(of: step.path) else { continue }
      let checks = picture.nodes[node].tasks.flatMap { RunDocument.checks(of: $0, step) }
      for (text, answers) in Dictionary(grouping: checks, by: \.text).sorted(by: { $0.key < $1.key }
      ) {
        let bad = answers.filter { $0.answer != .holds }
        let shown: ShownState =
          bad.isEmpty ? .done : answers[0].stage == .unless ? .toCome : .failed
        let found = Set(answers.map(words.found)).filter { !$0.isEmpty }.sorted()
        let hosts = (bad.isEmpty ? answers : bad).compactMap(\.task.host)
        rows.append(
          """
          <li>\(shown.glyph.markup) <b>\(step.title ?? step.name)</b> <code>\(text)</code> \
          \(found.prefix(2).joined(separator: "; ")) <span class="quiet">\(words.list(hosts, most: 4))</span></li>
          """)
      }
    }
    if rows.isEmpty { return "" }
    return
      "<h3>\(words("Latest checks", "Derniers contrôles"))</h3><ul class=\"checks\">\(rows)</ul>"
  }

  /// The steps that a yes starts, up to the next question, and which of them can't be undone.
  private func whatFollows(_ step: Step) -> Markup {
    let steps = state.index.steps
    guard let position = steps.firstIndex(where: { $0.path == step.path }) else { return "" }
    let next = steps[(position + 1)...].prefix { $0.question == nil }.filter { step in
      (step.changesHost || step.pointOfNoReturn != nil)
        && state.index.node(of: step.path).map { picture.nodes[$0].state } == .toCome
    }
    if next.isEmpty { return "" }
    let hosts = Set(next.compactMap(\.group).flatMap { state.members(of: $0, at: nil) })
    let names = state.binding.hosts.map(\.name).filter(hosts.contains)
    var rows = next.compactMap { step -> Markup? in
      guard let why = step.reasonForNoRollback else { return nil }
      return
        "<li class=\"attention\">\(words("can't be undone", "ne peut être annulé"))\(words.colon) <b>\(step.title ?? step.name)</b>, \(why)</li>"
    }
    if rows.isEmpty {
      rows = ["<li>\(words("all of it can be undone", "tout cela peut être annulé"))</li>"]
    }
    let place = names.isEmpty ? "" : words(" on ", " sur ") + words.list(names)
    return """
      <h3>\(words("If approved", "Après un oui"))</h3>
      <ul class="checks"><li>\(words.list(next.map { $0.title ?? $0.name }, most: 6))\(place)</li>\(rows)</ul>
      """
  }
}

/// Failures, doubts, and the commands to run next.
extension RunPage {
  private var trouble: Markup {
    let failures = failures.prefix(20).map(failure)
    let doubts = state.doubts.sorted { $0.task.description < $1.task.description }.prefix(20)
      .map { id, doubt -> Markup in
        "<li>\(Markup.sign(.inDoubt, words)) <b>\(id.description)</b>\(words.colon) \(words.doubt(doubt)) \(outputLink(id))</li>"
      }
    var markup: Markup = "\(failures)"
    if !doubts.isEmpty { markup += "<ul class=\"checks\">\(doubts)</ul>" }
    let commands = next
    if !commands.isEmpty {
      markup += """
        <h3>\(words("What to do next", "Que faire ensuite"))</h3>
        <ul class="commands">\(commands.map(step))</ul>
        """
    }
    return markup
  }

  /// A command and its purpose; a plain `resume` also gets a button.
  private func step(_ command: String) -> Markup {
    let resume: Markup? =
      mayWrite && known.summary.isResumable && command == known.commands.resume(run)
      ? """
      <form method="post" action="\(Markup.address("run", run, "resume"))">
      <input type="hidden" name="token" value="\(Self.token)">
      <button class="yes">\(words("Resume", "Reprendre"))</button></form>
      """ : nil
    return """
      <li>\(resume)\(copyable(command)) <span class="quiet">\(words.meaning(of: command))</span></li>
      """
  }

  /// The commands that `ClosingText` suggests, except `logs`, since the page links to the output. Empty while
  /// the run has an owner: questions are answered on the page.
  private var next: [String] {
    if known.summary.owner != nil { return [] }
    let text = ClosingText(
      state, clock: known.clock, commands: known.commands, now: known.now, evidence: known.evidence)
    var commands: [String] = []
    for span in text.lines(known.summary.state).flatMap(\.spans) {
      let text = span.text.drop { $0 == " " }
      if text.hasPrefix("reprise "), !text.hasPrefix("reprise logs "),
        !commands.contains(String(text))
      {
        commands.append(String(text))
      }
    }
    return commands
  }

  /// The headline of a failure, with a long list of hosts shortened.
  private func told(_ row: RunDocument.FailureRow) -> (what: String, why: String) {
    var row = row
    if row.hosts.count > 6 { row.hosts = [words.list(row.hosts, most: 6)] }
    return words.headline(row)
  }

  private func failure(_ row: RunDocument.FailureRow) -> Markup {
    let (what, why) = told(row)
    var items: [Markup] = []
    func add(_ name: String, _ value: Markup) { items.append("<dt>\(name)</dt><dd>\(value)</dd>") }
    if !row.asked.isEmpty { add(words("asked", "demandé"), "<code>\(row.asked)</code>") }
    if let found = words.found(row) {
      add(words("found", "constaté"), "\(String(found.prefix(300)))")
    }
    let remedies = row.remedies.filter { !$0.hasPrefix("reprise logs ") }
    for remedy in remedies.prefix(6) { add(words("to do", "à faire"), "\(remedy)") }
    if remedies.count > 6 {
      let rest = remedies.count - 6
      add("", "\(words("and \(rest) more", "et \(rest) autres"))")
    }
    let tails = row.isRollback ? known.evidence.undoTails : known.evidence.tails
    let tail = tails.filter { $0.key.step == row.step }
      .min { $0.key.description < $1.key.description }
    let printed: Markup? = tail.map {
      "<pre>\($0.value.joined(separator: "\n"))</pre>\(outputLink($0.key))"
    }
    return """
      <article class="failure"><h3>\(Markup.sign(.failed, words)) \(what)\(words.colon) \(why)</h3>
      <dl>\(items)</dl>\(printed)</article>
      """
  }

  private func outputLink(_ id: TaskID) -> Markup {
    let place = Markup.address("run", run, "output", query: [("task", id.description)])
    return "<a href=\"\(place)\">\(words("its output", "sa sortie"))</a>"
  }

  /// A command with a copy button, which is hidden unless `page.js` runs.
  private func copyable(_ command: String) -> Markup {
    "<code>\(command)</code><button type=\"button\" class=\"copy\" hidden>\(words("Copy", "Copier"))</button>"
  }

  /// Who said what, and when.
  private var decisions: Markup {
    let rows = known.decisions.suffix(8).map { decision -> Markup in
      """
      <li><span class="quiet">\(known.clock.time(decision.time))</span> <b>\(decision.by)</b> \
      \(words.decision(decision.kind)) \(decision.task?.description ?? "")\(decision.comment.map { words.colon + " " + $0 } ?? "")</li>
      """
    }
    return rows.isEmpty ? "" : "<h2>\(words("Decisions", "Décisions"))</h2><ul>\(rows)</ul>"
  }
}

/// The runbook as a tree, with the state of each step on its hosts.
extension RunPage {
  private func children(of id: Int) -> [Markup] {
    state.index[id].children.map { state.index[$0].children.isEmpty ? step($0) : scope($0) }
  }

  private func scope(_ id: Int) -> Markup {
    let own = picture.nodes[id]
    var facts = words.count(own.stepCount, "step")
    if own.isQuiet, let length = own.length(now: known.now) {
      facts += " · " + DurationText.of(length)
    }
    return """
      <li><details\(own.isQuiet ? "" : " open" as Markup)><summary>\(Markup.sign(own.state, words)) \
      <b>\(state.index.shortName(of: id))</b> \(state.index[id].title ?? "") <span class="quiet">\(facts)</span>\
      </summary><ol>\(children(of: id))</ol></details></li>
      """
  }

  private func step(_ id: Int) -> Markup {
    guard case .step(let step) = state.index[id].kind else { return "" }
    let own = picture.nodes[id]
    let groups = HostGroups(state: state, now: known.now).groups(of: own.tasks)
    let text = TaskText(
      state: state, liveProgress: known.liveProgress, now: known.now, words: words)
    let details = own.tasks.lazy.compactMap { task in text.detail(of: task, step).map { (task, $0) }
    }
    .prefix(3).map { task, detail -> Markup in
      "<p class=\"detail\">\(own.tasks.count > 1 ? Words.host(task.id.host) + "  " : "")\(detail)</p>"
    }
    let place = Markup.address("run", run, "step", query: [("step", step.path)])
    return """
      <li><div class="step"><a class="name" href="\(place)">\(Markup.sign(own.state, words)) \(step.name)</a> \
      <span class="title">\(step.title ?? "")</span><span class="tasks">\(groups.map { group($0, place) })</span></div>\
      \(noReturn(step))\(Array(details))</li>
      """
  }

  private func group(_ group: HostGroups.Group, _ place: String) -> Markup {
    switch group {
    case .single(let task): return chip(task)
    case .named(let shown, let tasks):
      let most = 12
      let rest = tasks.count - most
      let others: Markup? =
        rest > 0
        ? "<a class=\"task\" href=\"\(place)\">\(Markup.sign(shown, words)) \(words("\(rest) others", "\(rest) autres"))</a>"
        : nil
      return "\(tasks.prefix(most).map(chip))\(others)"
    case .folded(let shown, let tasks):
      let what = HostGroups.unit(of: tasks)
      let slowest = tasks.max { length($0) < length($1) }
      return """
        <a class="task" href="\(place)">\(Markup.sign(shown, words)) \(words.count(tasks.count, what))\
        \(slowest.map { time(of: $0, shown) })</a>
        """
    }
  }

  private func chip(_ task: TaskState) -> Markup {
    let shown = state.shown(task)
    let place = Markup.address("run", run, "output", query: [("task", task.id.description)])
    let name = task.id.host ?? task.confirmedBy.map { words("by ", "par ") + $0 } ?? ""
    return """
      <a class="task" href="\(place)">\(Markup.sign(shown, words)) \(name)\(state.itemSuffix([task.id]))\(time(of: task, shown))</a>
      """
  }

  private func length(_ task: TaskState) -> Int { state.length(of: task, now: known.now) ?? 0 }

  private func time(of task: TaskState, _ shown: ShownState) -> Markup {
    switch shown {
    case .running:
      guard let length = state.length(of: task, now: known.now) else { return "" }
      var markup: Markup = " \(ticking(since: known.now + -length))"
      if let expected = known.liveProgress.expected[task.id.step], expected >= 2000 {
        markup += "<span class=\"quiet\"> / ~\(DurationText.elapsed(expected))</span>"
      }
      return markup
    case .done, .failed, .rolledBack:
      guard let length = state.length(of: task, now: known.now), task.confirmedBy == nil else {
        return ""
      }
      return "<span class=\"quiet\"> \(DurationText.of(length))</span>"
    case .unwatched, .satisfied, .waiting, .inDoubt, .leftOut, .toCome: return ""
    }
  }
}

extension StateGlyph {
  /// The sign without a label, for use next to text.
  var markup: Markup { "<span class=\"sign \(tone.name)\" aria-hidden=\"true\">\(sign)</span>" }
}
