import RunbookCore

/// A piece of a report before any markup: `MarkdownReport` and `HTMLReport` lay it out.
enum ReportBlock {
  /// A name and its value, with nested items as details.
  struct Item {
    var name: String
    var value: String
    var details: [Item] = []
    /// The value is code.
    var isCode = false
  }
  struct Cell {
    var text: String
    var tone: Tone?

    init(_ text: String, _ tone: Tone? = nil) {
      self.text = text
      self.tone = tone
    }
  }

  case heading(String)
  case paragraph(String)
  case items([Item])
  case table([String], [[Cell]])
  /// Lines whose columns must stay aligned.
  case preformatted([String])
  /// What a host printed, hidden until the reader opens it.
  case folded(title: String, printed: String)
}

/// The content of a report, in one language and in order: the outcome and the failures, the tests, all steps,
/// then the evidence.
struct ReportPage {
  let title: String
  let status: String
  /// The runbook's own result, which precedes everything else.
  let result: ReportBlock?
  let documentation: String
  private(set) var blocks: [ReportBlock] = []
  /// How many events the report was made of.
  let events: String
  /// The hash of the last event, and its label.
  let chainHead: (name: String, hash: String)?

  private let document: RunDocument
  private let words: ReportWords
  private let time: (Timestamp) -> String

  /// - Parameter time: writes a time for people, with its zone.
  init(_ document: RunDocument, _ words: ReportWords, time: @escaping (Timestamp) -> String) {
    self.document = document
    self.words = words
    self.time = time
    title = document.description.title ?? document.description.runbook
    status = words.status(document)
    result = document.situation.result.map { .preformatted($0.lines(words)) }
    documentation = document.documentation
    events = words("\(document.events) events", "\(document.events) événements")
    chainHead = document.chainHead.map { (words("chain head", "tête de chaîne"), $0) }
    let tests = self.tests
    blocks = [.items(facts(tests: tests))]
    add(
      words("Processes that could not be ended", "Processus impossibles à arrêter"),
      .items(document.situation.stillChanged.survivors.map { item($0.description, $1.joined(separator: ", ")) }))
    add(words("Hosts left behind", "Hôtes abandonnés"), .items(document.situation.leftBehind.map(leftBehind)))
    for (title, reason, steps) in document.situation.notRun(words) { add(title, .items(steps.map { item($0, reason) })) }
    add(words("What failed", "Ce qui a échoué"), .items(document.failures.map(failure)))
    let changed = document.situation.stillChanged
    let pending = changed.remaining(in: document.state, words) + changed.pending(in: document.state, words)
    add(words.stillChanged, .items(pending.map { item($0.label, $0.text) }))
    let unfinished = document.rollouts.map { item(document.state.index.displayName(of: $0.loop).filter { $0 != "`" }, $0.text(words, most: 30)) }
    add(words("Not finished", "Inachevé"), .items(unfinished))
    add(words("What happened", "Ce qui s'est passé"), .items(story))
    add(words("Results", "Constats"), .items(results))
    add("Tests", .table(["", "test", words("hosts", "hôtes"), words("found", "constaté")], tests))
    add(
      words("What was done", "Ce qui a été fait"),
      .table(
        [
          words("step", "étape"), words("hosts", "hôtes"), words("state", "état"),
          words("started", "début"), words("took", "durée"), words("attempts", "tentatives"),
        ], steps))
    if !document.leftOut.isEmpty {
      let names = document.leftOut.joined(separator: ", ")
      blocks.append(.paragraph(words("Not needed", "Non nécessaire") + words.colon + " " + names))
    }
    if !kept.isEmpty {
      let heading =
        document.rows.contains { $0.noRollback == ChangeRecord.reasonForOrphans }
        ? words("Not undone", "Non défait")
        : words("Not undone, as declared in the runbook", "Non défait, comme le dit le runbook")
      blocks.append(.paragraph(heading + words.colon))
      blocks.append(.items(kept))
    }
    add(
      words("Conditions", "Conditions"),
      .table(
        ["", words("condition", "condition"), words("hosts", "hôtes"), words("found", "constaté")],
        conditions))
    add(
      words("Inputs", "Paramètres"),
      .items(document.inputs.map { ReportBlock.Item(name: $0.name, value: $0.value, isCode: true) })
    )
    add(words("Operator decisions", "Décisions"), .items(decisions))
    let evidence = outputs.filter(Self.isEvidence)
    if !evidence.isEmpty { blocks.append(.heading(words("Evidence", "Pièces"))) }
    for output in evidence {
      blocks.append(
        .folded(title: "\(words.name(of: output)), \(output.step)", printed: output.value))
    }
  }

