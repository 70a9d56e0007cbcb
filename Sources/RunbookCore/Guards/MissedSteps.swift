/// A step that ran nowhere, and that a later change may depend on.
struct MissedStep: Codable, Hashable, Sendable {
  var path: StepPath
  /// `missedStep` if it has lost its hosts, `skippedGuard` if `--limit` or a correction has got around it.
  var safeguard: Safeguard
  /// That correction, as a count of edits.
  var correction: Int?
  /// The attempt with which a guard has failed when it ran again for a changed file.
  var recheck: AttemptKey?
}

/// A change does not start after a missed step, until an operator overrides that by name.
extension RunState {
  /// Why the task must not start, if it follows such steps.
  func missingPrecondition(of id: TaskID) -> String? {
    let missed = missedSteps(before: id)
    guard let safeguard = missed.first?.safeguard else { return nil }
    let names = Set(missed.filter { $0.safeguard == safeguard }.map(\.path)).sorted().map {
      "`\($0)`"
    }
    let why =
      safeguard == .skippedGuard
      ? "did not run because of "
        + (missed.contains { omits($0.path) } ? "the choice of steps" : "--limit")
      : "had no host left"
        + (index.pointsOfNoReturn.isEmpty ? "" : ", and the run has a point of no return")
    let needed = Safeguard.allCases.filter(missed.map(\.safeguard).contains)
    return
      "\(names.joined(separator: ", ")) \(why); `resume\(Safeguard.flag(needed))` continues anyway"
  }

  /// The steps that the failures of `missingPrecondition` are about.
  var missedStepsShown: Set<MissedStep> {
    guard hasLostHosts || binding.isNarrowed || lastCorrection > 0 else { return [] }
    let failed = Dictionary(grouping: tasks.values.filter(\.hasFailed), by: \.id.instance)
    return Set(failed.values.flatMap { obstacles(to: $0[0].id) })
  }

  /// An override waives only the steps that the operator was shown. At the start of a run, it waives all guards that
  /// the limit turns out to skip, but none that an adoption adds.
  func stepsWaived(by safeguard: Safeguard) -> [MissedStep] {
    guard safeguard == .skippedGuard, steps.isEmpty else {
      return missedStepsShown.filter { $0.safeguard == safeguard }
    }
    return index.steps.map { MissedStep(path: $0.path, safeguard: safeguard) }
  }

  /// Whether a change has failed because an earlier step has lost its hosts.
  package var lacksPrecondition: Bool { missedStepsShown.contains { $0.safeguard == .missedStep } }

  /// Whether the task has failed in a way that only a person can settle. No rollback starts by itself then.
  func awaitsOperator(_ id: TaskID) -> Bool {
    !survivors(of: id).isEmpty || tasks[id]?.hasFailed == true && !obstacles(to: id).isEmpty
  }

  /// Whether a change has failed because a correction may need an approval that the run can't ask for.
  package var lacksApproval: Bool {
    missedStepsShown.contains { $0.correction != nil && $0.recheck == nil }
  }

  /// Whether a change has failed because `--limit` has left out its guard.
  package var lacksLimitedGuard: Bool {
    missedStepsShown.contains { $0.safeguard == .skippedGuard && $0.correction == nil }
  }

  private func obstacles(to id: TaskID) -> [MissedStep] {
    missedSteps(before: id) + (DueQuestions(before: id, in: self)?.bypassed ?? [])
      + [FileReaders(self).recheck(of: id)].compactMap(\.self)
  }

  private func missedSteps(before id: TaskID) -> [MissedStep] {
    guard hasLostHosts || binding.isNarrowed, let step = index.step(id.step),
      step.changesHost || step.pointOfNoReturn != nil
    else { return [] }
    let all =
      (stepsWithoutHosts(before: id, step) + questionsSkippedByDefault(before: id)).map {
        MissedStep(path: $0, safeguard: .missedStep)
      }
      + (LimitedApprovals(self).skipped(before: id, step) + OmittedGuards(self).guards(of: step))
      .map {
        MissedStep(path: $0, safeguard: .skippedGuard)
      }
    return (all + missedRollbackSteps(of: step)).filter { !waivedSteps.contains($0) }
  }

  /// Without them, the step would count as undone although nothing has undone it.
  private func missedRollbackSteps(of step: Step) -> [MissedStep] {
    guard let block = step.undoneBy else { return [] }
    return index.steps.filter { $0.rollbackBlock == block }.compactMap { member in
      if binding.lost != nil, Narrowing(self).removes(member) {
        return MissedStep(path: member.path, safeguard: .skippedGuard)
      }
      let armed = armedTasks(of: member.path, in: [])
      return !armed.isEmpty && armed.allSatisfy({ isLeftBehind($0) })
        ? MissedStep(path: member.path, safeguard: .missedStep) : nil
    }
  }

  /// A step that has lost its hosts, such as a backup, counts if it comes before this point of no return, or was itself
  /// the point that this change builds on. It also counts if it names approvers, or if no person has decided to do
  /// without its hosts.
  private func stepsWithoutHosts(before id: TaskID, _ step: Step) -> [StepPath] {
    let hasDroppedHosts = abandonedHosts.values.contains(DispensableHosts.decider)
    guard hasLostHosts,
      hasDroppedHosts || !index.pointsOfNoReturn.isEmpty || !index.namedQuestions.isEmpty
    else { return [] }
    return steps.keys.filter {
      (step.pointOfNoReturn != nil || index.pointsOfNoReturn.contains($0.path)
        || isWantedApproval($0.path)
        || hasDroppedHosts && isMeantForDroppedHost($0))
        && hasNoHostLeft($0) && index.follows(id.instance, $0)
        && !isUndone(TaskID($0.path, batch: $0.batch))
    }.map(\.path)
  }

  private func isWantedApproval(_ path: StepPath) -> Bool {
    guard index.part(of: path, { $0.answerers }) != nil, let step = index.step(path) else {
      return false
    }
    return !Narrowing(self).isRuledOutByInputs(step)
  }

  /// Older plans count on a host that lacks the values for a `where` not being meant.
  private func isMeantForDroppedHost(_ place: Instance) -> Bool {
    steps[place]?.hosts.compactMap(\.name).contains {
      abandonedHosts[$0] == DispensableHosts.decider
        && selects($0, for: place) ?? (plan.missesSilentHosts == true)
    } ?? false
  }

  /// The questions with named approvers that were not asked, because a `where` has judged a lost host by a default.
  private func questionsSkippedByDefault(before id: TaskID) -> [StepPath] {
    guard !abandonedHosts.isEmpty else { return [] }
    return index.namedQuestions.compactMap { index.step(index[$0].name) }.filter { step in
      let place = Instance(step.path, batch: sharedBatch(of: id.instance, with: step.path))
      guard let group = step.group, let condition = step.condition,
        steps[place]?.isLeftOut == true,
        index.follows(id.instance, place), selects(nil, for: place) != false
      else { return false }
      let own = outputs(named: Set(condition.names), in: step.environment).filter(\.isByHost)
      return members(of: group, at: place).contains { host in
        abandonedHosts[host] != nil
          && own.contains { slots(of: $0, host: host, at: place).allSatisfy { outputs[$0] == nil } }
      }
    }.map(\.path)
  }
}
