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
    var correctedAt: Int = 0
    var writers: Set<StepPath> = []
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
    let decided = state.enteredScopes.union(state.leftOutScopes).union(state.iterations.keys)
      .union(state.steps.lazy.filter { $0.value.failure == nil }.map(\.key))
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
    let read = sources(deciding: node)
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
    let table = state.plan.environments[step.environment]
    let (reads, known) = (StepReads(step, table), Set(table.meanings.keys.flatMap(NameTable.forms)))
    let names = known.filter(reads.mentions).union(reads.readByScripts(known, in: state.plan))
      .union((step.requires + step.unless + step.checks).flatMap(\.names))
    var read = Sources()
    add(names, in: step.environment, to: &read)
    for secret in state.plan.allSecrets
    where names.contains(where: { table.meanings[$0] == .secret(secret.id) }) {
      guard case .command(let code) = secret.source else { continue }
      addInputs(readBy: code, in: secret.environment, to: &read)
    }
    for code in step.codes { addInputs(readBy: code, in: step.environment, to: &read) }
    if !step.codes.isEmpty, !step.changesHost || !step.outputs.isEmpty || !step.requires.isEmpty {
      let own = state.index.node(of: step.path) ?? 0
      read.writers.formUnion(changes.prefix { $0 < own }.map { state.index[$0].name })
    }
    // Code on this machine may read any local file.
    if step.group == nil, !step.codes.isEmpty {
      let file = state.lastEdit { if case .file = $0 { true } else { false } }
      read.correctedAt = max(read.correctedAt, file)
    }
    return read
  }

  /// An older plan does not say which `shell` function reads which input, so all of them count.
  private func addInputs(readBy code: Code, in environment: Int, to read: inout Sources) {
    let table = state.plan.environments[environment]
    let words = SecretFlow.words(of: code.isShell ? table.shell + "\n" + code.text : code.text)
    var all = Sources()
    add(words, in: environment, to: &all)
    read.correctedAt = max(read.correctedAt, all.correctedAt)
  }

  private func sources(deciding node: PlanIndex.Node) -> Sources {
    var read = Sources()
    if let (when, environment) = node.when { add(Set(when.names), in: environment, to: &read) }
    if case .step(let step) = node.kind {
      add(Set(step.condition?.names ?? []), in: step.environment, to: &read)
      if let group = step.group { add(group, to: &read) }
    }
    if let loop = node.loop {
      add(Set(loop.items?.list.names ?? []), in: loop.environment, to: &read)
      if let group = loop.group { add(group, to: &read) }
    }
    return read
  }

  private func add(_ names: Set<String>, in environment: Int, to read: inout Sources) {
    if names.isEmpty { return }
    for (name, meaning) in state.plan.environments[environment].meanings
    where !names.isDisjoint(with: NameTable.forms(of: name)) {
      for piece in meaning.pieces {
        switch piece {
        case .input(let input):
          let edit = state.lastEdit {
            if case .inputs(let names, _) = $0 { names.contains(input) } else { false }
          }
          read.correctedAt = max(read.correctedAt, edit)
        case .output(let output): read.writers.formUnion(output.writers)
        case .group(let group): add(group, to: &read)
        case .literal, .secret, .item, .joined: break
        }
      }
    }
  }

  private func add(_ group: GroupID, to read: inout Sources) {
    for declaration in state.lineage(of: group) {
      read.writers.formUnion(declaration.selectors.flatMap(\.writers))
      switch declaration.selection {
      case .condition(let condition), .filtered(_, let condition, _, _):
        // A column may have the name of the group itself.
        let meanings = state.plan.environments[declaration.environment].meanings
        let values = condition.names.filter {
          meanings[$0]?.value(given: state.binding.inputs) != nil
        }
        add(Set(values), in: declaration.environment, to: &read)
      case .names, .found: break
      }
    }
  }
}

extension RunState {
  /// How many edits there have been up to the last one that has changed an input or a file.
  var lastCorrection: Int { lastEdit { !$0.corrected.isEmpty } }

  fileprivate func lastEdit(where isMeant: (ProposalEdit) -> Bool) -> Int {
    proposalEdits.lastIndex(where: isMeant).map { $0 + 1 } ?? 0
  }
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
