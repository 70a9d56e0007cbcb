import RunbookCore

/// Whether what runs on the hosts comes back by itself.
extension Round {
  /// What a boot has not brought back.
  struct Boot: Sendable {
    let isAfterRollback: Bool
    var changes: [HostChange] = []
    var checks: [CheckAnswers.Question: Bool] = [:]
    /// The last step whose action or rollback has changed each item.
    var steps: [HostItem: StepPath] = [:]

    var names: Set<String> { Set(changes.map(\.item.name) + checks.keys.map(\.name)) }

    mutating func remove(_ names: Set<String>) {
      changes.removeAll { names.contains($0.item.name) }
      checks = checks.filter { !names.contains($0.key.name) }
    }
  }

  /// Nil if the hosts can't boot.
  func boot(isAfterRollback: Bool) async throws(TrialError) -> Boot? {
    guard let restart = run.hosts.boot else { return nil }
    let answers: CheckAnswers = await run.askChecks(as: self.answers.first)
    _ = try await run.hosts.look()
    let before: [HostItem: ItemState] = await running()
    try await restart(run.hosts.binding.hosts.map { .host($0.name) })
    var boot: Boot = Boot(isAfterRollback: isAfterRollback)
    // systemd counts a service as started before it listens.
    let deadline: ContinuousClock.Instant = .now + .seconds(15)
    while true {
      _ = try await run.hosts.look()
      let now: [HostItem: ItemState] = await running()
      boot.changes = Set(before.keys).union(now.keys).sorted().map {
        HostChange(item: $0, before: before[$0], after: now[$0])
      }.filter { $0.before != $0.after && excuses.reason(for: $0.item.name) == nil }
      boot.checks = await run.askChecks(as: answers).changes(since: answers).filter {
        excuses.reason(for: $0.key.name) == nil
      }
      if boot.names.isEmpty || .now > deadline { break }
      try? await Task.sleep(for: .milliseconds(500))
    }
    for period in outcome.timeline.periods {
      for change in period.changes where boot.changes.contains(where: { $0.item == change.item }) {
        boot.steps[change.item] =
          period.work(on: change.item.host).map(\.task.step).min() ?? boot.steps[change.item]
      }
    }
    return boot
  }

  /// What a boot changes without any run.
  func bootAlone() async throws(TrialError) -> Set<String> {
    _ = await run.askChecks(isPatient: true)
    return try await boot(isAfterRollback: false)?.names ?? []
  }

  private func running() async -> [HostItem: ItemState] {
    var all: [HostItem: ItemState] = [:]
    for survey in run.hosts.surveys where survey.host != .local {
      for (name, state) in await survey.running {
        all[HostItem(host: survey.host, name: name)] = state
      }
    }
    return all
  }
}
