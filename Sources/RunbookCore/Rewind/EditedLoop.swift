/// What an edit means for a loop whose items or batches are fixed.
///
/// The iterations before the first one that differs stay as they are. If the third of these tenants is corrected, the
/// first two are not created again:
///
///     for tenant in ["acme", "globex", "in1tech"] { step create { … } }
///
/// A batch differs if it has lost a host, or if it is unfinished and larger than the edit allows. The size of a finished
/// batch has left no trace, unless a lasting change has named the batch's hosts. The batches that have not begun are cut again.
package struct EditedLoop {
  /// What the run has reached from the first iteration that differs.
  private(set) var passed: Set<Instance> = []
  /// False if the run can take the edit only after it has undone `passed`.
  package private(set) var canGoOn: Bool = true
  /// Fixes the new iterations. Nil if they stay.
  package private(set) var event: Event?

  private let place: Instance
  private let before: RunState
  private let after: RunState
  private var fixed: [Iteration] { before.iterations[place] ?? [] }

  /// - Parameter after: any state with the new plan and binding.
  package init(_ place: Instance, from before: RunState, to after: RunState) {
    (self.place, self.before, self.after) = (place, before, after)
    guard before.iterations[place] != nil else { return }
    guard let old = loop(in: before), let new = loop(in: after), old.group == new.group else {
      (passed, canGoOn) = ([place], false)
      return
    }
    if case .batches(let group, let was) = old.source, case .batches(_, let now) = new.source {
      compareHosts(of: group)
      let total: Int = fixed.reduce(0) { $0 + ($1.hosts?.count ?? 0) }
      let sizes: [Int] = after.counts(now, of: total, environment: new.environment)
      if sizes != before.counts(was, of: total, environment: old.environment) {
        cut(by: sizes, environment: new.environment)
      }
      let isCutOtherwise: Bool = event != nil || before.pool(of: group) != after.pool(of: group)
      if leavesBatchBehind(group, in: before) ? isCutOtherwise : leavesBatchBehind(group, in: after)
      {
        compareWithFreshBatches(of: group, sizes: now, environment: new.environment)
      }
    } else if old.source != new.source
      || givenValues(of: old, before) != givenValues(of: new, after)
    {
      compareItems(of: new)
    }
  }

  private func loop(in state: RunState) -> Loop? {
    state.index.node(named: place.path).flatMap { state.index[$0].loop }
  }

  private func meanings(of loop: Loop, _ state: RunState) -> [NameTable.Meaning?] {
    (loop.items?.list.names ?? []).map { state.plan.environments[loop.environment].meanings[$0] }
  }

  private func givenValues(of loop: Loop, _ state: RunState) -> [Value?] {
    meanings(of: loop, state).map { $0?.value(given: state.binding.inputs) }
  }

  private mutating func compareItems(of loop: Loop) {
    guard meanings(of: loop, after).allSatisfy({ $0?.isKnownBeforeRun == true }),
      let items = after.list(of: loop, at: place), let node = after.index.node(named: place.path)
    else {
      (passed, canGoOn) = ([place], false)
      return
    }
    if items == fixed.compactMap(\.item) { return }
    differs(from: zip(fixed, items).prefix { $0.item == $1 }.count)
    canGoOn = passed.isEmpty
    event = .itemsFixed(place, items: items, body: after.index.paths(in: node))
  }

  /// An adoption gives an added host a batch at the end, and passes over a removed one.
  private mutating func compareHosts(of group: GroupID) {
    // Inside a `rolling` over the same group, the outer loop has the hosts.
    if before.batchMembers(of: group, at: place) != nil { return }
    guard before.selectors(of: group).isEmpty, after.selectors(of: group).isEmpty else {
      if StepFacets(before).text(of: group) != StepFacets(after).text(of: group) {
        passed = [place]
      }
      return
    }
    let (old, new) = (Set(before.pool(of: group)), Set(after.pool(of: group)))
    let removed: Set<String> = old.subtracting(new).subtracting(before.abandonedHosts.keys)
    if let first = fixed.firstIndex(where: { !removed.isDisjoint(with: $0.hosts ?? []) }) {
      differs(from: first)
    } else if !new.isSubset(of: old) {
      differs(from: fixed.count)
    }
  }

  private mutating func cut(by sizes: [Int], environment: Int) {
    let begun: Int = begun
    var finished = FinishedIterations(before)
    let tooLarge: Int? = fixed.indices.prefix(begun).first { position in
      fixed[position].hosts?.count ?? 0 > max(1, sizes.prefix(position + 1).last ?? 1)
        && !finished.contain(place.iteration(at: position))
    }
    if let tooLarge { differs(from: tooLarge) }
    let all: [[String]] = (after.iterations[place] ?? fixed).compactMap(\.hosts)
    let rest: [[String]] = after.batches(
      of: Array(all.dropFirst(begun).joined()),
      sizes: sizes.dropFirst(max(0, min(begun, sizes.count - 1))).map { .hosts(.literal($0)) },
      environment: environment)
    event = .batchesFixed(place, batches: all.prefix(begun) + rest)
  }

  /// Whether a change that outlasts its batch reads the group, as in ``run `create-pool $web` ``.
  private func leavesBatchBehind(_ group: GroupID, in state: RunState) -> Bool {
    let steps: [Step] =
      state.index.node(named: place.path).map(state.index.paths)?.compactMap(state.index.step)
      ?? []
    return steps.contains { step in
      guard step.changesHost && step.isUndoneAtEnd != true || !step.outputs.isEmpty else {
        return false
      }
      let table: NameTable = state.plan.environments[step.environment]
      let reads = StepReads(step, table)
      return table.meanings.contains { name, meaning in
        meaning == .group(group)
          && NameTable.forms(of: name).contains { reads.reads($0, evenWithFallback: true) }
      }
    }
  }

  private mutating func compareWithFreshBatches(
    of group: GroupID, sizes: [BatchSize], environment: Int
  ) {
    let old: [[String]] = fixed.compactMap(\.hosts)
    let isWhole: Bool =
      before.batchMembers(of: group, at: place) == nil && after.selectors(of: group).isEmpty
    let fresh: [[String]] = after.batches(
      of: isWhole ? after.pool(of: group) : Array(old.joined()), sizes: sizes,
      environment: environment)
    if fresh == old { return }
    let common: Int = zip(old, fresh).prefix(while: ==).count
    guard begun <= common else {
      // Kept batches would have the old size for good, also if they were undone and ran again.
      (passed, canGoOn) = ([place], event == nil)
      return
    }
    event = .batchesFixed(place, batches: fresh)
  }

  /// The number of the last iteration in which the run has reached anything.
  private var begun: Int { inside.map { $0.batch[place.batch.count] }.max() ?? 0 }

  /// What the run has reached in the loop's iterations. A rewind may have kept a task there without its step.
  private var inside: Set<Instance> {
    Stretch.reached(in: before).union(before.tasks.keys.map(\.instance)).filter {
      $0.batch.count > place.batch.count && before.index.encloses(place, $0)
    }
  }

  private mutating func differs(from position: Int) {
    let later = Stretch(from: [place.iteration(at: position)], in: before.index)
    passed.formUnion(Stretch.reached(in: before).union(inside).filter(later.contains))
  }
}
