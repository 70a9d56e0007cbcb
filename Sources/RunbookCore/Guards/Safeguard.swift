/// Something that keeps a run from going on, and that an operator can override by this name. The raw values are
/// typed after `--override`, and stored in the journal.
package enum Safeguard: String, CaseIterable, Codable, Hashable, Sendable {
  /// A `lasting` check no longer holds, or a `lasting` output can't be read.
  case lastingCheck = "lasting-check"
  /// A `lasting` output no longer selects the host of a task.
  case movedRole = "moved-role"
  /// A step has lost all its hosts, and a change would follow it.
  case missedStep = "missed-step"
  /// A host has nothing left of the run.
  case reinstalledHost = "reinstalled-host"
  /// An adopted inventory points a host's name at a machine that has nothing of the run.
  case replacedHost = "replaced-host"
  /// A rollback can't reach a host to lock it.
  case rollbackLock = "rollback-lock"
  /// The run was copied to another state.
  case lostCopy = "lost-copy"
  /// `--limit` leaves a step before a change without hosts, or a selection leaves out a guard. Or a correction may need
  /// a question with named approvers, and the run can't go back to it.
  case skippedGuard = "skipped-guard"
  /// `--limit` or `--without` has kept a host's value from a `$NAME_by_host` that a change may depend on.
  case shortList = "short-list"
  /// Later runs have held the lock of a run that is to be resumed or rolled back, have changed its files, or have
  /// repeated its commands.
  case laterRuns = "later-runs"
  /// Another run of the runbook is at work on the same hosts, or may still have an action running there.
  case overlap
  /// A stopped run with the same name or lock has left a `rollback at end` undone.
  case temporaryChange = "temporary-change"
  /// The environment is outside its windows.
  case window
  /// The environment is frozen.
  case freeze

  /// An override of these holds for the rest of the run.
  package static let calendar: [Safeguard] = [.window, .freeze]

  /// An override of these holds for one command, even if a rewind gives that command a second owner.
  package static let ofOneCommand: Set<Safeguard> = [
    .lastingCheck, .movedRole, .reinstalledHost, .replacedHost, .rollbackLock, .lostCopy,
  ]

  /// ` --override lasting-check,moved-role`, or nothing.
  package static func flag(_ safeguards: [Safeguard]) -> String {
    safeguards.isEmpty ? "" : " --override " + safeguards.map(\.rawValue).joined(separator: ",")
  }
}

extension RunState {
  /// What a resume has to override to get further than the last owner. An override of a check or a lock holds
  /// for one owner, so the list repeats those that are still needed.
  package var neededOverrides: [Safeguard] {
    var needed = Set(missedStepsShown.map(\.safeguard))
    if owner.stopReason == .drifted { needed.insert(.lastingCheck) }
    if case .stateUnusable(_, isForgotten: true)? = owner.stopReason {
      needed.insert(.reinstalledHost)
    }
    if owner.giveUpCauses.values.contains(.stateMissing) { needed.insert(.reinstalledHost) }
    if case .hostUnreachable(let hosts)? = owner.stopReason, rollbackNeedsOnlyLocks(on: hosts) {
      needed.insert(.rollbackLock)
    }
    if !changedDiscoveries.isEmpty,
      tasks.values.contains(where: {
        $0.hasFailedToStart && TaskValues(of: $0.id, in: self).departure != nil
      })
    {
      needed.insert(.movedRole)
    }
    if lacksWholeList { needed.insert(.shortList) }
    if case .blackout(let blackout)? = owner.stopReason { needed.formUnion(blackout.safeguards) }
    if !needed.isEmpty, !owner.drifted.isEmpty { needed.insert(.lastingCheck) }
    return Safeguard.allCases.filter(needed.contains)
  }
}

extension TaskState {
  var hasFailedToStart: Bool {
    if case .failed(.notStarted)? = outcome { undo == .none } else { false }
  }
}