  /// Adds a section, unless it is empty.
  private mutating func add(_ title: String, _ block: ReportBlock) {
    switch block {
    case .items(let items) where items.isEmpty: return
    case .table(_, let rows) where rows.isEmpty: return
    default: blocks += [.heading(title), block]
    }
  }

  private func facts(tests: [[ReportBlock.Cell]]) -> [ReportBlock.Item] {
    var items = [
      item(
        words("Run", "Exécution"), "\(document.description.id) (\(document.description.identity))"),
      item(words("By", "Par"), document.by),
    ]
    if let provenance = document.description.provenance { items.append(item("Commit", words.text(of: provenance))) }
    // A run fails by one test. The reader should see at once how many others passed.
    let signs = tests.map { $0[0].text }
    if signs.contains("❌") {
      let passed = signs.count { $0 == "✅" }
      items.insert(
        item(
          words("Tests passed", "Tests réussis"),
          words("\(passed) of \(signs.count)", "\(passed) sur \(signs.count)")), at: 0)
    }
    if let started = document.started {
      items.append(item(words("Started", "Début"), time(started)))
      if let ended = document.ended {
        items.append(item(words.ended(document), time(ended)))
        items.append(item(words("Took", "Durée"), length(started, ended)))
      }
    }
    if !document.hosts.isEmpty {
      items.append(item(words("Hosts", "Hôtes"), document.hosts.joined(separator: ", ")))
    }
    if !document.description.limit.isEmpty {
      let limit = document.description.limit.joined(separator: ", ")
      items.append(item(words("Limited to", "Limité à"), limit))
    }
    if document.owners > 1 {
      let times = words(
        Words.count(document.owners - 1, "time"), "\(document.owners - 1) fois")
      items.append(item(words("Resumed", "Reprises"), times))
    }
    return items
  }

  /// Empty for a run that has simply failed, since its failure has a section of its own.
  private var story: [ReportBlock.Item] {
    let entries: [Incident.Entry] = document.incident(words).entries
    let isPlain: Bool =
      document.owners == 1 && document.outcome == .failed && entries.count(where: \.isFailure) <= document.failures.count
      && !entries.contains { $0.first.kind == .rollback }
    if isPlain { return [] }
    let most: Int = 300
    let items: [ReportBlock.Item] = entries.prefix(most).map { entry in
      var item = item(timeOfDay(entry.first.time), entry.text(words))
      let host: String = entry.rows.count > 1 ? entry.output?.host.map { " (\($0))" } ?? "" : ""
      let output = (entry.output?.lines ?? []).map { (label: words("output", "sortie") + host, text: $0) }
      item.details = (entry.first.details(words) + output).map { ReportBlock.Item(name: $0.label, value: $0.text, isCode: true) }
      return item
    }
    let rest: String = words("\(entries.count - most) more entries", "\(entries.count - most) autres entrées")
    return items + (entries.count > most ? [item(rest, Commands().history(document.description.id))] : [])
  }

  private func leftBehind(_ host: HostLeftBehind) -> ReportBlock.Item {
    var item = item("⊘ " + host.name, words("by ", "par ") + host.by)
    item.details = host.facts(in: document.state, words).map { self.item($0.label, $0.text) }
    return item
  }

  private func failure(_ row: FailureRow) -> ReportBlock.Item {
    let (what, why) = words.headline(row)
    var item = item("❌ " + what, why)
    if !row.asked.isEmpty {
      item.details.append(
        ReportBlock.Item(name: words("check", "contrôle"), value: row.asked, isCode: true))
    }
    if let found = words.found(row) {
      item.details += ([found] + row.alsoFound).map { self.item(words("found", "constaté"), $0) }
    }
    for alike in Self.grouped(row.actions, by: \.tail).prefix(8) {
      let hosts: String = alike.count < row.actions.count ? words.list(alike.compactMap(\.task.host)) : ""
      let label: String = words("output", "sortie") + (hosts.isEmpty ? "" : " (\(hosts))")
      item.details += alike[0].tail.map { ReportBlock.Item(name: label, value: $0, isCode: true) }
    }
    for remedy in row.advice(in: document.state) {
      item.details.append(self.item(words("to do", "à faire"), remedy))
    }
    return item
  }

