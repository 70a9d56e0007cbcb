import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `--without` for a run that another process drives. That process keeps the run, with its terminal and its
/// secrets. This one waits for the result, so that its exit status means what it always does.
@MainActor struct RunningRun {
  let store: any RunStore
  let summary: RunSummary
  let manner: WatchedRun.Manner
  var wantsRollback: Bool = false

  /// Nil if the owner has left meanwhile.
  func proceed(without hosts: [String]) async throws -> ExitStatus? {
    guard let owner = summary.owner else { return nil }
    let state = try await store.state(of: summary.id)
    guard !owner.isStopped, !summary.isBeingTakenOver(state) else {
      throw summary.isOwned(by: owner)
    }
    let request = OwnerRequest(store: store, run: summary.id, epoch: state.owner.epoch)
    let answer: OwnerRequest.Answer =
      state.mayContinue(without: hosts)
      ? try await request.make(.continueWithout(hosts), by: Person.current.description) : .refused
    switch answer {
    case .ownerLeft: return nil
    case .refused:
      let awaited = try await store.state(of: summary.id).hostsToContinueWithout
      let others = hosts.filter { !awaited.contains($0) }
      say("Nothing was changed: run \(summary.id) is not waiting for \(Words.list(others)).")
      throw summary.isOwned(by: owner)
    case .none:
      say(
        "Process \(owner.process) has not responded yet, and may still leave \(Words.list(hosts)) behind."
      )
      return .stopped
    case .taken:
      say("Run \(summary.id) continues without \(Words.list(hosts)), in process \(owner.process).")
      say("Waiting for its result; Ctrl-C ends only the wait.")
      return try await result()
    }
  }

  /// Waits until no process drives the run, and prints its closing lines.
  func result() async throws -> ExitStatus {
    let clock = SystemClock()
    var run = summary
    while run.owner != nil {
      await clock.sleep(until: clock.now() + 250)
      run = try await store.summary(of: run.id)
    }
    let state = try await store.state(of: run.id)
    let text = ClosingText(
      state, status: run.state, clock: .local, commands: manner.knowing(state.description).commands,
      now: clock.now(), evidence: await store.evidence(of: state))
    manner.output.write(text.lines.rendered(manner.style))
    switch run.state {
    case .ended(.rolledBack) where wantsRollback: return .done
    case .ended(.rolledBack):
      let facts = try await store.facts(of: run.id, after: 0, limit: run.eventCount).map(\.fact)
      return RunSession.isRollbackRequested(facts) ? .done : .failed
    case .ended(let outcome): return ExitStatus(.ended(outcome))
    case .stopped(let reason): return ExitStatus(.stopped(reason))
    case .running, .interrupted: return .stopped
    }
  }

  private func say(_ text: String) { manner.output.write([Line(text)].rendered(manner.style)) }
}
