import RunbookCore

/// What a dry run has taken for granted so far, and what is unknown as a result.
struct Assumptions: Sendable {
  typealias Reason = ForecastRow.Reason

  private(set) var values: UnknownValues
  /// The first step that may have changed a host. After it, a probe no longer sees what the run would.
  private(set) var firstChange: StepPath?
  /// The first step that may have changed more than its own file.
  private var firstWideChange: StepPath?
  private var changedFiles: [String: StepPath] = [:]
  /// The directories that a step with `parents` may have created.
  private var madeDirectories: [String: StepPath] = [:]
  /// The steps and blocks that may or may not run.
  private var undecided: [Instance: Reason] = [:]
  private var triggeredApplies: [TaskID: ForecastRow.Prediction] = [:]
  private var undecidedApplies: [StepPath: Reason] = [:]
  private let index: PlanIndex

  init(_ state: RunState) {
    index = state.index
    values = UnknownValues(state.plan)
  }

  /// Why it is not known whether the statement runs at all.
  func doubt(about place: Instance) -> Reason? {
    index.scopes(of: place).lazy.compactMap { undecided[$0] }.first
  }

  /// The earlier step that may have changed the file that the task installs.
  func changeToFile(of id: TaskID, in state: RunState) -> StepPath? {
    if index.step(id.step)?.hasDirectory == true { return firstChange }
    return file(of: id, in: state).flatMap {
      firstWideChange ?? changedFiles[$0] ?? madeDirectories[Self.parent(of: $0)]
    }
  }

  func prediction(ofApply id: TaskID) -> ForecastRow.Prediction {
    triggeredApplies[id] ?? undecidedApplies[id.step].map { .unknown($0) } ?? .satisfied(0)
  }

  /// If the event decides about a statement from an unknown value, returns an event that lets the
  /// run pass through that statement, with one placeholder task for each step.
  mutating func replacement(for event: Event) -> Event? {
    guard let place = event.decidedStatement, let id = index.node(named: place.path),
      let reason = doubt(about: place) ?? values.reason(entering: index[id])
    else { return nil }
    undecided[place] = reason
    for node in [id] + index.alternatives(after: id) {
      for step in index.steps(in: node) { noteMayRun(step, reason) }
    }
    forgetAlternatives(to: place.path)
    if let source = index[id].loop?.items {
      return .itemsFixed(place, items: ["$" + source.name], body: [])
    }
    switch index[id].kind {
    case .step: return .stepStarted(place, hosts: [.local])
    case .sequence: return .scopeEntered(place)
    default: return .batchesFixed(place, batches: [[]])
    }
  }

  /// Notes a task that is assumed to succeed.
  mutating func note(_ row: ForecastRow, in state: RunState) {
    let id = row.task
    guard let step = index.step(id.step) else { return }
    values.forget(step.outputs, of: step.path, on: id.host)
    if case .satisfied = row.verdict { return }
    forgetAlternatives(to: step.path)
    guard step.changesHost else { return }
    noteChange(by: step.path, toFile: step.rollbackCodes.isEmpty ? file(of: id, in: state) : nil)
    if step.parentsMode != nil, let file = file(of: id, in: state) {
      for directory in sequence(first: Self.parent(of: file), next: Self.parent).prefix(while: {
        !$0.isEmpty
      }) {
        madeDirectories[directory] = madeDirectories[directory] ?? step.path
      }
    }
    for apply in index.applies(after: id) where triggeredApplies[apply] != .wouldRun {
      triggeredApplies[apply] = row.verdict
    }
  }

  /// - Parameter file: nil if the step may change anything.
  mutating func noteChange(by step: StepPath, toFile file: String? = nil) {
    firstChange = firstChange ?? step
    if let file {
      changedFiles[file] = changedFiles[file] ?? step
    } else {
      firstWideChange = firstWideChange ?? step
    }
  }

  mutating func withholdAnswer(to step: Step) {
    if let asked = step.askedValue { values.forget([asked], of: step.path) }
  }

  /// A forecast does not keep the values of secret outputs.
  mutating func withholdSecretOutputs(of step: Step) {
    let secret = step.outputs.filter { index.secretFlow.contains(step.path, $0.name) }
    values.forget(secret, of: step.path)
  }

  private mutating func noteMayRun(_ step: Step, _ reason: Reason) {
    values.forget(step.outputs, of: step.path)
    if step.changesHost || !step.rollbackCodes.isEmpty { noteChange(by: step.path) }
    for apply in index.applies[step.path] ?? [] { undecidedApplies[apply] = reason }
  }

  /// A `first of` expects failures, so its later alternatives may still set their outputs.
  private mutating func forgetAlternatives(to name: String) {
    for node in index.lineage(of: name).flatMap({ index.alternatives(after: $0.id) }) {
      for step in index.steps(in: node) { values.forget(step.outputs, of: step.path) }
    }
  }

  private static func parent(of path: String) -> String {
    String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
  }

  private func file(of id: TaskID, in state: RunState) -> String? {
    guard let step = index.step(id.step), let path = step.action?.file,
      values.reason(path.names, step.environment, on: id.host) == nil
    else { return nil }
    return state.text(path, for: id, environment: step.environment)
  }
}

extension Event {
  /// The statement whose condition or hosts the event settles.
  fileprivate var decidedStatement: Instance? {
    switch self {
    case .scopeEntered(let place), .scopeLeftOut(let place), .stepLeftOut(let place),
      .stepStarted(let place, _), .stepFailed(let place, _), .batchesFixed(let place, _),
      .itemsFixed(let place, _, _):
      place
    default: nil
    }
  }
}