  /// Hosts that gave an output the same value share one entry.
  private var outputs: [RunDocument.OutputRow] {
    Self.grouped(document.plainOutputs) { "\($0.step) \($0.name) \($0.value)" }.map { same in
      var output = same[0]
      if same.count > 1 { output.host = hosts(same.compactMap { row in row.host.map { TaskID(row.step, host: $0) } }).text }
      return output
    }
  }

  /// Whether a value is too long to read in a list.
  private static func isEvidence(_ output: RunDocument.OutputRow) -> Bool {
    output.value.utf8.contains(UInt8(ascii: "\n")) || output.value.count > 300
  }

  private var results: [ReportBlock.Item] {
    let shown: [RunDocument.OutputRow] = outputs.filter { !Self.isEvidence($0) && !$0.value.isEmpty }
    let namesakes: [String: [RunDocument.OutputRow]] = Dictionary(grouping: shown, by: words.name(of:))
    return shown.map { output in
      let name: String = words.name(of: output)
      return item(namesakes[name]?.count == 1 ? name : "\(name), \(output.step)", output.value)
    }
  }

  /// One row per step with a `check`: its result on all hosts, or that it never ran.
  private var tests: [[ReportBlock.Cell]] {
    let checks = Dictionary(
      grouping: document.checks.filter { $0.stage == .check }, by: \.task.step)
    return steps(where: { $0.isChecked && !$0.hasMovedAway }).map { all in
      let present = all.filter { if case .abandoned = $0.state { false } else { true } }
      let tasks = present.isEmpty ? all : present
      let step = tasks[0]
      let answers = checks[step.task.step] ?? []
      let name = ReportBlock.Cell(step.title ?? step.task.step)
      // The engine decides an expression itself, so no host's answer shows that it failed.
      let failed = tasks.filter { if case .failed(.check, _) = $0.state { true } else { false } }
      if !failed.isEmpty, answers.allSatisfy({ $0.answer == .holds }) {
        return [.init("❌", .bad), name, hosts(failed.map(\.task)), found(answers)]
      }
      guard answers.isEmpty else {
        return [sign(answers), name, hosts(answers.map(\.task)), found(answers)]
      }
      switch step.state {
      case .satisfied:
        return [
          .init("✅", .good), name, hosts(tasks.map(\.task)),
          .init(words("already satisfied", "déjà le cas")),
        ]
      case .done, .byCheck, .accepted:
        return [.init("✅", .good), name, hosts(tasks.map(\.task)), .init("")]
      case .toCome, .notReached, .running, .unwatched, .waiting, .doubt, .failed, .leftOut, .abandoned:
        return [
          .init("·", .quiet), name, hosts([]), .init(words("not run", "non exécuté")),
        ]
      }
    }
  }

  /// A line for each step, with the time of its slowest host; several where hosts ended differently.
  private var steps: [[ReportBlock.Cell]] {
    steps(where: { _ in true }).flatMap { tasks in
      Self.grouped(tasks, by: words.whole).map { tasks in
        let row = tasks[0]
        let start = tasks.compactMap(\.started).min()
        let attempts = tasks.map(\.attempts).max() ?? 0
        let items = tasks.map(\.items).filter { !$0.isEmpty }.withoutRepeats.map(ItemText.label)
        let name = row.task.step + (items.isEmpty ? "" : " " + words.list(items, most: 20))
        return [
          .init(row.title.map { "\(name): \($0)" } ?? name),
          hosts(tasks.map(\.task)), .init(words.whole(row), tone(row)),
          .init(start.map(timeOfDay) ?? ""),
          .init(tasks.compactMap(\.length).max().map(DurationText.of) ?? ""),
          .init(attempts == 0 ? "" : "\(attempts)"),
        ]
      }
    }
  }

