import RunbookCore

/// The sections of a report with `summary`: diagnosis, what was done, tests, and what remains. Lists are
/// capped, so that its length depends on the declaration and not on the size of the run.
struct ReportSummary {
  private typealias Row = RunDocument.TaskRow
  private typealias Item = ReportBlock.Item

  let report: ReportDeclaration
  let state: RunState
  let document: RunDocument
  let words: ReportWords

  var blocks: [ReportBlock] {
    let tests = names.filter { !isOutput($0) }.compactMap(test)
    // A run that only diagnoses has not shown that nothing remains.
    let nothing = tests.isEmpty && actions.isEmpty ? nil : words("Nothing.", "Rien.")
    return section(words("Diagnosis", "Diagnostic"), names.flatMap(findings))
      + section(
        words("What was done", "Ce qui a été fait"), capped(actions, at: 6),
        orElse: words("Nothing was changed.", "Rien n'a été changé."))
      + section("Tests", tests)
      + section(
        words("What remains", "Ce qui reste à faire"), remaining(after: tests), orElse: nothing)
  }

  /// The path of the runbook's full report, and a relative URL if it is on the same machine.
  var fullReport: (path: String, url: String?)? {
    guard let full = state.plan.reports.first(where: { $0.summary == nil }) else { return nil }
    let own = state.text(report.path, for: TaskID(""), environment: 0)
    let path = state.text(full.path, for: TaskID(""), environment: 0)
    guard full.group == report.group, own.hasPrefix("/") == path.hasPrefix("/") else {
      return (path, nil)
    }
    let from = own.split(separator: "/").dropLast().filter { $0 != "." }
    let to = path.split(separator: "/").filter { $0 != "." }
    let shared = zip(from, to).prefix { $0 == $1 }.count
    guard !from[shared...].contains("..") else { return (path, nil) }
    let parents = String(repeating: "../", count: from.count - shared)
    return (path, parents + to[shared...].map { $0.percentEncoded() }.joined(separator: "/"))
  }

  private var names: [String] { report.summary ?? [] }

  /// An output takes precedence over a step of the same name.
  private func isOutput(_ name: String) -> Bool {
    state.index.nodes.contains { node in
      state.index.step(node.name)?.outputs.contains { $0.name == name } == true
    }
  }

  private func findings(named name: String) -> [Item] {
    let outputs = document.plainOutputs.filter { $0.name == name && !$0.value.isEmpty }
    let values = ReportPage.grouped(outputs, by: \.value)
    let items = values.flatMap { same in
      let label = name + (values.count > 1 ? place(same.compactMap(\.host)) : "")
      return same[0].value.split(separator: "\n").map { Item(name: label, value: String($0)) }
    }
    return capped(items, at: 3)
  }

  /// One line for the actions of each titled phase that ended the same way.
  private var actions: [Item] {
    let rows = document.rows.filter { row in
      if case .failed = row.state, state.tasks[row.task]?.isTouched != true { return false }
      return row.attempts > 0 && row.state != .satisfied
        && state.index.step(row.task.step)?.changesHost != false
    }
    func label(_ row: Row) -> String {
      let phase = ancestors(of: row.task.step).dropFirst().dropLast().compactMap(\.title).last
      return (phase.map { $0 + " · " } ?? "") + words.whole(row)
    }
    return ReportPage.grouped(rows, by: label).map { rows in
      let steps = ReportPage.grouped(rows, by: \.task.step).map { $0[0].title ?? $0[0].task.step }
      return Item(
        name: label(rows[0]) + place(rows.compactMap(\.task.host)),
        value: list(steps, separator: " · ", limit: 10))
    }
  }

  /// The result of a step, or of a whole phase. Of several with this name, the last one that ran counts.
  private func test(named name: String) -> Item? {
    let candidates = state.index.nodes(endingIn: name).map { node in
      let rows = document.rows.filter { ($0.task.step + "/").hasPrefix(node.name + "/") }
        .filter { !$0.hasMovedAway }
      return (title: node.title ?? rows.first?.title ?? name, rows: rows)
    }
    guard let first = candidates.first else { return nil }
    guard let (title, rows) = candidates.last(where: { $0.rows.contains(where: wasReached) }) else {
      return Item(name: first.title, value: words.state(.notReached))
    }
    let open = rows.filter { !hasPassed($0) && $0.state != .leftOut }
    if let row = open.first(where: wasReached) {
      let hosts = open.filter { $0.state == row.state }.compactMap(\.task.host)
      return Item(name: title, value: words.state(row.state) + place(hosts))
    }
    guard open.isEmpty else {
      return Item(name: title, value: words("· incomplete", "· incomplet"))
    }
    if let row = rows.first(where: { if case .accepted = $0.state { true } else { false } }) {
      return Item(name: title, value: words.state(row.state))
    }
    let steps = Set(rows.map(\.task.step))
    let lines = document.checks.filter { $0.stage == .check && steps.contains($0.task.step) }
      .map { words.found($0) }
    if let warning = lines.last(where: Self.isWarning) { return Item(name: title, value: warning) }
    let found = lines.last { !$0.isEmpty }
    return Item(name: title, value: "✅ " + (found ?? words("passed", "réussi")))
  }

