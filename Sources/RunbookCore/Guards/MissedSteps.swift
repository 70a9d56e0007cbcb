/// A step that ran nowhere, and that a later change may depend on.
package struct MissedStep: Codable, Hashable, Sendable {
  package var path: StepPath
  /// `missedStep` if its hosts are lost or have failed, `skippedGuard` if `--limit` or a correction has got around it.
  package var safeguard: Safeguard
  /// That correction, as a count of edits.
  package var correction: Int?
  /// The attempt with which a guard has failed when it ran again after an edit.
  package var recheck: AttemptKey?

  package init(
    path: StepPath, safeguard: Safeguard, correction: Int? = nil, recheck: AttemptKey? = nil
  ) {
    (self.path, self.safeguard) = (path, safeguard)
    (self.correction, self.recheck) = (correction, recheck)
  }
}

/// A change does not start after a missed step, until an operator overrides that by name.
extension RunState {
  /// Why the task must not start, if it follows such steps.
  mutating func missingPrecondition(of id: TaskID) -> String? {
    guard hasLostHosts || binding.isNarrowed || !outages().isEmpty, !reinstated.contains(id),
      !cache.unhinderedSteps.contains(id.instance)
    else { return nil }
    if hasLostHosts, case let known = abandonedSteps { cache.abandonedSteps = known }
    let missed = missedSteps(before: id)
    guard let safeguard = missed.first?.safeguard else {
      cache.unhinderedSteps.insert(id.instance)
      return nil
    }
    // No override would bring back a value of the missed step, so the task fails for that instead.
    if let step = index.step(id.step), AbsentValues(state: self, id: id).failure(of: step) != nil {
      return nil
    }
    let names = Set(missed.filter { $0.safeguard == safeguard }.map(\.path)).sorted().map {
      "`\($0)`"
    }
    let why =
      safeguard == .skippedGuard
      ? "did not run because of "
        + (missed.contains { omits($0.path) } ? "the choice of steps" : "--limit")
      : "had no host left"
    let needed = Safeguard.allCases.filter(missed.map(\.safeguard).contains)
    return
      "\(names.joined(separator: ", ")) \(why); `resume\(Safeguard.flag(needed))` continues anyway"
  }

  /// The steps that the failures of `missingPrecondition` are about.
  var missedStepsShown: Set<MissedStep> {
    let failed: [TaskState] = tasks.values.filter(\.hasFailed)
    guard
      !proposalEdits.isEmpty || hasLostHosts || binding.isNarrowed
        || failed.contains(where: \.hasFailedToStart)
    else { return [] }
    return Set(
      Dictionary(grouping: failed, by: \.id.instance).values.flatMap {
        obstacles(to: ($0.first(where: \.hasFailedToStart) ?? $0[0]).id)
      } + failed.compactMap { FileReaders(self).recheck(of: $0.id) })
  }

  /// An override waives only the steps that the operator was shown. At the start of a run, it waives all guards that
  /// the limit turns out to skip, but none that an adoption adds.
  func stepsWaived(by safeguard: Safeguard) -> [MissedStep] {
    guard safeguard == .skippedGuard, steps.isEmpty else {
      return missedStepsShown.filter { $0.safeguard == safeguard }.sorted { $0.path < $1.path }
    }
    return index.steps.map { MissedStep(path: $0.path, safeguard: safeguard) }
  }

  /// Whether a change has failed because an earlier step has lost its hosts.
  package var lacksPrecondition: Bool {
    hasLostHosts && missedStepsShown.contains { $0.safeguard == .missedStep }
  }

  /// Whether the task has failed in a way that only a person can settle. No rollback starts by itself then.
  func awaitsOperator(_ id: TaskID) -> Bool {
    !survivors(of: id).isEmpty || tasks[id]?.hasFailed == true && !obstacles(to: id).isEmpty
  }

  /// Whether a change has failed because a correction may need an approval that the run can't ask for.
  package var lacksApproval: Bool {
    missedStepsShown.contains { $0.correction != nil && $0.recheck == nil }
  }

  /// Whether a change has failed because `--limit` has left an earlier step without hosts.
  package var lacksLimitedGuard: Bool {
    missedStepsShown.contains { $0.safeguard == .skippedGuard && $0.correction == nil }
  }

  private func obstacles(to id: TaskID) -> [MissedStep] {
    (tasks[id]?.hasFailedToStart == true ? missedSteps(before: id) : [])
      + (NamedApprovals(before: id, in: self)?.bypassed ?? [])
      + [FileReaders(self).recheck(of: id)].compactMap(\.self)
  }

  private func missedSteps(before id: TaskID) -> [MissedStep] {
    guard let step = index.step(id.step), step.isChange else { return [] }
    let (hostless, place): (HostlessSteps, Instance) = (HostlessSteps(self), id.instance)
    let gone: [StepPath] =
      hostless.lost(before: place, step) + hostless.failed(before: place, step)
      + questionsSkippedByDefault(before: id)
    let narrowed: [StepPath] =
      hostless.limited(before: place, step) + LimitedApprovals(self).unasked(before: place)
      + OmittedGuards(self).guards(of: step)
    let all: [MissedStep] =
      gone.map { MissedStep(path: $0, safeguard: .missedStep) }
      + narrowed.map { MissedStep(path: $0, safeguard: .skippedGuard) }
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
