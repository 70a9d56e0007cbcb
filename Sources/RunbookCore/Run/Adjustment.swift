/// One thing that an event does to a run, as it was decided when the event was written.
///
/// A few events reach far. The end of a rewind drops tasks, and an adoption gives steps to an added host. Finding out
/// which tasks and steps those are takes an analysis, and analyses get corrected. So the writer decides, with
/// `RunState.deciding`, and the journal stores the result beside the event. Replaying the event only carries that out,
/// and a later release reads the run as the release that wrote it did.
///
/// The raw values are stored in the journal.
package enum Adjustment: Hashable, Sendable {
  package enum OfTasks: String, Sendable {
    /// They run again.
    case reopen
    /// They are underway, and start again once their result has arrived.
    case repeatLater
    /// The run forgets them and their outputs.
    case drop
    /// Their outputs have no value until they are read again.
    case clearOutputs
    /// They have never started, and no step has them any more.
    case remove
    case abandon
    /// Their hosts join a step that the run has already reached.
    case join
    /// Their questions have changed since they were answered.
    case voidAnswer
    /// Their results predate a correction, and stay.
    case keep
    /// They are kept although they have failed, so their checks run again.
    case recheck
    /// A rewind has done without these temporary changes, which the way forward needs all the same.
    case remake
    /// Their action and their rollback have both been edited.
    case rewrite
    /// Their rollback has started although it is a `MixedRollback`.
    case mix
  }

  package enum OfPlaces: String, Sendable {
    /// Their conditions, hosts and iterations are decided again.
    case forget
    case forgetRollback
    /// These groups are selected again.
    case forgetGroup
    /// The decision there predates a correction, and stays.
    case keep
  }

  case tasks(OfTasks, [TaskID])
  case places(OfPlaces, [Instance])
  /// A `rolling` that has begun gets further batches.
  case batches(Instance, [[String]])
  /// The run has gone back behind these tasks without undoing them.
  case remainder([TaskID], reason: String)
  /// An override covers these steps.
  case waive([MissedStep])
  /// No action of the run can have changed these files.
  case foreignFiles([String])
  /// An edit has changed these steps' rollbacks, and these words of `shell`, beside results that are kept.
  case edited(rollbacks: [StepPath], definitions: [String])

  var mayLeaveRemainder: Bool {
    switch self {
    case .remainder, .tasks(.drop, _): true
    default: false
    }
  }

  var isEmpty: Bool {
    switch self {
    case .tasks(_, let ids), .remainder(let ids, _): ids.isEmpty
    case .places(_, let places): places.isEmpty
    case .batches(_, let batches): batches.isEmpty
    case .waive(let steps): steps.isEmpty
    case .foreignFiles(let paths): paths.isEmpty
    case .edited(let rollbacks, let definitions): rollbacks.isEmpty && definitions.isEmpty
    }
  }
}

extension RunState {
  /// The event with all that follows from it in this state, ready for the journal.
  package func deciding(_ event: Event, at time: Timestamp) -> Fact {
    Fact(time: time, event: event, adjustments: adjustments(for: event))
  }

  /// The state as it would be after these events, which are not journaled.
  package func assuming(_ events: [Event]) -> RunState {
    var state: RunState = self
    for event in events { state.apply(state.deciding(event, at: supposedTime)) }
    return state
  }

  /// The same for an event whose adjustments are already decided.
  package func assuming(_ event: Event, with adjustments: [Adjustment]) -> RunState {
    var state: RunState = self
    state.apply(Fact(time: supposedTime, event: event, adjustments: adjustments))
    return state
  }

  var supposedTime: Timestamp { lastEventAt ?? Timestamp(milliseconds: 0) }

  /// Nil for an event that leaves nothing to decide.
  func adjustments(for event: Event) -> [Adjustment]? {
    let all: [Adjustment]
    switch event {
    case .adopted(let adoption): all = Reconciliation(self, with: adoption).adjustments
    case .rewindEnded: all = corrections.rewind.map { Forgetting($0, in: self).adjustments } ?? []
    case .scopeReopened(let scope):
      let reopening: ScopeReopening = ScopeReopening(scope, in: self)
      all = reopening.adjustments(in: self) + [reopening.newcomers(in: self)]
    case .resultsKept(let places, _): all = Stretch(from: places, in: index).kept(in: self)
    case .overridden(let safeguard, _): all = [.waive(stepsWaived(by: safeguard))]
    case .filesRead(let checksums, _) where hasActedUnwatched:
      all = [.foreignFiles(FileReaders(self).approvedFilesOfNoLocalAction(among: checksums.keys))]
    case .attemptStarted(let id, let attempt)
    where attempt.purpose == .rollback && corrections.hasKept:
      all = MixedRollback(of: id, in: self) == nil ? [] : [.tasks(.mix, [id])]
    case .taskEnded(let id, .accepted) where FileReaders(self).isRecheckWaived(id):
      all = [.tasks(.keep, [id])]
    case .answered(let id, let name, let value, _)
    where outputs[slot(of: name, by: id)] ?? value != value:
      all = Keeping(afterNewAnswerTo: id, in: self).adjustments
    default: return nil
    }
    return all.filter { !$0.isEmpty }
  }
}

extension Sequence<Instance> {
  /// In an order that does not depend on hashing, so that equal runs write equal journals.
  var inFixedOrder: [Instance] {
    sorted { $0.path == $1.path ? $0.batch.lexicographicallyPrecedes($1.batch) : $0.path < $1.path }
  }
}
