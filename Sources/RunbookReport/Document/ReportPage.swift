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

/// The content of a report, in one language and in order: the outcome, what failed, what people did and what remains;
/// then the course of events, the tests, all steps and the evidence.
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
    let (tests, incident) = (self.tests, document.incident(words))
    blocks = [.items(facts(tests: tests, incident))]
    let failures: [ReportBlock.Item] = FailureSection(story: story).items(incident)
    add(words("What failed", "Ce qui a échoué"), .items(failures))
    add(
      words("What people did", "Décisions"), story.decisions(incident),
      orElse: failures.isEmpty ? nil : words("Nobody has intervened.", "Personne n'est intervenu."))
    add(
      words("What remains", "Ce qui reste"), RemainderSection(document: document, incident: incident, words: words).items,
      orElse: document.isTroubled && document.outcome?.isFinal == true ? words("Nothing.", "Rien.") : nil)
    add(words("What happened", "Ce qui s'est passé"), .items(story.timeline(incident)))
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
    let evidence = outputs.filter(Self.isEvidence)
    if !evidence.isEmpty { blocks.append(.heading(words("Evidence", "Pièces"))) }
    for output in evidence {
      blocks.append(
        .folded(title: "\(words.name(of: output)), \(output.step)", printed: output.value))
    }
  }

  private var story: IncidentText { IncidentText(document: document, words: words, time: timeOfDay) }

  /// Adds a section, unless it is empty.
  private mutating func add(_ title: String, _ block: ReportBlock) {
    switch block {
    case .items(let items) where items.isEmpty: return
    case .table(_, let rows) where rows.isEmpty: return
    default: blocks += [.heading(title), block]
    }
  }

  private mutating func add(_ title: String, _ items: [ReportBlock.Item], orElse sentence: String?) {
    add(title, items.isEmpty ? sentence.map(ReportBlock.paragraph) ?? .items([]) : .items(items))
  }

  private func facts(tests: [[ReportBlock.Cell]], _ incident: Incident) -> [ReportBlock.Item] {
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
        let stopped: Int = document.timeStopped
        if stopped > 0 { items.append(item(words("Of that, stopped", "Dont à l'arrêt"), DurationText.of(stopped))) }
      }
    }
    if !document.hosts.isEmpty {
      items.append(item(words("Hosts", "Hôtes"), document.hosts.joined(separator: ", ")))
    }
    if !document.description.limit.isEmpty {
      let limit = document.description.limit.joined(separator: ", ")
      items.append(item(words("Limited to", "Limité à"), limit))
    }
    let resumes: Int = incident.entries.count(where: \.first.isTakeover)
    if resumes > 0 { items.append(item(words("Resumed", "Reprises"), words.count(resumes, "time"))) }
    return items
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
        return [sign(answers), name, hostsByResult(answers), found(answers)]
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
      Self.grouped(tasks, by: Ending.init).flatMap { Self.byItems($0) { ($0.task.host, $0.items) } }.map { tasks in
        let row = tasks[0]
        let start = tasks.compactMap(\.started).min()
        let counts: [Int] = tasks.map { $0.attempts + $0.forgottenAttempts }
        let (fewest, attempts) = (counts.min() ?? 0, counts.max() ?? 0)
        let items = tasks.map(\.items).filter { !$0.isEmpty }.withoutRepeats.map(ItemText.label)
        let name = row.task.step + (items.isEmpty ? "" : " " + words.list(items, most: 20))
        return [
          .init(row.title.map { "\(name): \($0)" } ?? name),
          hosts(tasks.map(\.task)), .init(words.whole(row), tone(row)),
          .init(start.map(timeOfDay) ?? ""),
          .init(tasks.compactMap(\.length).max().map(DurationText.of) ?? ""),
          .init(attempts == 0 ? "" : fewest == attempts ? "\(attempts)" : "\(fewest)–\(attempts)"),
        ]
      }
    }
  }

  /// All that `ReportWords.whole` reads. Comparing it is much quicker than writing the words for each task.
  private struct Ending: Hashable {
    let state: RunDocument.RowState
    let undo: RunDocument.RowState?
    let hasRemainder: Bool
    let deniedBy: String?
    let outputNotKept: String?

    init(_ row: RunDocument.TaskRow) {
      (state, undo, hasRemainder, deniedBy) = (row.state, row.undo, row.hasRemainder, row.deniedBy)
      outputNotKept = row.outputNotKept > 0 ? Words.size(row.outputNotKept) : nil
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

  /// After a rollback: the steps that the runbook declares can't be undone, but for those under "What remains".
  private var kept: [ReportBlock.Item] {
    guard document.outcome == .rolledBack || document.rows.contains(where: { $0.undo != nil })
    else { return [] }
    let told: Set<StepPath> = Set(document.situation.stillChanged.irreversible.map(\.step))
    let rows = document.rows.filter { $0.noRollback != nil && $0.attempts > 0 && !told.contains($0.task.step) }
    return Self.grouped(rows) { $0.task.step }.map { item($0[0].task.step, $0[0].noRollback ?? "") }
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

  /// Splits tasks so that every host of a group has every item of that group.
  static func byItems<Element>(_ all: [Element], _ place: (Element) -> (host: String?, items: [String])) -> [[Element]] {
    if all.allSatisfy({ place($0).items.isEmpty }) { return [all] }
    let byHost: [[Element]] = grouped(all) { place($0).host }
    return grouped(byHost) { Set($0.map { place($0).items }) }.map { Array($0.joined()) }
  }

  /// `db-2 (passed on db-1)`
  private func hostsByResult(_ answers: [RunDocument.CheckRow]) -> ReportBlock.Cell {
    let failed: [TaskID] = answers.filter { $0.answer != .holds }.map(\.task)
    let troubled: Set<String?> = Set(failed.map(\.host))
    let others: [TaskID] = answers.map(\.task).filter { !troubled.contains($0.host) }
    if failed.isEmpty || others.isEmpty { return hosts(answers.map(\.task)) }
    return .init(hosts(failed).text + words(" (passed on ", " (réussi sur ") + hosts(others).text + ")")
  }

  /// The hosts of the tasks; for a local step that ran in several batches, the number of times.
  private func hosts(_ tasks: [TaskID]) -> ReportBlock.Cell {
    let names = Self.grouped(tasks.compactMap(\.target.label)) { $0 }.map { $0[0] }
    if names.isEmpty { return .init(tasks.count > 1 ? "× \(tasks.count)" : "") }
    let most = 30
    let rest = names.count - most
    return .init(
      names.prefix(most).joined(separator: ", ")
        + (rest > 0 ? words(" and \(rest) more", " et \(rest) autres") : ""))
  }

  /// The first line of each answer, without duplicates. If checks have failed, only their excerpts, since a first line may be a healthy one.
  private func found(_ answers: [RunDocument.CheckRow]) -> ReportBlock.Cell {
    let failed: [RunDocument.CheckRow] = answers.filter { $0.excerpt != nil }
    let lines: [String] = (failed.isEmpty ? answers : failed).map { (answer: RunDocument.CheckRow) -> String in
      answer.excerpt?.cause ?? words.found(answer)
    }.withoutRepeats
    return .init(lines.filter { !$0.isEmpty }.joined(separator: "; "))
  }

  private func sign(_ answers: [RunDocument.CheckRow]) -> ReportBlock.Cell {
    if answers.contains(where: { $0.answer == .doesNotHold }) {
      return answers[0].stage == .unless ? .init("·", .quiet) : .init("❌", .bad)
    }
    return answers.contains { $0.answer == .cannotTell } ? .init("❓", .doubt) : .init("✅", .good)
  }

  private func tone(_ row: RunDocument.TaskRow) -> Tone {
    if row.undo != nil { return .attention }
    if row.deniedBy != nil { return .bad }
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
