import RunbookCore
import RunbookEngine

/// What keeps a run from going on after a stop or an answer, unless it is overridden by name. The command line, the page,
/// the API, a standby and a waiting owner all ask here.
package enum Obstacle: Sendable {
  case closed(Blackout)
  case laterRuns([LaterRun])

  /// One that is asked for, and that the state does not show yet.
  enum Correction: Sendable { case adoption, rewind }

  /// - Parameters:
  ///   - before: the run as its last owner left it, if `state` is that of a new one.
  ///   - warn: told of each environment that may be unprotected.
  @MainActor static func toContinue(
    _ state: RunState, after before: RunState? = nil, with correction: Correction? = nil,
    overriding overrides: Set<Safeguard> = [], in store: any RunStore,
    warn: (String) -> Void = { _ in }
  ) async throws(JournalError) -> Obstacle? {
    if let blackout = await Admission.blackout(
      of: state, overriding: overrides, in: store, warn: warn)
    {
      return .closed(blackout)
    }
    if overrides.contains(.laterRuns) { return nil }
    let later = try await overtakers(of: state, after: before ?? state, with: correction, in: store)
    return later.isEmpty ? nil : .laterRuns(later)
  }

  /// What a page says before anybody asks to continue.
  @MainActor package static func closure(of state: RunState, in store: any RunStore) async
    -> Blackout?
  {
    await Admission.blackout(of: state, overriding: [], in: store) { _ in }
  }

  /// Why a run stops after a yes. The answer is recorded even if other runs can't be read.
  @MainActor static func afterAnswer(in state: RunState, _ store: any RunStore) async -> Blackout? {
    do {
      return try await toContinue(state, in: store)?.blackout
    } catch {
      return Blackout(safeguards: [.laterRuns], reason: "some later runs can't be read")
    }
  }

  /// A rewind is a rollback first, and then a resume.
  @MainActor static func overtakers(
    of state: RunState, after before: RunState, with correction: Correction? = nil,
    in store: any RunStore
  ) async throws(JournalError) -> [LaterRun] {
    if state.isBeingCancelled || expectsOtherRuns(before) { return [] }
    if state.isBeingUndone { return try await LaterRun.all(after: state, in: store) }
    let ahead = try await LaterRun.all(
      overtaking: state.corrected, anew: correction != nil, in: store)
    guard state.corrections.rewind != nil || correction == .rewind else { return ahead }
    return try await ahead
      + LaterRun.all(after: state, forRewind: true, in: store).filter { run in
        !ahead.contains { $0.name == run.name }
      }
  }

  /// As the reason for a stop. It names no run, since a reader may not be allowed to see them.
  var blackout: Blackout {
    switch self {
    case .closed(let blackout): blackout
    case .laterRuns:
      Blackout(safeguards: [.laterRuns], reason: "it could undo the work of later runs")
    }
  }

  /// A run that has changed nothing lets others pass while it is queued, or if its locks are `yielding`.
  private static func expectsOtherRuns(_ state: RunState) -> Bool {
    state.laterRunsConsent.isQueued || state.plan.yields && !state.hasTouchedHosts
  }
}

extension RunState {
  fileprivate var isBeingUndone: Bool { rollbacks[Instance("")] != nil && !isRollbackHalted }
  fileprivate var isBeingCancelled: Bool { cancelledBy != nil && outcome == nil }

  /// Whether the run is being cancelled, or rolled back as a whole.
  var isEnding: Bool { isBeingUndone || isBeingCancelled }
}
