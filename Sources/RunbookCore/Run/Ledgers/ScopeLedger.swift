/// How far the run is in each step and block, and the decisions that it made on entering them.
struct ScopeLedger: Codable, Sendable {
  private(set) var steps: [Instance: StepState] = [:]
  private(set) var enteredScopes: Set<Instance> = []
  private(set) var leftOutScopes: Set<Instance> = []
  private(set) var rollbacks: [Instance: RollbackState] = [:]
  private(set) var iterations: [Instance: [Iteration]] = [:]
  private(set) var foundGroups: [Instance: [String]] = [:]
  /// The pinned content of each uploaded file, by step and local path.
  private(set) var files: [FileSlot: FileDigest] = [:]

  mutating func apply(_ fact: Fact) {
    switch fact.event {
    case .scopeEntered(let scope):
      enteredScopes.insert(scope)
    case .scopeLeftOut(let scope):
      leftOutScopes.insert(scope)
    case .stepLeftOut(let step):
      steps[step] = StepState(hosts: [], isLeftOut: true)
    case .stepStarted(let step, let hosts):
      steps[step] = StepState(hosts: hosts, isLeftOut: hosts.isEmpty, startedAt: fact.time)
    case .stepFailed(let step, let failure):
      steps[step] = StepState(hosts: [], failure: failure)
    case .groupResolved(let group, let batch, let members):
      foundGroups[Instance(group, batch: batch)] = members
    case .batchesFixed(let block, let batches):
      iterations[block] = batches.map { Iteration(hosts: $0) }
    case .itemsFixed(let block, let items, _):
      iterations[block] = items.map { Iteration(item: $0) }
    case .fileFixed(let step, let path, let digest, let batch):
      files[FileSlot(step: step, path: path, batch: batch)] = digest
    case .rollbackStarted(let scope):
      rollbacks[scope] = .underway
    case .rollbackEnded(let scope, let succeeded):
      rollbacks[scope] = succeeded ? .succeeded : .failed
    case .rollbackHalted(let scope, _):
      rollbacks[scope] = .halted
    case .conditionReopened(let instance):
      leftOutScopes.remove(instance)
      steps[instance] = nil
    default: break
    }
  }

  /// Lets failed steps start again, and failed rollbacks continue where they stopped.
  mutating func reopenFailures() {
    steps = steps.filter { $0.value.failure == nil }
    reopenRollbacks()
  }

  mutating func reopenRollbacks() {
    for (scope, rollback) in rollbacks where rollback == .failed { rollbacks[scope] = .underway }
  }

  mutating func forget(rollbacks scopes: [Instance]) {
    for scope in scopes { rollbacks[scope] = nil }
  }

  mutating func forget(files slots: [FileSlot]) { for slot in slots { files[slot] = nil } }

  mutating func forget(decisions: [Instance]) {
    enteredScopes.subtract(decisions)
    leftOutScopes.subtract(decisions)
    for place in decisions {
      steps[place] = nil
      iterations[place] = nil
    }
  }

  mutating func add(_ host: Target, to step: Instance, at time: Timestamp) {
    let known = steps[step]
    steps[step] = StepState(
      hosts: (known?.hosts ?? []) + [host], startedAt: known?.startedAt ?? time)
  }

  mutating func append(batches: [[String]], to loop: Instance) {
    iterations[loop, default: []] += batches.map { Iteration(hosts: $0) }
  }

  mutating func forget(groups: [Instance]) {
    for group in groups { foundGroups[group] = nil }
  }

  mutating func rename(_ new: StepRenaming) {
    steps = Dictionary(steps.map { (Instance(new($0.path), batch: $0.batch), $1) }) { $1 }
    files = Dictionary(
      files.map { (FileSlot(step: new($0.step), path: $0.path, batch: $0.batch), $1) }
    ) { $1 }
  }
}

extension ScopeLedger: Packable {
  mutating func move(with packer: inout Packer) {
    steps.move(with: &packer)
    enteredScopes.move(with: &packer)
    leftOutScopes.move(with: &packer)
    iterations.move(with: &packer)
    foundGroups.move(with: &packer)
  }
}
