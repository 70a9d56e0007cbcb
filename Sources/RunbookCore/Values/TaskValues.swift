/// Judges the values that one task reads. It refers to the state, so don't keep it while events are recorded.
package struct TaskValues {
  let id: TaskID
  let state: RunState
  /// A forecast assumes that steps succeed without learning their outputs.
  private let isForecast: Bool

  package init(of id: TaskID, in state: RunState, isForecast: Bool = false) {
    self.id = id
    self.state = state
    self.isForecast = isForecast
  }

  /// For an action that is about to start.
  var forAction: ValueStatus {
    guard let step = state.index.step(id.step) else { return .current }
    if let failure = AbsentValues(state: state, id: id, isForecast: isForecast).failure(of: step) {
      return .absent(failure)
    }
    if let reason = departure { return .stale(.decision(reason)) }
    return asApproved
  }

  /// For the next pass of the task's rollback.
  var forRollback: ValueStatus {
    guard let pass = UndoPlan(of: id, in: state).passes.first else { return .current }
    if case let lost = lostOutputs(in: pass), !lost.isEmpty { return .lost(lost) }
    let seen = AbsentValues(state: state.asSeen(by: id, in: pass), id: id, isForecast: isForecast)
    return seen.failure(of: pass.step, isRollback: true).map(ValueStatus.absent) ?? .current
  }

  /// For an action that is journaled, but has not reached its host.
  package var asJournaled: ValueStatus {
    if state.tasks[id]?.earlierOutputs.isEmpty == false { return .stale(.reading) }
    if predatesCorrection { return .stale(.reading) }
    if Participation(of: id, in: state).isGone { return .stale(.decision("its host is gone")) }
    return isInSkippedPhase ? .stale(.decision("its phase is skipped")) : asApproved
  }

  /// Whether an input was corrected after the task's last attempt had started. The next one has to wait its turn
  /// again, behind the guards that run again.
  var predatesCorrection: Bool {
    let edits: [ProposalEdit] = state.proposalEdits
    return !edits.isEmpty
      && edits.dropFirst(state.tasks[id]?.editsAtStart ?? 0).contains {
        if case .inputs = $0 { true } else { false }
      }
  }

  /// Whether an adoption has put the task's step into a phase whose `when` is false.
  var isInSkippedPhase: Bool {
    guard !state.leftOutScopes.isEmpty, let own = state.index.node(of: id.step) else {
      return false
    }
    return sequence(first: own) { state.index[$0].parent }.contains {
      state.leftOutScopes.contains(place(of: $0))
    }
  }

  /// The instance of a node around the task.
  func place(of node: Int) -> Instance {
    Instance(
      state.index[node].name, batch: Array(id.batch.prefix(state.index.batchDepth(of: node))))
  }
}
