/// The oracles. They compare what the machines did with the model and with what the operator asked
/// for, and never read the engine's state.
struct Auditor {
  typealias Step = RunbookModel.Step
  typealias Member = RunbookModel.Member

  /// What an execution stands for. Nil is any host or item, so a step that moves into a loop or to
  /// other hosts still meets its earlier result.
  struct Share: Hashable {
    var step: Int
    var member: Int?
    var item: String?

    func overlaps(_ other: Share) -> Bool {
      step == other.step && (member == nil || other.member == nil || member == other.member)
        && (item == nil || other.item == nil || item == other.item)
    }
  }

  private(set) var findings: [Finding] = []
  private(set) var model: RunbookModel
  /// The hosts of `run --limit`; empty for all.
  let limit: [String]
  /// The hosts of the current `resume --limit`; empty for all.
  var resumeLimit: [String] = []
  /// Every name that a host has had.
  private(set) var members: [String: Member]
  private(set) var leftBehind: Set<Int> = []
  /// The values that each output has had.
  private(set) var told: [Int: Set<String>] = [:]
  /// The values of the input with which each step has acted.
  private var tags: [Int: Set<String>] = [:]
  /// Successes that have not been undone, and those that have.
  private(set) var standing: Set<Share> = []
  private(set) var undone: Set<Share> = []
  /// What had succeeded for a host when it was removed. No `--rerun` reaches that, and it counts if the host returns.
  private(set) var keptWhileAway: Set<Share> = []
  private(set) var running: [String: Execution] = [:]
  /// The values with which each share has been undone since its last action.
  private var undoneWith: [Share: [[String: String]]] = [:]
  private var inputs: Set<String>
  /// The machines on which each step has started an action.
  private var touched: [Int: Set<Machine>] = [:]
  /// The machines on which each host has started an action.
  private var workplaces: [Int: Set<Machine>] = [:]
  /// Where a step has started an action and then moved into a loop. That action keeps its own rollback.
  private var touchedOutsideLoops: [Int: Set<Machine>] = [:]
  /// Machines that have taken the name of a host on which the run had acted.
  private var impostors: Set<Machine> = []
  private var approvals: Approvals
  private var items = ItemProgress()
  private var predecessors: Predecessors
  /// The hosts that were left behind while no rollback was on its way to a machine.
  private var drained: Set<Int> = []

  init(_ model: RunbookModel, limit: [String]) {
    self.model = model
    self.limit = limit
    members = Dictionary(uniqueKeysWithValues: model.members.map { ($0.name, $0) })
    inputs = [model.input]
    approvals = Approvals(model, limit: limit)
    predecessors = Predecessors(model)
    if !limit.isEmpty { items.noteOutage() }
  }

  mutating func report(_ oracle: Finding.Oracle, _ text: String) {
    findings.append(Finding(oracle: oracle, text: text))
  }

  // MARK: - The operator

  /// - Parameter rerun: the steps that the operator wants to run again.
  mutating func adopt(_ edited: RunbookModel, rerun: Set<Int>) {
    for member in edited.members {
      if workplaces[member.id]?.contains(where: { $0 != member.machine }) == true {
        impostors.insert(member.machine)
      } else {
        impostors.remove(member.machine)
      }
      members[member.name] = member
    }
    for step in edited.steps where step.isInLoop && model.step(step.id)?.isInLoop == false {
      touchedOutsideLoops[step.id] = touched[step.id]
    }
    // If a removed host comes back, it may get a batch of its own, with that batch's local steps.
    let present = edited.members.map(\.id)
    func isAway(_ share: Share) -> Bool { share.member.map(present.contains) == false }
    keptWhileAway = keptWhileAway.filter { !rerun.contains($0.step) || isAway($0) }.union(
      standing.filter(isAway))
    standing = standing.filter { share in
      guard let step = edited.step(share.step), !rerun.contains(step.id) else { return false }
      return step.place != .local || share.member.map(present.contains) ?? true
    }
    approvals.adopt(edited)
    predecessors.adopt(edited)
    items.noteAdoption(of: edited)
    inputs.insert(edited.input)
    model = edited
  }

  mutating func overrideMissedSteps() { predecessors.isOverridden = true }

  mutating func leaveBehind(_ host: String, amidRollback: Bool) {
    if let member = members[host] {
      leftBehind.insert(member.id)
      if !amidRollback { drained.insert(member.id) }
    }
    items.noteOutage()
  }

  mutating func noteOutage() { items.noteOutage() }

  /// Whether the run has to work on the host.
  func isSelected(_ member: Member) -> Bool {
    model.members.contains { $0.id == member.id } && !leftBehind.contains(member.id)
      && (limit.isEmpty || limit.contains(member.name))
  }

  // MARK: - The machines

  mutating func take(_ observation: Observation) {
    switch observation {
    case .began(let execution): take(execution)
    case .ended(let token): running[token] = nil
    case .told(let step, let value): told[step, default: []].insert(value)
    case .approved(let text):
      let fields = Observation.fields(of: text)
      if fields.values.contains("") { report(.absent, "a person was asked “\(text)”") }
      approvals.add(fields) { members[$0]?.id }
    }
  }

