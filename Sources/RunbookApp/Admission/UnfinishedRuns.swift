import RunbookCore
import RunbookEngine
import RunbookSystem

/// Finds the runs of one runbook that have `Leftovers`.
///
/// Only a run's events tell, and a long history has thousands of failed runs. So once many have been found harmless, a
/// note in the state says up to when, and lists the exceptions. Later searches read only those and the runs that have
/// been active since. The note is only a cache.
@MainActor struct UnfinishedRuns {
  let runbook: String
  let store: any RunStore

  /// How many harmless runs are worth a new note.
  private static let fewestToNote: Int = 20
  /// The milliseconds by which an event's time may precede its commit, as another machine's clock sees it.
  private static let margin: Int = 60_000
  /// How many of the newest successes may show that a leftover is gone.
  private static let mostSuccesses: Int = 20
  /// How many of the newest finished runs are looked at if there is no note yet.
  private static let mostFinished: Int = 200

  /// - Parameter own: the id of the run that asks, which is left out.
  func leftovers(besides own: String) async throws(JournalError) -> [Leftovers] {
    let name = "leftovers of " + runbook
    let note: String? = try await store.setting(name)
    let horizon: Timestamp = SystemClock.wall + -Self.margin
    var (found, kept, harmless): ([Leftovers], [String], Int) = ([], [], 0)
    for run in try await candidates(after: note) {
      // A finished run can only have an action running on a host that it has left behind.
      if run.isOver, run.state != .ended(.closed), run.without.isEmpty {
        if run.lastEvent < horizon { harmless += 1 }
        continue
      }
      let left: Leftovers? = run.id == own ? nil : try await leftovers(of: run)
      if let left, !left.isEmpty { found.append(left) }
      // A run whose events can't be read now, or that has an owner, may yet turn out to have leftovers.
      if left?.isEmpty != true || run.owner != nil {
        kept.append(run.id)
      } else if run.lastEvent < horizon {
        harmless += 1
      }
    }
    if harmless >= Self.fewestToNote {
      let new: String = ([String(horizon.milliseconds)] + kept).joined(separator: " ")
      _ = try? await store.replaceSetting(name, old: note, new: new)
    }
    return found
  }

  private func candidates(after note: String?) async throws(JournalError) -> [RunSummary] {
    let words: [String] = (note ?? "").split(separator: " ").map(String.init)
    let noted: Timestamp? = words.first.flatMap { Int($0) }.map { Timestamp(milliseconds: $0) }
    // A note from the future was written under a wrong clock.
    let since: Timestamp? = noted.flatMap { $0 <= SystemClock.wall ? $0 : nil }
    var runs: [RunSummary] = try await store.runs(
      RunQuery(activeSince: since) { [runbook] in
        $0.identity.name == runbook && $0.hasStarted && (!$0.isOver || $0.outcome == .closed)
      })
    for id in words.dropFirst() {
      if let run = try await store.summary(ifAny: id) { runs.append(run) }
    }
    runs += try await store.runs(
      RunQuery(limit: Self.mostFinished, activeSince: since) { [runbook] in
        $0.identity.name == runbook && $0.hasStarted && $0.isOver
      })
    var seen: Set<String> = []
    // A queue may be long, and a run that has never left it has done nothing.
    return runs.filter {
      ($0.state != .stopped(.queued) || $0.lastEvent > $0.started) && $0.dueAt == nil
        && seen.insert($0.id).inserted
    }
  }

  private func leftovers(of run: RunSummary) async throws(JournalError) -> Leftovers? {
    guard let state = try await readable(run) else { return nil }
    var left = Leftovers(of: state, isDriven: run.owner != nil && !run.isBeingTakenOver(state))
    if left.isEmpty { return left }
    let successes = RunQuery(limit: Self.mostSuccesses, activeSince: run.lastEvent) { [runbook] in
      $0.identity.name == runbook && $0.outcome == .succeeded
    }
    for success in try await store.runs(successes) where !left.isEmpty {
      if let later = try await readable(success) { left.discount(after: later) }
    }
    return left
  }

  /// Nil for a run that this program can neither read nor close. It must not block its runbook for good.
  private func readable(_ run: RunSummary) async throws(JournalError) -> RunState? {
    do throws(JournalError) {
      return try await store.state(of: run.id)
    } catch {
      switch error {
      case .damaged, .newerVersion, .noSuchRun: return nil
      default: throw error
      }
    }
  }
}