  /// The results of `require` and `unless`.
  private var conditions: [[ReportBlock.Cell]] {
    let asked = document.checks.filter { $0.stage != .check }
    let same = Self.grouped(asked) { "\($0.task.step) \($0.stage) \($0.text) \($0.answer)" }
    return same.map { answers in
      let first = answers[0]
      let name = "\(first.stage == .unless ? "unless" : "require") \(first.text)"
      return [
        sign(answers), .init("\(first.name): \(name)"), hosts(answers.map(\.task)), found(answers),
      ]
    }
  }

  /// After a rollback: the steps that the runbook declares can't be undone.
  private var kept: [ReportBlock.Item] {
    guard document.outcome == .rolledBack || document.rows.contains(where: { $0.undo != nil })
    else { return [] }
    let rows = document.rows.filter { $0.noRollback != nil && $0.attempts > 0 }
    return Self.grouped(rows) { $0.task.step }.map { item($0[0].task.step, $0[0].noRollback ?? "") }
  }

  private var decisions: [ReportBlock.Item] {
    document.decisions.map { decision in
      item(
        "\(time(decision.time)) \(decision.by)",
        words.decision(decision.kind) + (decision.task.map { " \($0)" } ?? "")
          + (decision.comment.map { words.colon + " " + $0 } ?? ""))
    }
  }

  /// The tasks of each step that was not left out.
  private func steps(where isWanted: (RunDocument.TaskRow) -> Bool) -> [[RunDocument.TaskRow]] {
    Self.grouped(document.rows.filter { $0.state != .leftOut && isWanted($0) }) { $0.task.step }
  }

  /// Groups are ordered by their first element.
  static func grouped<Element, Key: Hashable>(_ all: [Element], by key: (Element) -> Key) -> [[Element]] {
    var positions: [Key: Int] = [:]
    var groups: [[Element]] = []
    for element in all {
      if let position = positions[key(element)] {
        groups[position].append(element)
      } else {
        positions[key(element)] = groups.count
        groups.append([element])
      }
    }
    return groups
  }

  /// The hosts of the tasks; for a local step that ran in several batches, the number of times.
  private func hosts(_ tasks: [TaskID]) -> ReportBlock.Cell {
    let names = Self.grouped(tasks.compactMap(\.host)) { $0 }.map { $0[0] }
    if names.isEmpty { return .init(tasks.count > 1 ? "× \(tasks.count)" : "") }
    let most = 30
    let rest = names.count - most
    return .init(
      names.prefix(most).joined(separator: ", ")
        + (rest > 0 ? words(" and \(rest) more", " et \(rest) autres") : ""))
  }

  /// The first line of each answer, without duplicates.
  private func found(_ answers: [RunDocument.CheckRow]) -> ReportBlock.Cell {
    let lines = answers.map { words.found($0) }.filter { !$0.isEmpty }
    return .init(Self.grouped(lines) { $0 }.map { $0[0] }.joined(separator: "; "))
  }

  private func sign(_ answers: [RunDocument.CheckRow]) -> ReportBlock.Cell {
    if answers.contains(where: { $0.answer == .doesNotHold }) {
      return answers[0].stage == .unless ? .init("·", .quiet) : .init("❌", .bad)
    }
    return answers.contains { $0.answer == .cannotTell } ? .init("❓", .doubt) : .init("✅", .good)
  }

  private func tone(_ row: RunDocument.TaskRow) -> Tone {
    if row.undo != nil { return .attention }
    switch row.state {
    case .done, .byCheck, .accepted: return .good
    case .satisfied, .leftOut, .toCome, .notReached: return .quiet
    case .running, .unwatched, .waiting: return .active
    case .doubt: return .doubt
    case .failed: return .bad
    case .abandoned: return .attention
    }
  }

  private func item(_ name: String, _ value: String) -> ReportBlock.Item {
    ReportBlock.Item(name: name, value: value)
  }

  /// The time, without its date and zone if they match those of the run's start.
  private func timeOfDay(_ time: Timestamp) -> String {
    var words = self.time(time).split(separator: " ")
    let first = document.started.map(self.time)?.split(separator: " ") ?? []
    guard words.count == 3, first.count == 3 else { return self.time(time) }
    if words[2] == first[2] { words.removeLast() }
    if words[0] == first[0] { words.removeFirst() }
    return words.joined(separator: " ")
  }

  private func length(_ start: Timestamp, _ end: Timestamp) -> String {
    DurationText.of(end.milliseconds - start.milliseconds)
  }
}
