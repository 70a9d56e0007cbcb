/// The outage of each scope. A new failure changes only the scopes around it, so its cost does not grow with the run.
struct OutageBook: Sendable {
  fileprivate struct Failures: Sendable {
    var hosts: Set<String> = []
    /// The hosts of each step that has failed on some of them.
    var ofSteps: Set<[Target]> = []
  }

  fileprivate var outages: [Instance: Outage] = [:]
  /// Keyed by scope, then by the `rolling` with `up to` inside that scope, if any.
  fileprivate var failures: [Instance: [Instance?: Failures]] = [:]
  /// The failed tasks and steps that are not entered yet.
  fileprivate var pending: [TaskID] = []
  /// Every prefix of the batch of a failure.
  private var batches: Set<[Int]> = []
  /// The hosts that each block has stranded.
  var stranded: [Instance: Outage] = [:]
  /// Each scope's outage as its statements see it, with the hosts stranded before them.
  var atStatements: [Instance: [Int: Outage]] = [:]

  /// Whether the book is up to date and has an outage.
  var knowsOfAny: Bool { pending.isEmpty && !outages.isEmpty }

  func hasFailure(in batch: [Int]) -> Bool { batches.contains(batch) }

  /// Forgets who is stranded in the blocks around a place where something has happened.
  mutating func noteProgress(at place: Instance, in index: PlanIndex) {
    if atStatements.isEmpty, stranded.isEmpty { return }
    for node in sequence(first: index.node(named: place.path) ?? 0, next: { index[$0].parent }) {
      for depth in 0...place.batch.count {
        let block = Instance(index[node].name, batch: Array(place.batch.prefix(depth)))
        stranded[block] = nil
        atStatements[block] = nil
      }
    }
  }

  mutating func note(_ failure: TaskID) {
    pending.append(failure)
    for depth in 0...failure.batch.count { batches.insert(Array(failure.batch.prefix(depth))) }
  }
}

extension RunState {
  mutating func outages() -> [Instance: Outage] {
    if cache.outages?.pending.isEmpty != true {
      var book: OutageBook = cache.outages.take() ?? bookOfAllFailures
      enterPendingFailures(in: &book)
      cache.outages = book
    }
    return cache.outages?.outages ?? [:]
  }

  private var bookOfAllFailures: OutageBook {
    var book: OutageBook = OutageBook()
    for (id, task) in tasks where task.hasFailed || task.isUndoneBadly { book.note(id) }
    for (place, step) in steps where step.failure != nil {
      book.note(TaskID(place.path, batch: place.batch))
    }
    return book
  }

  private func enterPendingFailures(in book: inout OutageBook) {
    var changed: Set<Instance> = []
    // Ignore the failure of a step that itself says `on failure continue`, but never a failed rollback.
    for id in book.pending
    where index.step(id.step)?.onFailure != .continue || tasks[id]?.isUndoneBadly == true {
      guard let node = index.node(named: id.step) else { continue }
      for (scope, rolling) in scopesGoingOn(after: node, batch: id.batch) {
        changed.insert(scope)
        func enter(_ failures: inout OutageBook.Failures) {
          if let host = id.host { failures.hosts.insert(host) }
          if let hosts = steps[id.instance]?.hosts { failures.ofSteps.insert(hosts) }
        }
        enter(&book.failures[scope, default: [:]][rolling, default: .init()])
      }
    }
    book.pending = []
    // Innermost scopes first: hosts that dropped out of a `rolling` also count in the scopes around it.
    func place(_ scope: Instance) -> Int { index.node(named: scope.path) ?? 0 }
    for scope in changed.sorted(by: { place($0) > place($1) }) {
      book.outages[scope] = outage(from: book.failures[scope] ?? [:], book.outages)
    }
  }

  private func outage(from failures: [Instance?: OutageBook.Failures], _ known: [Instance: Outage])
    -> Outage
  {
    var outage: Outage = Outage()
    for (rolling, failures) in failures {
      if let rolling, case let hosts = excludedHosts(of: rolling, known),
        hosts.count <= mayFail(in: rolling) ?? 0
      {
        outage.hosts.formUnion(hosts)
      } else {
        outage.hosts.formUnion(failures.hosts)
        outage.failedSteps.formUnion(failures.ofSteps)
      }
    }
    outage.isWhole = outage.exhaustsAStep
    return outage
  }
}
