import RunbookCore

/// Chooses the commands to suggest for a run.
package struct NextCommands: Sendable {
  /// The answers to open questions and doubts, between which only a person can choose.
  package private(set) var answers: [NextCommand] = []
  /// The other ways on.
  package private(set) var alternatives: [NextCommand] = []
  /// The usual way on; nil if there is none.
  package private(set) var main: NextCommand?

  package var all: [NextCommand] {
    (answers + alternatives + (main.map { [$0] } ?? [])).withoutRepeats
  }

  init(_ state: RunState, status: RunSummary.State, newRun: NextCommand?, result: StatedResult?) {
    switch status {
    case .ended where state.description?.notStarted != nil: break
    // A resume would judge the same findings again.
    case .ended(.failed) where newRun != nil && !state.isRollbackHalted:
      (main, alternatives) = (newRun, state.hasSomethingToUndo ? [.rollback] : [])
    case .running:
      answers = state.questionSteps.flatMap { [.approve($0), .deny($0)] }
      alternatives = Self.continuing(state).map { [$0] } ?? []
    case .interrupted: main = .resume
    case .stopped(let reason): choose(stopped: reason, state)
    case .ended(let outcome): choose(ended: outcome, state)
    }
    // Both try once more to undo a change with `or failure`.
    if state.outcome?.isFinal == false,
      state.standingFailSafeChanges.contains(where: { !state.rollbackLacksReason($0) })
    {
      alternatives = (alternatives + [.close]).withoutRepeats
    } else if status == .stopped(.denied), state.needsCancelAfterDenial {
      alternatives.append(.cancel)
    }
    // The runbook knows better how to go on without a host.
    if result?.offersWayWithoutHosts(for: state.runID) == true {
      let own = Self.leaving(state)
      alternatives.removeAll(where: own.contains)
    }
  }

  private mutating func choose(ended outcome: RunOutcome, _ state: RunState) {
    let pastNoReturn: [NextCommand] = state.isRollbackHalted ? [.rollbackPastPointOfNoReturn] : []
    switch outcome {
    case .succeeded: break
    case .failed where state.isDeadEnd:
      main = state.hasSomethingToUndo ? .rollback : nil
      alternatives =
        RewindAdvice(state).commands(orWithout: Self.hostsToLeave(state)) + [.startAgain(on: nil)]
    case .failed where state.isRollbackHalted:
      (main, alternatives) = (
        .resume, Self.actingAgain(state) + pastNoReturn + [.close] + Self.leaving(state)
      )
    case .failed where state.hasFinalMisselection:
      (main, alternatives) = (.startAgain(on: nil), state.hasSomethingToUndo ? [.rollback] : [])
    case .failed:
      if state.lacksApproval {
        main = .startAgain(on: nil)
      } else if state.binding.lost != nil,
        state.lacksLimitedGuard || state.neededOverrides.contains(.shortList)
      {
        main = .startAgain(on: [])
      } else if RewindAdvice(state).needsRewindOfKept {
        main = .rewindKept
      } else {
        main = state.lacksOnlyLostValues || state.lacksPrecondition ? .resumeAdopting : .resume
      }
      alternatives =
        (state.hasSomethingToUndo ? [.rollback] : [])
        + RewindAdvice(state).commands(orWithout: []).filter { [main] in $0 != main }
        + Self.overriding(state) + Self.skipping(state)
        + Self.leaving(state) + Self.accepting(state) + Self.actingAgain(state)
    // Not `resume`: the operator must not continue a mistaken rollback unknowingly.
    case .cancelled:
      main = state.rollbacks[Instance("")] == .underway ? .rollback : .resume
      if main == .resume, state.hasSomethingToUndo { alternatives = [.rollback] }
    case .rolledBack: main = .startAgain(on: nil)
    case .closed:
      main =
        !state.hostsNotCleanedUp.isEmpty ? .cleanUp : state.hasSomethingToUndo ? .rollback : nil
      alternatives = pastNoReturn
    case .rollbackFailed:
      (main, alternatives) = (
        .resume, Self.actingAgain(state) + Self.skipping(state) + Self.leaving(state)
      )
    }
  }

  private mutating func choose(stopped reason: StopReason, _ state: RunState) {
    switch reason {
    case .detached, .answered, .rewound:
      main =
        state.deferredHosts.isEmpty || Self.goesOnUnderLimit(state) ? .resume : .resumeOnAllHosts
    case .inDoubt:
      answers = state.openDoubts.flatMap(\.choices)
      alternatives = Self.leaving(state)
    case .waitingForPerson:
      answers = state.questionSteps.map(NextCommand.deny)
      main = state.questions.first.map { .resumeAnswering($0.step) } ?? .resume
    case .drifted, .blackout: (main, alternatives) = (.resume, Self.overriding(state))
    case .hostUnreachable(let hosts)
    where hosts.allSatisfy({ state.owner.giveUpCauses[$0] == .unknownHostKey }):
      main = .resumeTrustingHostKeys
    case .hostUnreachable(let hosts):
      // A cancel that could not reach these hosts is incomplete.
      main = state.cancelledBy == nil ? .resume : .cancel
      alternatives =
        Self.startingAgain(without: hosts, state)
        + Self.overriding(state)
        + Self.leaving(state)
    case .lockHeld(_, let refusal):
      let holder = refusal.firstMatch(of: #/" is held by run ([0-9a-z\-]{1,64}) of /#)
      (main, alternatives) = (.resume, holder.map { [.unlock(holder: String($0.1))] } ?? [])
    case .denied, .stateUnusable, .lacking: main = .resume
    case .superseded, .queued, .deferred: main = .show
    case .copied(let place): main = .resumeCopy(in: place)
    }
  }

  /// Whether a resume with the same `--limit` has an action to follow. A rollback waits for all its hosts.
  private static func goesOnUnderLimit(_ state: RunState) -> Bool {
    func isDeferred(_ id: TaskID) -> Bool {
      Participation(of: id, for: .followUp, in: state) == .deferred
    }
    let ending = Set(state.tasks(where: \.isBeingUndone).map(\.id.instance))
    return state.inFlight.contains { state.attempts[$0].map { !isDeferred($0.task) } == true }
      && !state.tasks.values.contains {
        (state.isRollingBack($0.id) || ending.contains($0.id.instance)) && $0.phase != .toCome
          && !$0.isUndoneWell && isDeferred($0.id)
      }
  }

  /// Without the hosts that a running run waits for.
  static func continuing(_ state: RunState) -> NextCommand? {
    // Pasted just after the cancel has finished, a resume would restart the run.
    guard state.cancelledBy == nil else { return nil }
    let hosts = state.hostsToContinueWithout.filter { state.owner.awaited[.host($0)] != nil }
    return isWorthLeaving(hosts, state) ? .resumeWithout(hosts) : nil
  }

  private static func isWorthLeaving(_ hosts: [String], _ state: RunState) -> Bool {
    (1...20).contains(hosts.count) && (hosts.count < state.hostCount || state.hasTouchedHosts)
  }

  private static func overriding(_ state: RunState) -> [NextCommand] {
    let needed = state.neededOverrides
    return needed.isEmpty ? [] : [.resumeOverriding(needed)]
  }

  /// For failed actions that someone may finish by hand. A check or an `unless` must suggest that this is possible.
  private static func accepting(_ state: RunState) -> [NextCommand] {
    let failed = ByHand.tasks(in: state).filter { id in
      !ByHand.hasActed(id, in: state)
        && (state.tasks[id]?.outcome == .failed(.unfinished)
          || state.index.step(id.step)?.checks.contains { $0.isVerdict != true } == true)
    }
    return failed.isEmpty ? [] : [.finishedByHand(state.commandNames(of: failed) { $0.hasFailed })]
  }

  /// For failed tasks whose action or rollback a plain resume leaves out.
  private static func actingAgain(_ state: RunState) -> [NextCommand] {
    let ids = state.leftOutByResume
    return ids.isEmpty ? [] : [.actAgain(state.commandNames(of: ids) { $0.outcome != nil })]
  }

  /// Past rollbacks that have failed.
  private static func skipping(_ state: RunState) -> [NextCommand] {
    let stuck = state.tasks { $0.isUndoneBadly || $0.hasFailed && state.reinstated.contains($0.id) }
    let steps = Dictionary(grouping: stuck, by: \.id.step)
    let names = steps.map { state.commandName(of: $1.count == 1 ? $1[0].id : TaskID($0)) }
    return names.isEmpty ? [] : [.skipRollback(names.sorted())]
  }

  /// For unreachable hosts that will not return.
  private static func leaving(_ state: RunState) -> [NextCommand] {
    let hosts = hostsToLeave(state)
    if hosts.isEmpty { return [] }
    let isRollingBack = state.rollbacks[Instance("")] != nil && !state.isRollbackHalted
    return [isRollingBack ? .rollbackWithout(hosts) : .resumeWithout(hosts)]
  }

  private static func hostsToLeave(_ state: RunState) -> [String] {
    // A host that refused the first login is not gone.
    let hosts = state.abandonable.filter { Participation(ofCandidate: $0, in: state) != .notChosen }
      .filter {
        state.owner.remedy(for: .host($0)) == nil || state.hosts[.host($0)] != nil
          || state.hasTouchedHosts
      }
    return isWorthLeaving(hosts, state) ? hosts : []
  }

  /// A new run on the other hosts, for an operator who can't wait for an unreachable one. Not offered if this run's
  /// locks would block the new run, if that would repeat changes already begun, or if a step would be left without
  /// hosts.
  private static func startingAgain(without hosts: [Target], _ state: RunState) -> [NextCommand] {
    let others = state.binding.hosts.map(\.name).filter { !hosts.contains(.host($0)) }
    if hosts.contains(where: { state.binding.delegates?.contains($0.name ?? "") == true }) {
      return []
    }
    let groups = Set(state.index.steps.compactMap(\.group))
    guard !hosts.contains(.local), (1...20).contains(others.count), state.owner.only == nil,
      state.lockNames.isEmpty, state.cancelledBy == nil, !state.isRollingBack,
      !state.attempts.values.contains(where: { state.index.step($0.task.step)?.changesHost ?? true }
      ),
      groups.allSatisfy({ state.members(of: $0, at: nil).contains(where: others.contains) }),
      !hosts.contains(where: { state.owner.remedy(for: $0) != nil }),
      HostlessSteps(RunState(plan: state.plan, binding: state.binding.limited(to: Set(others))))
        .foreseen == nil
    else { return [] }
    return [.startAgain(on: others)]
  }
}

/// Tasks in doubt that one decision settles, and the decisions there are.
struct OpenDoubt {
  let doubt: Doubt
  let tasks: [TaskID]
  let choices: [NextCommand]
}

extension RunState {
  /// First the tasks whose backups are gone; each other task by itself; then, by step, the rollbacks that lack a reason
  /// to run or a value; and last all the tasks whose files someone else has changed.
  var openDoubts: [OpenDoubt] {
    let all = doubts.sorted { $0.task.description < $1.task.description }
    let single = all.filter {
      !$0.doubt.isOfComparison && ![.actionUnfinished, .valueLost].contains($0.doubt)
    }.map {
      id, doubt in
      let name = [commandName(of: id)]
      // If the action may still be running, ask the host again instead of starting a second copy.
      let choices: [NextCommand] =
        [doubt.mayBeRunning ? .resume : .rerun(name), .accept(name)]
        + (doubt == .undrainsLostHost ? [.skipRollback(name)] : [])
      return OpenDoubt(doubt: doubt, tasks: [id], choices: choices)
    }
    let waiting = all.filter { [.actionUnfinished, .valueLost].contains($0.doubt) }
    let unfinished = ReportPage.grouped(waiting) { id, doubt in
      "\(id.step) \(doubt) \(doubt == .valueLost ? TaskValues(of: id, in: self).lostOutputs : [])"
    }.map { alike in
      let (ids, doubt) = (alike.map(\.task), alike[0].doubt)
      let names = commandNames(of: ids) { $0.undo != .none }
      let canRun: Bool =
        doubt != .valueLost || !TaskValues(of: ids[0], in: self).rollbackLacksOwnOutput
      // Any way on may undo the kept step too, and with it the only backup.
      let isMixed: Bool = doubt == .valueLost && MixedRollback(of: ids[0], in: self) != nil
      return OpenDoubt(
        doubt: doubt, tasks: ids,
        choices: (isMixed ? [.close] : []) + [.skipRollback(names)]
          + (canRun ? [.rerun(names)] : []) + [.accept(names)])
    }
    func together(_ doubt: Doubt, _ choices: ([TaskID], [String]) -> [NextCommand]) -> [OpenDoubt] {
      let ids: [TaskID] = all.filter { $0.doubt == doubt }.map(\.task)
      let names: [String] = commandNames(of: ids) { $0.doubt != nil }.sorted()
      return ids.isEmpty ? [] : [OpenDoubt(doubt: doubt, tasks: ids, choices: choices(ids, names))]
    }
    let lost: [OpenDoubt] = together(.backupLost) { ids, names in
      // Of a single file, nothing can be left.
      let mayBePartial: Bool = ids.contains { step(of: $0, .rollback)?.action?.file == nil }
      return [.close, .resume, .accept(names)] + (mayBePartial ? [.rerun(names)] : [])
    }
    return lost + single + unfinished + together(.changed) { [.rerun($1), .accept($1)] }
  }

  /// The names of these tasks in a command. A step's name stands for them unless it would also select other tasks.
  ///
  /// - Parameter isSelectable: whether the command's option can apply to a task.
  fileprivate func commandNames(of ids: [TaskID], isSelectable: (TaskState) -> Bool) -> [String] {
    let (meant, steps) = (Set(ids), Set(ids.map(\.step)))
    let mixed = Set(
      tasks { steps.contains($0.id.step) && !meant.contains($0.id) && isSelectable($0) }.map(
        \.id.step))
    return ids.map { mixed.contains($0.step) ? $0 : TaskID($0.step) }.withoutRepeats.map(
      commandName(of:))
  }

  /// The hosts of a closed run that may still have its state directory.
  var hostsNotCleanedUp: [Target] {
    let left = hosts.filter { host, known in
      known.directoryID != nil && !known.isCleanedUp && owner.giveUpCauses[host] != .stateMissing
        && !Participation(of: host, in: self).isLeftBehind
    }
    return inInventoryOrder(Array(left.keys), by: \.name)
  }

  fileprivate var questionSteps: [StepPath] {
    questions.sorted { $0.description < $1.description }.map(\.step).withoutRepeats
  }
}
