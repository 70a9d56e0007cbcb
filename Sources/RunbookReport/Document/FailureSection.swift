import RunbookCore

/// "What failed" in a report: the failures that stand, and then those that a retry, a correction or a decision has overcome.
struct FailureSection {
  private typealias Item = ReportBlock.Item

  let story: IncidentText

  private static let mostEarlier: Int = 20
  private static let mostOutputs: Int = 8

  private var document: RunDocument { story.document }
  private var state: RunState { story.document.state }
  private var words: ReportWords { story.words }

  func items(_ incident: Incident) -> [ReportBlock.Item] {
    // A rollback fails after the failure that has led to it.
    let standing: [FailureRow] =
      document.failures.filter { !$0.isRollback } + document.failures.filter(\.isRollback)
    let byStep: [StepPath: [TaskFailure]] = Dictionary(
      grouping: document.situation.failures, by: \.step.path)
    let others: [Incident.Entry] = notStanding(incident)
    return standing.map { item($0, among: byStep[$0.step] ?? []) }
      + others.prefix(Self.mostEarlier).map { item($0) }
      + story.rest(others.count - Self.mostEarlier)
  }

  private struct Work: Hashable {
    let task: TaskID
    let isRollback: Bool
  }

  /// The setbacks, without the last one of each task that is still failed.
  private func notStanding(_ incident: Incident) -> [Incident.Entry] {
    var standing: Set<Work> = Set(
      document.situation.failures.map { Work(task: $0.task.id, isRollback: $0.isRollback) })
    for (place, step) in state.steps where step.failure != nil {
      standing.insert(Work(task: TaskID(place.path, batch: place.batch), isRollback: false))
    }
    var entries: [Incident.Entry] = []
    for entry in incident.entries.reversed() where entry.first.isSetback {
      let works: [Work] = entry.rows.map { Work(task: $0.task, isRollback: $0.kind == .rollback) }
      let isFailed: Bool = entry.first.state == .failed
      let rows: [HistoryRow] = zip(entry.rows, works).filter { !isFailed || !standing.contains($1) }
        .map(\.0)
      if isFailed { standing.subtract(works) }
      if !rows.isEmpty { entries.append(Incident.Entry(rows: rows, tails: incident.tails)) }
    }
    return entries.reversed()
  }

  private func item(_ row: FailureRow, among failures: [TaskFailure]) -> Item {
    let hosts: Set<String> = Set(row.hosts)
    let tasks: [TaskID] = failures.filter {
      $0.isRollback == row.isRollback && $0.cause == row.failure
    }
    .map(\.task.id).filter { $0.host.map(hosts.contains) ?? true }
    let (what, why) = words.headline(row)
    var details: [Item] =
      row.asked.isEmpty
      ? [] : [Item(name: words("check", "contrôle"), value: row.asked, isCode: true)]
    if let found = words.found(row) {
      details += ([found] + row.alsoFound).map { Item(name: words("found", "constaté"), value: $0) }
    }
    details +=
      outputs(of: row) + row.remedies.map { Item(name: words("to do", "à faire"), value: $0) }
    if !row.actions.isEmpty || row.alsoFound.last == "…" { details += log(of: tasks) }
    if document.outcome == .succeeded {
      details.append(
        Item(
          name: words("afterwards", "ensuite"),
          value: words("the run succeeded without it", "l'exécution a réussi sans cette étape")))
    }
    return Item(name: "❌ " + what + state.itemSuffix(tasks), value: why, details: details)
  }

  private func outputs(of row: FailureRow) -> [Item] {
    let groups = ReportPage.grouped(row.actions, by: \.tail)
    var items: [Item] = []
    for alike in groups.prefix(Self.mostOutputs) {
      let hosts: String =
        groups.count > 1 ? words.list(alike.compactMap(\.task.host).withoutRepeats) : ""
      let label: String = words("output", "sortie") + (hosts.isEmpty ? "" : " (\(hosts))")
      items += alike[0].tail.map { Item(name: label, value: $0, isCode: true) }
    }
    let rest: Int = groups.count - Self.mostOutputs
    if rest > 0 {
      items.append(
        Item(
          name: words("output", "sortie"),
          value: words("\(rest) more that differ", "\(rest) autres, différentes")))
    }
    return items
  }

  private func item(_ entry: Incident.Entry) -> Item {
    let row: HistoryRow = entry.first
    let tasks: [TaskID] = entry.rows.map(\.task).withoutRepeats
    let hosts: String = words.list(
      state.inInventoryOrder(tasks, by: \.host).compactMap(\.target.label).withoutRepeats, most: 30)
    let items: [String] = entry.rows.map(\.items).filter { !$0.isEmpty }.withoutRepeats.map(
      ItemText.label)
    let title: String = row.step.map { state.index.step($0)?.title ?? $0 } ?? hosts
    let name: [String] = [
      row.state == .inDoubt ? "!" : "❌", title,
      row.step == nil || hosts.isEmpty ? "" : "(\(hosts))", words.list(items, most: 20),
    ]
    var details: [Item] = story.details(entry)
    if entry.output != nil || row.found.last == "…" { details += log(of: tasks) }
    if row.step != nil, row.kind != .event { details += sequel(of: tasks) }
    return Item(
      name: name.filter { !$0.isEmpty }.joined(separator: " ") + words(", at ", ", à ")
        + story.time(row.time),
      value: story.wording.what(entry.rows), details: details)
  }

  /// What has become of the tasks.
  private func sequel(of tasks: [TaskID]) -> [Item] {
    func now(_ id: TaskID) -> String {
      if let task = state.tasks[id] { return words.shown(state.shown(task)) }
      return state.index.step(id.step) == nil
        ? words(
          "a correction has removed or renamed the step",
          "une correction a supprimé ou renommé l'étape")
        : words("not run again", "non refait")
    }
    let groups: [[TaskID]] = ReportPage.grouped(tasks, by: now)
    return groups.map { alike in
      let hosts: String =
        groups.count > 1 ? words.list(alike.compactMap(\.host).withoutRepeats) : ""
      return Item(
        name: words("state now", "état actuel") + (hosts.isEmpty ? "" : " (\(hosts))"),
        value: now(alike[0]))
    }
  }

  /// The report has only the last lines, so it names the command that has all.
  private func log(of tasks: [TaskID]) -> [Item] {
    guard let first = tasks.first else { return [] }
    let name: String = state.commandName(of: tasks.count == 1 ? first : TaskID(first.step))
    return [
      Item(
        name: words("whole output", "sortie complète"), value: Commands().logs(state.runID, name),
        isCode: true)
    ]
  }
}
