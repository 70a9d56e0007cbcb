import RunbookCore
import RunbookEngine

/// Finds the failed runs that retention may close: those that have left nothing to decide, and that a later run has overcome.
/// A schedule's run that has changed nothing needs no later one.
///
/// A class because it remembers which runs await a decision.
@MainActor final class OldFailures {
  private let store: any RunStore
  /// By id: how many events the run had when it was judged.
  private var undecided: [String: Int] = [:]

  /// How many of the newest successes of a runbook are compared with a failure.
  private static let mostSuccesses: Int = 200

  init(in store: any RunStore) { self.store = store }

  func settled(idleSince time: Timestamp) async throws(JournalError) -> [RunSummary] {
    var runs = try await RunCursor(RunQuery(idleSince: time) { !$0.isOver }, in: store)
    var successes: [RunIdentity: [RunSummary]] = [:]
    var found: [RunSummary] = []
    while let run = try await runs.next() {
      guard run.owner == nil, Self.hasGoneWrong(run), undecided[run.id] != run.eventCount else {
        continue
      }
      if successes[run.identity] == nil {
        successes[run.identity] = try await store.runs(
          RunQuery(limit: Self.mostSuccesses) { [identity = run.identity] in
            $0.identity == identity && $0.outcome == .succeeded
          })
      }
      let later: [RunSummary] = (successes[run.identity] ?? []).filter {
        $0.lastEvent >= run.lastEvent
      }
      if await isSettled(run, before: later) { found.append(run) }
    }
    return found
  }

  private static func hasGoneWrong(_ run: RunSummary) -> Bool {
    switch run.state {
    case .ended(.failed), .ended(.cancelled), .stopped(.hostUnreachable): true
    default: false
    }
  }

  private func isSettled(_ run: RunSummary, before successes: [RunSummary]) async -> Bool {
    let isRoutine: Bool = run.kind.isScheduled && run.state == .ended(.failed)
    guard isRoutine || !successes.isEmpty, let state = try? await store.state(of: run.id) else {
      return false
    }
    if isRoutine, !state.hasTouchedHosts { return true }
    guard state.hasLeftNothingToDecide, state.copiedTo == nil else {
      undecided[run.id] = run.eventCount
      return false
    }
    for success in successes {
      if let binding = try? await store.bindings(of: success.id).last,
        binding.repeats(state.binding, without: success.without)
      {
        return true
      }
    }
    return false
  }
}

extension Binding {
  /// Whether a run with this binding has done all the work of one with the other.
  ///
  /// - Parameter lost: the hosts that it has gone on without.
  fileprivate func repeats(_ failed: Binding, without lost: [String]) -> Bool {
    let done: Set<String> = Set(hosts.map(\.name)).subtracting(lost)
    let listed: Set<String> = Set((hosts + (outside ?? [])).map(\.name))
    // A host that has left the inventory needs no more work. With no host in common, it is another inventory.
    let needed: [String] = failed.hosts.map(\.name).filter(listed.contains)
    return command == failed.command && (selection == nil || selection == failed.selection)
      && failed.inputs.allSatisfy { (inputs[$0.key] ?? $0.value) == $0.value }
      && needed.isEmpty == failed.hosts.isEmpty && done.isSuperset(of: needed)
  }
}
