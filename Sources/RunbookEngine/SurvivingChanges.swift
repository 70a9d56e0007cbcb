import RunbookCore

/// Asks a replaced container which of a run's changes it still has.
///
/// Files must be on a volume, with their backups, unless they needed no change and still need none. What a command has
/// changed, only its `lasting` checks can tell.
struct SurvivingChanges: Sendable {
  private let host: Target
  private let state: RunState

  /// Nil unless the host is a container that should have the run's directory. Without a place, one of the same name
  /// could be in another daemon or cluster.
  init?(on host: Target, in state: RunState) {
    guard let name = host.name, state.host(named: name)?.containerPlace != nil,
      state.hosts[host]?.isCleanedUp == false
    else { return nil }
    (self.host, self.state) = (host, state)
  }

  /// Empty if the container is still the same.
  func tasks(given facts: HostFacts, _ transport: any Transport, _ clock: any RunClock)
    async throws(TransportError) -> Set<TaskID>
  {
    if facts.directoryID == state.hosts[host]?.directoryID { return [] }
    let changed = state.tasks.values.filter {
      state.site(of: $0.id) == host && state.hasChangedHost($0) && $0.outcome != nil
        && !$0.isUndoneWell
    }
    if changed.isEmpty { return [] }
    let inquiry = try await HostInquiry.open(
      transport, to: state.destination(of: host), name: "visit-" + RunID.newTag(), clock: clock)
    var surviving: Set<TaskID> = []
    do throws(TransportError) {
      for (number, task) in changed.enumerated() {
        if try await survives(task.id, key: "s\(number)", inquiry) { surviving.insert(task.id) }
      }
    } catch {
      await inquiry.close()
      throw error
    }
    await inquiry.close()
    return surviving
  }

  private func survives(_ id: TaskID, key: String, _ inquiry: HostInquiry)
    async throws(TransportError) -> Bool
  {
    if state.tasks[id].map(state.isUnchanged) == true {
      if state.index.step(id.step)?.isApply == true { return true }
      if let comparison = comparison(of: id, key: key + ".same"),
        try await inquiry.ask(comparison).end.verdict == .complete
      {
        return true
      }
    }
    let proofs = proofs(of: id, key: key)
    for proof in proofs {
      guard let proof, try await inquiry.ask(proof).end.verdict == .complete else { return false }
    }
    return !proofs.isEmpty
  }

  /// Succeeds if the action would find its file as it should be.
  private func comparison(of id: TaskID, key: String) -> Exchange? {
    let builder = ExchangeBuilder(state, SecretVault([], reader: nil))
    guard let step = state.index.step(id.step), step.hasFile, !step.hasDirectory,
      var exchange = builder.questions(for: id, key: key, localText: nil),
      case .probe(let probe)? = exchange.items.last, probe.script.missing == nil
    else { return nil }
    exchange.items = [
      .probe(Exchange.Probe(stage: .require, index: 0, script: probe.script, limit: probe.limit))
    ]
    return exchange
  }

  /// Nil stands for one that can't be given.
  private func proofs(of id: TaskID, key: String) -> [Exchange?] {
    guard let step = state.index.step(id.step) else { return [] }
    let builder = ExchangeBuilder(state, SecretVault([], reader: nil))
    var proofs: [Exchange?] = []
    if step.changesFiles {
      proofs = UndoPlan(of: id, in: state).passes.enumerated().map { number, pass in
        RollbackBuilder(of: id, pass, builder)
          .exchange("\(key).\(number)", limit: Limits.checkMilliseconds) { $0.survives }
      }
      if step.apply == nil { return proofs }
    }
    let checks = builder.probes(.check, step.checks, id, step) { $0.isLasting }
    let exchange = builder.exchange(key, checks, id, step, attempt: 1)
    let isPossible = !checks.isEmpty && exchange.scripts.allSatisfy { $0.missing == nil }
    return proofs + [isPossible ? exchange : nil]
  }
}
