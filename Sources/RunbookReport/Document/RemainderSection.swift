import RunbookCore

/// "What remains" in a report: what is unresolved, what is still changed, and what has not run.
struct RemainderSection {
  private typealias Item = ReportBlock.Item

  let document: RunDocument
  let incident: Incident
  let words: ReportWords

  private static let mostSteps: Int = 20
  private static let mostHosts: Int = 12

  private var state: RunState { document.state }
  private var changed: StillChanged { document.situation.stillChanged }

  var items: [ReportBlock.Item] {
    let parts: [[Item]] = [exposed, unresolved, questions, owed, notUndone, inPlace, notRun, wayOn]
    return Array(parts.joined())
  }

  /// The command that says what can be done now, which may have changed since the report was written.
  private var wayOn: [Item] {
    guard document.outcome?.isFinal != true, document.description.notStarted == nil else {
      return []
    }
    let command: String = Commands().show(state.runID)
    return [Item(name: words("How to go on", "Pour continuer"), value: command, isCode: true)]
  }

  private var exposed: [Item] {
    ReportPage.grouped(changed.exposed, by: \.why.english).flatMap { alike in
      list(
        words("Still in effect despite the failure", "Toujours en vigueur malgré l'échec"),
        alike.map(\.task),
        because: words(alike[0].why.english, alike[0].why.french))
    }
  }

  private var unresolved: [Item] {
    let failures: [TaskFailure] = document.situation.failures.filter { !$0.isCancelled }
    let failed: [TaskID] = failures.filter { !$0.isRollback && !state.isUndone($0.task.id) }.map(
      \.task.id)
    var items: [Item] = changed.survivors.map { task, processes in
      Item(
        name: words("Processes that could not be ended", "Processus impossibles à arrêter"),
        value: task.description + words.colon + " " + processes.joined(separator: ", "))
    }
    items += document.situation.leftBehind.map { host in
      Item(
        name: words("Hosts left behind", "Hôtes abandonnés"),
        value: host.name + words(", by ", ", par ") + host.by,
        details: host.facts(in: state, words).map { Item(name: $0.label, value: $0.text) })
    }
    items += list(words("Still failed", "Toujours en échec"), failed)
    items += list(
      words("Its rollback has failed", "Son retour arrière a échoué"),
      failures.filter(\.isRollback).map(\.task.id))
    for alike in ReportPage.grouped(state.doubts, by: \.doubt) {
      items += list(
        words("In doubt", "En doute"), alike.map(\.task), because: words.doubt(alike[0].doubt))
    }
    return items
  }

  private var questions: [Item] {
    guard document.outcome == nil else { return [] }
    let label: String =
      state.owner.denied.map { words("Denied by ", "Refusé par ") + $0.by }
      ?? words("Waits for an answer", "Attend une réponse")
    let ids: [TaskID] = state.owner.denied.map { [$0.task] } ?? state.questions
    return ReportPage.grouped(ids, by: \.step).flatMap {
      list(label, $0, because: state.prompt($0[0]))
    }
  }

  private var owed: [Item] {
    func hasRunAgain(_ id: TaskID) -> Bool { state.tasks[id]?.hasChangedAgain ?? false }
    let kinds: [(label: String, ids: [TaskID])] = [
      (
        words("Not undone yet", "Pas encore défait"),
        changed.temporary.filter { id in !changed.exposed.contains { $0.task == id } }
      ),
      (words("Not applied yet", "Pas encore appliqué"), changed.unapplied),
      (words("Perhaps left half done", "Peut-être laissé à moitié fait"), changed.dropped),
    ]
    var items: [Item] = kinds.flatMap { list($0.label, $0.ids) }
    items += list(
      words(
        "From before the correction, and not repeated", "Antérieur à la correction, et non refait"),
      changed.outdated.filter { !hasRunAgain($0) }, details: oldValues)
    items += list(
      words(
        "Ran again after the correction, but the earlier attempt was not undone",
        "Refait après la correction, sans que l'essai précédent soit défait"),
      changed.outdated.filter(hasRunAgain))
    return items
      + list(words("Undone across two versions", "Défait entre deux versions"), changed.mixed)
  }

  /// What the tasks of one step have run with: of each value, what the first correction after their start has replaced.
  private func oldValues(of ids: [TaskID]) -> [Item] {
    let corrections: [HistoryRow] = incident.entries.flatMap(\.rows).filter { !$0.changes.isEmpty }
    let starts: [Timestamp] = ids.compactMap { id in
      state.tasks[id].flatMap { state.lastForwardAttempt(of: $0)?.startedAt }
    }
    let firsts: Set<Int> = Set(
      starts.compactMap { start in corrections.firstIndex { start < $0.time } })
    let replaced: [HistoryRow.Change] = firsts.sorted().flatMap { first -> [HistoryRow.Change] in
      let own: [HistoryRow.Change] = corrections[first...].flatMap(\.changes).filter {
        $0.steps.contains(ids[0].step)
      }
      return ReportPage.grouped(own, by: \.name).map { $0[0] }
    }
    return replaced.withoutRepeats.filter { $0.before != nil && $0.before != $0.after }.map {
      Item(
        name: words("old value of ", "ancienne valeur de ") + $0.name, value: $0.oldText(words),
        isCode: true)
    }
  }

