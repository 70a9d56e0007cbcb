import RunbookCore

/// Reads the result of a dry run off its state: a row for every task, whether it was reached or not.
struct ForecastListing {
  private(set) var rows: [ForecastRow] = []
  private let run: DryRun
  /// The run's state, with batches for the `rolling` blocks that it has not reached.
  private var state: RunState
  private var failures: [TaskID] = []
  private var index: PlanIndex { state.index }

  init(of run: DryRun, unreachable: [Target: TransportError]) {
    self.run = run
    state = run.state
    let failedSteps = state.steps.filter { $0.value.failure != nil }.keys
    let failedTasks = state.tasks.values.filter(\.hasFailed)
    let all: [TaskID] =
      failedTasks.sorted { $0.endOrder ?? 0 < $1.endOrder ?? 0 }.map(\.id)
      + failedSteps.sorted { $0.path < $1.path }.map { TaskID($0.path, batch: $0.batch) }
    failures = all.filter { !isTakenOver($0.instance) }
    list(index[index.root], batch: [])
    for (position, row) in rows.enumerated() {
      rows[position].items = state.items(at: row.task.instance)
      guard case .unknown = row.verdict, let error = unreachable[state.site(of: row.task)] else {
        continue
      }
      rows[position].verdict = .noAnswer(error.reason)
    }
  }

  private mutating func list(_ node: PlanIndex.Node, batch: [Int]) {
    let place = Instance(node.name, batch: batch)
    if let failure = state.steps[place]?.failure {
      rows.append(row(TaskState(TaskID(node.name, batch: batch)), failure))
    } else if case .step(let step) = node.kind {
      rows += rows(of: step, at: place)
    }
    if let loop = node.loop, case .batches(let group, let sizes) = loop.source,
      state.iterations[place]?.allSatisfy({ $0.hosts == [] }) ?? true, !isLeftOut(place)
    {
      let batches = state.batches(
        of: members(group, place), sizes: sizes, environment: loop.environment)
      state.suppose(.batchesFixed(place, batches: batches))
    }
    if let source = node.loop?.items, state.iterations[place] == nil, !isLeftOut(place) {
      state.suppose(.itemsFixed(place, items: ["$" + source.name], body: []))
    }
    let batches = (state.iterations[place] ?? []).indices.map { batch + [$0 + 1] }
    for batch in batches.isEmpty ? [batch] : batches {
      for child in node.children { list(index[child], batch: batch) }
    }
  }

  private func rows(of step: Step, at place: Instance) -> [ForecastRow] {
    func tasks(_ hosts: [Target]) -> [TaskID] {
      (hosts.isEmpty ? [.local] : hosts).map { TaskID(step.path, on: $0, batch: place.batch) }
    }
    if state.omits(step.path) { return tasks([]).map { ForecastRow(task: $0, verdict: .leftOut) } }
    var group =
      step.group.map { state.targets(for: members($0, place).map(Target.host), at: place) } ?? []
    if step.isOnAnyHost == true { group = [] }
    let doubt = run.assumptions.doubt(about: place)
    if doubt == nil, let started = state.steps[place], !started.isLeftOut {
      return tasks(started.hosts).map { run.predictions[$0] ?? row($0, step) }
    }
    // The heading already says that `--limit` leaves this group empty.
    if group.isEmpty, step.group.flatMap({ state.binding.lost?[$0] }) != nil { return [] }
    if let doubt {
      return tasks(group).map { ForecastRow(task: $0, verdict: .unknown(doubt)) }
    }
    guard state.steps[place] != nil || isLeftOut(place) else { return tasks(group).map(unreached) }
    let when = step.when.flatMap { state.evaluate($0, environment: step.environment, at: place) }
    let isByHost = !isLeftOut(place) && when != .bool(false)
    return tasks(isByHost ? group : []).map {
      ForecastRow(task: $0, verdict: .leftOut, emptySource: emptySource(at: place))
    }
  }

  private func emptySource(at place: Instance) -> String? {
    let empty = index.scopes(of: place).first { run.state.iterations[$0] == [] }
    let loop = empty.flatMap { index.node(named: $0.path) }.flatMap { index[$0].loop }
    if let source = loop?.items { return "the list " + source.list.text }
    let id = state.steps[place]?.startedAt == nil ? loop?.group : index.step(place.path)?.group
    guard let group = id.flatMap(state.plan.group), group.isOptional ?? false else { return nil }
    return "the optional group " + group.name
  }

