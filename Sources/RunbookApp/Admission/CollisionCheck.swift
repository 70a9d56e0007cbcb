import RunbookCore
import RunbookEngine
import RunbookSystem

/// Applies the `CollisionRule` to the runs of a state. Every process asks here just before it drives a run, and again
/// after each answer.
@MainActor struct CollisionCheck {
  let store: any RunStore
  let access: HostAccess

  /// Nil if the run may work. It must then commit at once, because the next run of its runbook waits for that.
  func collision(of state: RunState) async throws(JournalError) -> Collision? {
    guard let rule = CollisionRule(for: state) else { return nil }
    while true {
      let turn = try await StartTurn(of: state, in: store)
      var others: [Leftovers] = []
      for runbook in try await runbooks(meeting: state) {
        others += try await UnfinishedRuns(runbook: runbook, store: store)
          .leftovers(besides: state.runID)
      }
      for other in others {
        let answers = await ask(rule.sitesToAsk(about: other), about: other.run)
        if let found = rule.collision(with: other, isRunning: answers) { return found }
      }
      if state.laterRunsConsent.mayOverlap { return nil }
      if try await turn.take() { return nil }
    }
  }

  /// The reason for which a run stops after an answer.
  func blackout(of state: RunState) async -> Blackout? {
    do throws(JournalError) {
      return try await collision(of: state).map { Blackout(collision: $0.safeguard) }
    } catch {
      return Blackout(safeguards: Safeguard.collisions, reason: "other runs can't be read")
    }
  }

  /// Any runbook may share a lock with this one.
  private func runbooks(meeting state: RunState) async throws(JournalError) -> [String] {
    let own: String = state.identity.name
    if state.plan.locks.isEmpty { return [own] }
    let unfinished: [RunKind] = try await store.census().keys.filter { !$0.isOver }
    return [own] + Set(unfinished.map(\.identity.name)).subtracting([own]).sorted()
  }

  /// Whether the run still has a process on each site. A site that can't be asked is left out.
  private func ask(_ sites: Set<Target>, about run: RunState) async -> [Target: Bool] {
    guard !sites.isEmpty, let description = run.description else { return [:] }
    let (transport, directory) = (SessionTransport(access), description.nameOnHosts)
    // A local action is on the machine of the engine that has started it.
    let isHere: Bool = (run.hosts[.local]?.machine ?? description.machine) == Person.current.machine
    let answers: [Target: Bool] = await withTaskGroup(of: (Target, Bool?).self) { group in
      for site in sites where site != .local || isHere {
        guard let place = try? run.destination(of: site) else { continue }
        let boot: String? = run.hosts[site]?.bootID
        group.addTask { (site, await Self.isRunning(directory, since: boot, on: place, transport)) }
      }
      var answers: [Target: Bool] = [:]
      for await (site, answer) in group { answers[site] = answer }
      return answers
    }
    await transport.shutDown()
    return answers
  }

  private nonisolated static func isRunning(
    _ directory: String, since boot: String?, on place: Destination, _ transport: SessionTransport
  ) async -> Bool? {
    guard
      let host = try? await HostInquiry.open(
        transport, to: place, name: "look-" + RunID.newTag(), clock: SystemClock())
    else { return nil }
    var answer: Bool? = try? await RemoteState.running(among: [directory], host).contains(directory)
    // A run of another account keeps its claims in that account's home, where this one sees nothing.
    if answer == false, host.bootID == boot,
      (try? await RemoteState.hasDirectory(of: directory, host)) != true
    {
      answer = nil
    }
    await host.close()
    return answer
  }
}

extension RunSession {
  /// Lets the run work unless another one is in its way. Call it last before `drive`. A refusal releases the run.
  @MainActor package func avoidCollisions(reaching hosts: HostAccess) async throws(CommandError) {
    let refusal: CommandError
    do throws(JournalError) {
      let check = CollisionCheck(store: store, access: hosts)
      guard let found = try await check.collision(of: opening.state) else { return }
      refusal = .collision(found)
    } catch {
      refusal = .journal(error)
    }
    await journal.release()
    throw refusal
  }
}