  private var notUndone: [Item] {
    let label: String = words("Not undone", "Non défait")
    var items: [Item] = changed.remaining(in: state, words).map {
      Item(name: words.stillChanged, value: $0.label + words.colon + " " + $0.text)
    }
    items += list(
      label, changed.skipped, because: words("rollback skipped", "retour arrière ignoré"))
    for (step, reason) in changed.irreversible {
      let isDeclared: Bool = state.index.step(step)?.reasonForNoRollback == reason
      items += list(
        isDeclared
          ? words("Not undone, as declared in the runbook", "Non défait, comme le dit le runbook")
          : label,
        [TaskID(step)], because: reason)
    }
    return items
  }

  /// The changes of a run that has neither succeeded nor been rolled back, as far as they have no other place above.
  private var inPlace: [Item] {
    guard document.outcome != .succeeded, document.outcome != .rolledBack else { return [] }
    let told: Set<TaskID> = Set(
      changed.temporary + changed.tasksNotUndone + state.doubts.map(\.task))
    let steps: Set<StepPath> = Set(
      state.index.steps.filter { $0.changesHost && $0.rollbackBlock == nil }.map(\.path)
    )
    .subtracting(changed.irreversible.map(\.step))
    var (whole, partial): ([TaskID], [TaskID]) = ([], [])
    for row in document.rows
    where row.attempts > 0 && steps.contains(row.task.step) && !told.contains(row.task) {
      switch (row.state, row.undo) {
      case (_, .done?), (_, .byCheck?), (_, .accepted?), (_, .satisfied?): break
      case (.satisfied, _), (.leftOut, _), (.abandoned, _): break
      case (.done, _), (.byCheck, _), (.accepted, _): whole.append(row.task)
      default:
        guard state.tasks[row.task]?.isTouched == true else { break }
        if row.exitStatus == 0 { whole.append(row.task) } else { partial.append(row.task) }
      }
    }
    let label: String =
      state.rollbacks[Instance("")] == nil
      ? words("Done, and still in place", "Fait, et toujours en place")
      : words("Not undone", "Non défait")
    return list(label, whole)
      + list(
        words("Begun, so perhaps done in part", "Commencé, donc peut-être fait en partie"), partial)
  }

  private var notRun: [Item] {
    var items: [Item] = document.rollouts.map { rollout in
      let loop: String = state.index.displayName(of: rollout.loop).filter { $0 != "`" }
      return Item(
        name: words("Not finished", "Inachevé"),
        value: loop + words.colon + " " + rollout.text(words, most: 30))
    }
    for (title, reason, steps) in document.situation.notRun(words) {
      items += steps.map {
        Item(name: title, value: document.state.name(of: $0, words) + words.colon + " " + reason)
      }
    }
    // After a rollback, nobody means to run the rest.
    guard state.rollbacks[Instance("")] == nil else { return items }
    let ids: [TaskID] = document.rows.filter { $0.state == .toCome || $0.state == .notReached }.map(
      \.task)
    return items
      + list(
        words("Not run", "Non exécuté"),
        ids.filter { state.index.step($0.step)?.rollbackBlock == nil })
  }

  /// An item for each step: `drain “Take out of the balancer” (web-2)`.
  private func list(
    _ label: String, _ ids: [TaskID], because reason: String? = nil,
    details: ([TaskID]) -> [Item] = { _ in [] }
  ) -> [Item] {
    let steps: [[TaskID]] = ReportPage.grouped(ids, by: \.step)
    var items: [Item] = steps.prefix(Self.mostSteps).map { tasks in
      let places: [String] = ReportPage.byItems(tasks) {
        ($0.host, $0.batch.isEmpty ? [] : state.items(at: $0.instance))
      }.map { alike in
        let hosts: [String] = alike.compactMap(\.target.label).withoutRepeats
        if hosts.isEmpty { return state.place(alike) }
        let isAll: Bool = hosts.count > Self.mostHosts && hosts.count == document.hosts.count
        let names: String =
          isAll
          ? words("all ", "les ") + words.count(hosts.count, "host")
          : words.list(hosts, most: Self.mostHosts)
        return (alike[0].batch.isEmpty ? "" : state.itemSuffix(alike)) + " (\(names))"
      }
      let remark: String = reason.map { words.colon + " " + $0 } ?? ""
      return Item(
        name: label,
        value: document.state.name(of: tasks[0].step, words) + places.joined(separator: ";")
          + remark,
        details: details(tasks))
    }
    let rest: [StepPath] = steps.dropFirst(Self.mostSteps).map { $0[0].step }
    if !rest.isEmpty {
      items.append(Item(name: label, value: words.list(rest, most: Self.mostSteps)))
    }
    return items
  }
}