  private func row(_ id: TaskID, _ step: Step) -> ForecastRow {
    guard let task = state.tasks[id], let outcome = task.outcome else { return unreached(id) }
    if case .failed(let failure) = outcome { return row(task, failure) }
    if outcome == .abandoned {
      return ForecastRow(task: id, verdict: .noAnswer("it can't be reached"))
    }
    guard outcome == .satisfied else {
      var row = ForecastRow(task: id, verdict: step.question == nil ? .holds : .wouldAsk)
      row.knownOutputs = knownOutputs(inQuestionOf: id, step)
      return row
    }
    let held = task.lastAnswers.last { $0.stage == .unless && $0.answer == .holds }
    let expression = step.unless.firstIndex { !$0.isAskedOnHost && !state.isFalse($0, id, step) }
    return ForecastRow(task: id, verdict: .satisfied(held?.index ?? expression ?? 0), found: held)
  }

  private func knownOutputs(inQuestionOf id: TaskID, _ step: Step) -> [String: String] {
    let table: NameTable = state.plan.environments[step.environment]
    var known: [String: String] = [:]
    for case .name(let name) in step.question?.pieces ?? [] {
      guard case .output? = table.declaredName(of: name).flatMap({ table.meanings[$0] }),
        run.assumptions.values.reason([name], step.environment) == nil
      else { continue }
      known[name] = state.text(Template([.name(name)]), for: id, environment: step.environment)
    }
    return known
  }

  private func row(_ task: TaskState, _ failure: Failure) -> ForecastRow {
    func row(_ verdict: ForecastRow.Prediction, found: ProbeAnswer? = nil) -> ForecastRow {
      ForecastRow(
        task: task.id, verdict: verdict, found: found, isTakenOver: isTakenOver(task.id.instance))
    }
    func stops(_ stage: ProbeStage, _ position: Int, _ fallback: Answer) -> ForecastRow {
      let found = task.lastAnswers.last { $0.stage == stage && $0.index == position }
      return row(.stops(stage, position, found?.answer ?? fallback), found: found)
    }
    switch failure {
    case .require(let position): return stops(.require, position, .doesNotHold)
    case .unlessCannotTell(let position): return stops(.unless, position, .cannotTell)
    case .check(let position): return stops(.check, position, .doesNotHold)
    case .output(let name, let problem):
      let failed = task.lastAnswers.last { $0.stage == .output && $0.answer != .holds }
      return failed.map { stops(.output, $0.index, .cannotTell) }
        ?? row(.cannot("output \(name): \(problem)"))
    case .group(let group, let problem): return row(.cannot("group \(group): \(problem)"))
    case .notStarted(let reason), .download(let reason): return row(.cannot(reason))
    case .unreachable(let reason): return row(.noAnswer(reason))
    case .action, .cancelled, .unanswered, .unfinished: return row(.cannot("it would be cancelled"))
    }
  }

  private func unreached(_ id: TaskID) -> ForecastRow {
    let isSpare = index.scopes(of: id.instance).contains { scope in
      guard let node = index.node(named: scope.path), index.isAlternative(node),
        let block = index[node].parent
      else { return false }
      return run.state.hasBegun(block, batch: scope.batch)
        && !run.state.hasBegun(node, batch: scope.batch)
    }
    guard !isSpare, let cause = failures.last(where: { $0.host == id.host }) ?? failures.last else {
      return ForecastRow(task: id, verdict: .unknown(.alternative))
    }
    return ForecastRow(task: id, verdict: .unknown(.blocked(cause.step)))
  }

  /// Whether the run went on to another alternative after a failure here.
  private func isTakenOver(_ place: Instance) -> Bool {
    state.outcome == .succeeded
      || index.scopes(of: place).contains { scope in
        let later = index.node(named: scope.path).map(index.alternatives) ?? []
        return later.contains { run.state.hasBegun($0, batch: scope.batch) }
      }
  }

  private func isLeftOut(_ place: Instance) -> Bool {
    index.scopes(of: place).contains { scope in
      state.leftOutScopes.contains(scope)
        || run.state.iterations[scope] == [] && run.assumptions.doubt(about: scope) == nil
    }
  }

  private func members(_ group: GroupID, _ place: Instance) -> [String] {
    run.assumptions.values.reason(group: group) == nil ? state.members(of: group, at: place) : []
  }
}