  /// Whether a check that passed reports work that is still to be done.
  private static func isWarning(_ line: String) -> Bool { line.unicodeScalars.first == "⚠" }

  private func remaining(after tests: [Item]) -> [Item] {
    var items = document.failures.filter { $0.isRollback || !isSuperseded($0.step) }.map { row in
      var unplaced = row
      unplaced.hosts = []
      let (what, why) = words.headline(unplaced)
      return Item(
        name: "❌ " + what + place(row.hosts), value: row.found.isEmpty ? why : row.found,
        details: row.advice(in: state).prefix(1).map {
          Item(name: words("to do", "à faire"), value: $0)
        })
    }
    items += document.situation.stillChanged.pending(in: state, words).map {
      Item(name: $0.label, value: $0.text)
    }
    items += document.situation.notRun(words).map {
      Item(name: $0.title, value: words.list($0.steps))
    }
    for rows in ReportPage.grouped(document.rows, by: \.task.step) {
      guard let note = rows.lazy.compactMap(pending).first else { continue }
      items.append(Item(name: rows[0].title ?? rows[0].task.step, value: note))
    }
    items += tests.filter { Self.isWarning($0.value) }
    items = capped(items, at: 4)
    if document.outcome != .succeeded {
      let command = Commands().show(state.runID)
      items.append(
        Item(name: words("Current state", "État actuel"), value: command, isCode: true))
    }
    return items
  }

  /// Why a task that has not failed needs a person's attention.
  private func pending(_ row: Row) -> String? {
    if case .doubt = row.undo ?? row.state { return words.whole(row) }
    if row.state == .waiting { return words.whole(row) }
    guard document.outcome == .rolledBack, state.tasks[row.task]?.isTouched == true else {
      return nil
    }
    let skipped: String? = state.tasks[row.task]?.rollbackSkippedBy.map {
      words("skipped by \($0)", "ignoré par \($0)")
    }
    return (skipped ?? row.noRollback).map { words("not undone", "non défait") + " (\($0))" }
  }

  /// Whether the step is in an alternative of a `first of` after which another one was tried.
  private func isSuperseded(_ step: StepPath) -> Bool {
    let index = state.index
    return ancestors(of: step).contains { node in
      guard index.isAlternative(node.id), let parent = node.parent else { return false }
      let later = index.nodes[parent].children.drop { $0 != node.id }.dropFirst()
      return document.rows.contains { row in
        wasReached(row) && ancestors(of: row.task.step).contains { later.contains($0.id) }
      }
    }
  }

  /// From the step itself up to the root.
  private func ancestors(of step: StepPath) -> [PlanIndex.Node] {
    let nodes = state.index.nodes
    guard let own = state.index.node(of: step) else { return [] }
    return sequence(first: own) { nodes[$0].parent }.map { nodes[$0] }
  }

  private func wasReached(_ row: Row) -> Bool {
    row.state != .toCome && row.state != .notReached && row.state != .leftOut
  }

  private func hasPassed(_ row: Row) -> Bool {
    if case .accepted = row.state { return true }
    return row.state == .done || row.state == .satisfied || row.state == .byCheck
  }

  private func section(_ title: String, _ items: [Item], orElse: String? = nil) -> [ReportBlock] {
    if !items.isEmpty { return [.heading(title), .items(items)] }
    return orElse.map { [.heading(title), .paragraph($0)] } ?? []
  }

  private func capped(_ items: [Item], at limit: Int) -> [Item] {
    guard items.count > limit + 1 else { return items }
    return items.prefix(limit) + [Item(name: "…", value: more(items.count - limit))]
  }

  private func place(_ hosts: [String]) -> String {
    let names = ReportPage.grouped(hosts) { $0 }.map { $0[0] }
    return names.isEmpty ? "" : " (\(list(names, separator: ", ", limit: 3)))"
  }

  private func list(_ names: [String], separator: String, limit: Int) -> String {
    guard names.count > limit + 1 else { return names.joined(separator: separator) }
    return names.prefix(limit).joined(separator: separator) + " " + more(names.count - limit)
  }

  private func more(_ count: Int) -> String { words("and \(count) more", "et \(count) autres") }
}
