import RunbookCore

/// Predicts a run by running the real scheduler over hosts that are only probed.
///
/// The forecast describes the run in which every action succeeds, as does everything that cannot be
/// known yet. Parallel branches finish in any order, so there is one `DryRun` with each branch as
/// the slowest, and only what they agree on is certain.
package struct Forecaster: Sendable {
  private let start: RunState
  private let hosts: ForecastHosts
  private let prober: TaskProber

  /// - Parameters:
  ///   - name: for the state directories on the hosts; must not be a run's id.
  ///   - directory: the directory of the runbook's file.
  ///   - startsThere: local steps start in `directory`, as they would in the run.
  package init(
    _ plan: Plan, _ binding: Binding, name: String, directory: String, startsThere: Bool,
    transport: any Transport, clock: any RunClock, secrets: (any SecretReader)?,
    files: (any LocalFiles)? = nil, operator person: String = "", environment: String? = nil
  ) {
    // Taking a lock would change its hosts.
    var plan = plan
    plan.locks = []
    var state = RunState(plan: plan, binding: binding)
    var description = RunDescription(
      id: name, runbook: plan.name, title: plan.title, operator: person, machine: "",
      directory: directory, startsInDirectory: startsThere)
    description.environment = environment
    state.apply(Fact(time: clock.now(), event: .runStarted(description)))
    // The run warns about the guards that its limit skips; what it would do without them is the question here.
    state.suppose(.overridden(.skippedGuard, by: ""))
    start = state
    hosts = ForecastHosts(transport: transport, clock: clock, name: name, state: state)
    prober = TaskProber(
      hosts: hosts, vault: SecretVault(plan.secrets, reader: secrets), files: files)
  }

  /// - Throws: the first secret that a guard needs and that can't be read.
  package func forecast() async throws(SecretProblem) -> Forecast {
    let groups = Set(start.index.steps.filter { !$0.runsOnEngine }.compactMap(\.group))
    let choices = start.index.steps.filter { $0.isOnAnyHost == true }.compactMap(\.group).flatMap(
      start.pool)
    let members = groups.flatMap { start.members(of: $0, at: nil) }
    await hosts.connect(Set((choices + members + (start.binding.delegates ?? [])).map(Target.host)))
    var state = start
    for host in [.local] + start.binding.hosts.map({ Target.host($0.name) }) {
      let space = await hosts.freeBytes(on: host) ?? .max
      state.suppose(.hostGreeted(host: host, bootID: "", directoryID: "", freeBytes: space))
    }
    let away: [Target: TransportError] = await hosts.unreachable
    state.avoid(away.keys)
    for host in state.dispensableHosts(hasAnswered: { away[.host($0)] == nil }).sorted()
    where away[.host(host)]?.isTransient == true {
      state.suppose(.leavingBehind(dispensable: host))
    }
    var consensus = ForecastConsensus(start)
    do {
      for rotation in 0..<widestParallel {
        var run = DryRun(state, prober: prober, rotation: rotation)
        try await run.finish()
        let rows = ForecastListing(of: run, unreachable: await hosts.unreachable).rows
        consensus.add(rows)
        // Without a change or a failure, no branch can affect another.
        if run.assumptions.firstChange == nil, !rows.contains(where: \.verdict.isFailure) { break }
      }
    } catch {
      await hosts.close()
      throw error
    }
    await hosts.close()
    var forecast = Forecast()
    forecast.items = consensus.rows
    let chosen: Set<Target> = Set(forecast.items.map(\.task.target.subject))
    forecast.unreachable = await hosts.unreachable.filter { host, _ in
      chosen.contains(host)
        || host.name.map({ Participation(ofCandidate: $0, in: start) }) != .notChosen
    }
    return forecast
  }

  private var widestParallel: Int {
    start.index.nodes.reduce(1) { width, node in
      if case .parallel = node.kind { max(width, node.children.count) } else { width }
    }
  }
}
