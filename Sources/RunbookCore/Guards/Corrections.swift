/// Finds the results and decisions that a run might not have with its inputs and files as they are now.
///
/// Time is counted in edits of the proposal. Something is outdated if it is older than a value that it has read, or if
/// that value is outdated. If `count` is accepted after `amount` has changed, so is the decision to skip `go`:
///
///     step count { output rows: int from `count $amount` }
///     step go when rows > 100 { confirm "Purge?" by "dba" }
struct Corrections {
  /// The values that a step or a decision reads.
  private struct Sources {
    /// When one of its inputs or files was last corrected.
    let correctedAt: Int
    let writers: Set<StepPath>
  }

  private let state: RunState
  private var tasks: [StepPath: [TaskState]] = [:]
  /// When a step last ended, in each iteration and in all that contain it.
  private var endedAt: [Instance: Int] = [:]
  private var deciders: [Int: Sources] = [:]
  /// The nodes whose outputs can't be trusted.
  private var results: Set<Int> = []
  /// The changes that depend on a correction. Any later code may look at what they have left.
  private var changes: [Int] = []
  private(set) var decisions: Set<Instance> = []
  /// The `first of` blocks in which another alternative might succeed.
  private(set) var choices: Set<Int> = []

  init(_ state: RunState) {
    self.state = state
    guard state.lastCorrection > 0 else { return }
    for task in state.tasks.values where task.outcome != nil {
      tasks[task.id.step, default: []].append(task)
      for depth in 0...task.id.batch.count where task.knownEdits > 0 {
        let place = Instance(task.id.step, batch: Array(task.id.batch.prefix(depth)))
        endedAt[place] = max(endedAt[place] ?? 0, task.knownEdits)
      }
    }
    let decided = Stretch.reached(in: state).filter { state.steps[$0]?.failure == nil }
    visit(state.index.root, Dictionary(grouping: decided, by: \.path), isInherited: false)
  }

  func hasOutdatedResult(_ node: Int) -> Bool { results.contains(node) }

  /// Whether the conditions, hosts or items of the node read something that is newer than the start of the run.
  func affectsDecision(of node: Int, at place: Instance) -> Bool {
    deciders[node].map { isOutdated($0) || changedAt($0, for: place) > 0 } ?? false
  }

  /// Whether evaluating the node's conditions now says what a new run would decide there.
  func canDecide(_ node: Int, at place: Instance) -> Bool {
    deciders[node].map { !isOutdated($0) && !isOverwritten($0, for: place) } ?? true
  }

  /// Whether the step's `unless` has read only values that can be trusted.
  func hasCurrentValues(_ step: Step, at place: Instance) -> Bool {
    let read = sources(of: step)
    return !isOutdated(read) && !isOverwritten(read, for: place)
  }

  /// Writers come before their readers, so one walk is enough. Returns whether the node might fail or succeed otherwise.
  @discardableResult
  private mutating func visit(_ id: Int, _ places: [String: [Instance]], isInherited: Bool) -> Bool
  {
    let node = state.index[id]
    let read = sources(Reading(deciding: node, in: state))
    deciders[id] = read
    let outdated = (places[node.name] ?? []).filter { place in
      isOutdated(read)
        || state.knownEdits(at: place) < changedAt(read, for: place)
          && (isOverwritten(read, for: place) || !Decision(of: node, at: place, in: state).stands)
    }
    decisions.formUnion(outdated)
    let isOpen = isInherited || !outdated.isEmpty
    if isOpen { results.insert(id) }
    var mayDiffer = !outdated.isEmpty
    if case .step(let step) = node.kind, case let old = outdatedTasks(of: step), !old.isEmpty {
      results.insert(id)
      // A change that has succeeded has had its effect. Only a test of the values could have turned it away.
      mayDiffer =
        mayDiffer || !step.changesHost || !step.requires.isEmpty || old.contains(where: \.hasFailed)
    }
    if case .step(let step) = node.kind, step.changesHost,
      results.contains(id) || changedAt(sources(of: step), for: Instance(step.path)) > 0
    {
      changes.append(id)
    }
    for child in node.children where visit(child, places, isInherited: isOpen) { mayDiffer = true }
    if case .firstOf = node.kind, mayDiffer {
      choices.insert(id)
      results.formUnion(state.index.paths(in: id).compactMap(state.index.node(named:)))
    }
    return mayDiffer
  }

  private func outdatedTasks(of step: Step) -> [TaskState] {
    guard let ended = tasks[step.path] else { return [] }
    let read = sources(of: step)
    return isOutdated(read)
      ? ended : ended.filter { $0.knownEdits < changedAt(read, for: $0.id.instance) }
  }

  private func isOutdated(_ sources: Sources) -> Bool {
    sources.writers.contains { state.index.node(of: $0).map(results.contains) ?? false }
  }

  private func changedAt(_ sources: Sources, for reader: Instance) -> Int {
    sources.writers.reduce(sources.correctedAt) {
      max($0, endedAt[Instance($1, batch: state.sharedBatch(of: reader, with: $1))] ?? 0)
    }
  }

  /// A host has one value for all batches of a `rolling`, so a later batch may have replaced the one of the reader's.
  private func isOverwritten(_ sources: Sources, for reader: Instance) -> Bool {
    sources.writers.contains { writer in
      let own = Instance(writer, batch: state.sharedBatch(of: reader, with: writer))
      guard state.itemBatch(of: own) != own.batch, let last = own.batch.last,
        state.index.step(writer)?.outputs.contains(where: \.isByHost) == true
      else { return false }
      let next = Instance(writer, batch: own.batch.dropLast() + [last + 1])
      return !Set(state.steps[own]?.hosts ?? []).isDisjoint(with: state.steps[next]?.hosts ?? [])
    }
  }

  private func sources(of step: Step) -> Sources {
    var reading = Reading(step, in: state)
    // An older plan does not say which `shell` function reads which input, so all of them count.
    let shell =
      step.codes.contains(where: \.isShell) ? state.plan.environments[step.environment].shell : ""
    let words = SecretFlow.words(of: (step.codes.map(\.text) + [shell]).joined(separator: "\n"))
    reading.inputs.formUnion(Reading(words, in: step.environment, of: state).inputs)
    if !step.codes.isEmpty, !step.changesHost || !step.outputs.isEmpty || !step.requires.isEmpty {
      let own = state.index.node(of: step.path) ?? 0
      reading.writers.formUnion(changes.prefix { $0 < own }.map { state.index[$0].name })
    }
    // Code on this machine may read any local file.
    return sources(reading, readsFiles: step.group == nil && !step.codes.isEmpty)
  }

  private func sources(_ reading: Reading, readsFiles: Bool = false) -> Sources {
    let last = state.proposalEdits.lastIndex { edit in
      switch edit {
      case .inputs(let names, _): !reading.inputs.isDisjoint(with: names)
      case .file: readsFiles
      case .runbook, .hostLeftBehind: false
      }
    }
    return Sources(correctedAt: last.map { $0 + 1 } ?? 0, writers: reading.writers)
  }
}

extension RunState {
  /// How many edits there have been up to the last one that has changed an input or a file.
  var lastCorrection: Int { proposalEdits.lastIndex { !$0.corrected.isEmpty }.map { $0 + 1 } ?? 0 }
}

extension ProposalEdit {
  /// The inputs or the file that it has changed.
  var corrected: [String] {
    switch self {
    case .inputs(let names, _): names
    case .file(let path, _): [path]
    case .runbook, .hostLeftBehind: []
    }
  }
}
