import RunbookCore
import RunbookEngine
import RunbookReport

/// Facts about a runbook's earlier runs, read when a run starts or resumes. Best effort: a run never fails
/// because they can't be read.
@MainActor package struct EarlierRuns {
  /// The latest one.
  package var last: RunSummary?
  /// What the latest one has left, or else one that holds a schedule.
  package var halfDone: (run: RunSummary, left: HalfDone)?
  /// Milliseconds that each step took in the latest successful run, or else in the latest run.
  package var lengths: [StepPath: Int] = [:]

  /// A run with more events is too costly to read just for its step durations.
  private static let mostEvents: Int = 100_000

  /// - Parameter run: the current run, which is left out.
  package static func of(
    _ identity: RunIdentity, in store: any RunStore, but run: String? = nil
  ) async -> EarlierRuns {
    var result = EarlierRuns()
    func newest(where isWanted: @escaping @Sendable (RunKind) -> Bool) async -> RunSummary? {
      let query = RunQuery(limit: 2) {
        $0.identity == identity && $0.hasStarted && Caller.sees($0) && isWanted($0)
      }
      return try? await store.runs(query).first { $0.id != run }
    }
    let latest = await newest { _ in true }
    result.last = latest
    if let last = latest, !last.isOver, let state = try? await store.state(of: last.id) {
      if last.state == .ended(.failed),
        state.isDeadEnd || state.isFinishedDiagnosis || isRefusal(state)
      {
        result.last = nil
      }
      if last.owner == nil { result.halfDone = HalfDone(state).map { (last, $0) } }
    }
    if result.halfDone == nil,
      let held = try? await HalfDoneRun.holding(identity, in: store).first(where: {
        $0.run.id != run && Caller.sees($0.run.kind)
      })
    {
      result.halfDone = (held.run, held.left)
    }
    let model =
      latest?.state == .ended(.succeeded)
      ? latest : await newest { $0.outcome == .succeeded } ?? latest
    guard let model, model.eventCount <= mostEvents else { return result }
    var lengths = StepLengths()
    _ = try? await store.forEachFact(of: model.id) { lengths.take($0.fact) }
    result.lengths = lengths.longest
    return result
  }

  /// What whoever starts another run by hand must know.
  package var warning: String? {
    halfDone.map { "Run \($0.run.id) \($0.left.text)." }
  }

  /// It has changed nothing, and has itself asked for a new run.
  private static func isRefusal(_ state: RunState) -> Bool {
    if state.hasTouchedHosts { return false }
    let next = RunSituation(asJournaled: state).next.main
    return next == .startAgain(on: nil) || next == .startAgain(on: [])
  }
}