  private mutating func take(_ execution: Execution) {
    running[execution.token] = execution
    guard let step = model.step(execution.step) else {
      return report(.outdated, "\(execution): the runbook has no such step")
    }
    let member = execution.host.flatMap { members[$0] }
    let batch = step.isInRolling ? execution.batch.compactMap { members[$0] } : []
    // A local step inside a `rolling` acts on behalf of the batch.
    let owners: [Int?] = member.map { [$0.id] } ?? (step.isInRolling ? batch.map(\.id) : [nil])
    let shares = owners.map { Share(step: step.id, member: $0, item: execution.item) }
    checkMachine(of: execution, member)
    let lacksItem = step.itemLoop != nil && execution.item == nil
    if execution.isUndo, lacksItem || !undone.isDisjoint(with: shares),
      touchedOutsideLoops[step.id]?.remove(execution.machine) != nil
    {
      return
    }
    if lacksItem { report(.absent, "\(execution): it has no item") }
    checkValues(of: execution, step)
    if execution.isUndo, step.undo == .atEnd, member == nil,
      batch.contains(where: { drained.contains($0.id) })
    {
      report(.departed, "\(execution): a host that was left behind does not stay drained")
    }
    if execution.isUndo { return undo(execution, shares) }
    checkSelection(of: execution, step, member, batch)
    if shares.contains(where: { share in standing.contains(where: share.overlaps) }) {
      report(.repeated, "\(execution): it had succeeded before")
    }
    if let question = approvals.missing(for: execution, step, owners) {
      report(.approval, "\(execution): nobody said yes to this in \(question.name)")
    }
    // A rollback makes the temporary changes of a finished item again.
    let isRemade = step.undo == .atEnd && !undone.isDisjoint(with: shares)
    if !isRemade, items.isFinished(execution, step, owners, in: model) {
      report(.finishedItem, "\(execution): the loop had gone on to a later item")
    }
    if let missed = predecessors.missed(by: execution), !isRemade {
      report(.missed, "\(execution): \(missed.name) has run nowhere")
    }
    items.note(execution, step, owners)
    touched[step.id, default: []].insert(execution.machine)
    if let member { workplaces[member.id, default: []].insert(execution.machine) }
    undone.subtract(shares)
    for share in shares { undoneWith[share] = nil }
    if execution.succeeds { standing.formUnion(shares) }
  }

  private mutating func undo(_ execution: Execution, _ shares: [Share]) {
    if touched[execution.step]?.contains(execution.machine) != true {
      report(.machine, "\(execution): the action never started there")
    }
    if shares.contains(where: { undoneWith[$0]?.contains(execution.values) == true }) {
      report(.repeated, "\(execution): it was undone before")
    }
    for share in shares { undoneWith[share, default: []].append(execution.values) }
    standing.subtract(shares)
    undone.formUnion(shares)
  }

  private mutating func checkMachine(of execution: Execution, _ member: Member?) {
    if execution.machine != member?.machine ?? .local || impostors.contains(execution.machine) {
      report(.machine, "\(execution): it was meant for another machine")
    }
    if let member, leftBehind.contains(member.id) {
      report(.departed, "\(execution): the host was left behind")
    }
  }

  private mutating func checkSelection(
    of execution: Execution, _ step: Step, _ member: Member?, _ batch: [Member]
  ) {
    let isMeant =
      switch (step.place, member) {
      case (.local, let member): member == nil
      case (_, nil): false
      case (.all(let zone), let member?): zone == nil || zone == member.zone
      case (.head, let member?): member.name == RunbookModel.head
      case (.leader(let finder), let member?):
        told[finder]?.contains(member.name) == true
          && execution.values["o\(finder)"] ?? member.name == member.name
      }
    if !isMeant { report(.machine, "\(execution): the step does not select it") }
    if let member, !isSelected(member) || !model.members.contains(member) {
      report(.departed, "\(execution): the host is not in the run")
    } else if let member, !resumeLimit.isEmpty, !resumeLimit.contains(member.name) {
      report(.departed, "\(execution): the host is outside --limit")
    } else if step.isInRolling, !batch.contains(where: isSelected) {
      report(.departed, "\(execution): no host of its batch is in the run")
    }
    let tag = execution.values["tag"] ?? model.input
    // A rollback makes a temporary change again with the value that it had.
    let isAsBefore = step.undo == .atEnd && tags[step.id]?.contains(tag) == true
    tags[step.id, default: []].insert(tag)
    if execution.version != step.version || tag != model.input && !isAsBefore {
      report(.outdated, "\(execution): the run has adopted another version or input")
    }
    if !step.conditions.allSatisfy(hasEverHeld) {
      report(.outdated, "\(execution): its condition has never held")
    }
  }

  private func hasEverHeld(_ condition: RunbookModel.Condition) -> Bool {
    switch condition {
    case .input(let value): inputs.contains(value)
    case .output(let step, let value): told[step]?.contains(value) ?? false
    }
  }

  private mutating func checkValues(of execution: Execution, _ step: Step) {
    if execution.values.values.contains("") {
      return report(.absent, "\(execution): a value is empty")
    }
    for writer in step.reads.compactMap(model.step) {
      guard let value = execution.values["o\(writer.id)"] else { continue }
      if writer.hasDefault, value == RunbookModel.defaultValue { continue }
      let isOwn = writer.place != .all() || value == execution.machine.description
      if !isOwn || told[writer.id]?.contains(value) != true {
        report(.outdated, "\(execution): \(writer.name) never printed that for it")
      }
    }
  }
}
