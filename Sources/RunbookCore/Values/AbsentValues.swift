/// Finds the values that a task needs and that don't exist. Such a task fails before it starts: in a string, an
/// absent value would be empty text.
struct AbsentValues {
  let state: RunState
  let id: TaskID
  /// A forecast assumes that steps succeed without learning their outputs.
  var isForecast: Bool = false

  /// The failure for the first absent value, if there is one.
  func failure(of step: Step, isRollback: Bool = false) -> Failure? {
    lazy var reads = StepReads(
      step, state.plan.environments[step.environment], isRollback: isRollback)
    lazy var undecided = undecidedNames(in: isRollback ? [] : step.checks, step)
    lazy var tested = Set(
      (isRollback ? [] : step.requires + step.unless + step.checks).flatMap(\.names))
    func isOpen(_ name: String) -> Bool { state.undoing?.values[name] == nil }
    return failure(in: step.environment) {
      isOpen($0) && (reads.needs($0) || undecided.contains($0))
    }
      ?? (isRollback
        ? nil : failure(ofListsIn: step.environment) { reads.needs($0) || undecided.contains($0) })
      ?? failure(ofGroupsIn: step.environment) {
        isOpen($0) && (reads.reads($0, evenWithFallback: true) || tested.contains($0))
      }
      ?? step.userEnvironment.flatMap { environment in
        failure(in: environment) { state.undoing == nil && step.user?.names.contains($0) ?? false }
      }
  }

  /// The failure of a `require` whose expression can't be evaluated.
  func failure(ofRequirement check: Check, _ step: Step) -> Failure? {
    let names = undecidedNames(in: [check], step)
    return failure(in: step.environment, isRead: names.contains)
      ?? failure(ofListsIn: step.environment, isRead: names.contains)
  }

  /// For a question that is asked again without its checks, so that only its text counts.
  func failure(ofQuestionIn step: Step) -> Failure? {
    let names = Set(step.question?.names ?? [])
    return failure(in: step.environment, isRead: names.contains)
  }

  /// For a `$NAME_by_host` that lacks some of its hosts.
  func failure(ofListsIn environment: Int, isRead: (String) -> Bool) -> Failure? {
    guard state.hasLostHosts || state.binding.lost != nil else { return nil }
    let gaps = state.plan.environments[environment].meanings.compactMap {
      name, meaning -> (name: String, why: String)? in
      guard case .output(let output) = meaning, output.isByHost, isRead(name + "_by_host") else {
        return nil
      }
      return state.gap(inListOf: output, at: id.instance).map { (name + "_by_host", $0) }
    }
    return gaps.min { $0.name < $1.name }.map {
      .output($0.name, "it has no value, because " + $0.why)
    }
  }

  /// Why the output has no value for this task, in half a sentence.
  func reason(for output: OutputReference) -> String {
    if let omission = state.omission(of: output) { return omission }
    let writer = output.writers.last { !tasks(of: $0).isEmpty } ?? output.writers.last ?? ""
    let own = tasks(of: writer).filter {
      !output.isByHost || id.host == nil || $0.id.host == id.host
    }
    if let host = own.lazy.filter({ Participation(of: $0.id, in: state).isGone }).compactMap(
      \.id.host
    ).first {
      return "the run continues without \(host), where `\(writer)` sets it"
    }
    if own.contains(where: \.hasFailed) { return "`\(writer)` failed" }
    if own.isEmpty, isLimited(writer) { return "--limit excludes the hosts of `\(writer)`" }
    return "`\(writer)` was skipped"
  }

  /// Whether the step that sets the output did not run where it should have.
  func isWithheld(_ output: OutputReference) -> Bool {
    state.omission(of: output) != nil
      || output.writers.contains { writer in
        let own = tasks(of: writer)
        return own.isEmpty
          ? isLimited(writer)
          : own.allSatisfy { $0.hasFailed || Participation(of: $0.id, in: state).isGone }
      }
  }

  /// Whether no host has given the output a value, and it has no default.
  func isAbsentEverywhere(_ output: OutputReference) -> Bool {
    guard output.isByHost else { return isAbsent(output, on: nil) }
    return state.binding.hosts.allSatisfy { isAbsent(output, on: $0.name) }
  }

  /// The cheapest questions come first: nearly every task has all its values.
  private func failure(in environment: Int, isRead: (String) -> Bool) -> Failure? {
    var absent: [OutputReference] = []
    for (name, meaning) in state.plan.environments[environment].meanings {
      for piece in meaning.pieces {
        switch piece {
        case .output(let output) where isDue(output):
          if !output.isByHost || id.host != nil, isAbsent(output, on: id.host), isRead(name) {
            absent.append(output)
          } else if output.isByHost, isAbsentEverywhere(output), isRead(name + "_by_host"),
            isWithheld(output)
          {
            absent.append(output)
          }
        case .group(let group):
          absent += state.selectors(of: group).filter {
            isDue($0) && isAbsentEverywhere($0) && NameTable.forms(of: name).contains(where: isRead)
              && isWithheld($0)
          }
        case .output, .literal, .input, .secret, .item, .joined: break
        }
      }
    }
    return absent.min { $0.name < $1.name }.map {
      .output($0.name, "it has no value, because " + reason(for: $0))
    }
  }

  /// For a group that outputs select, and that no step has run on yet.
  private func failure(ofGroupsIn environment: Int, isRead: (String) -> Bool) -> Failure? {
    var groups: [GroupID] = []
    for (name, meaning) in state.plan.environments[environment].meanings {
      for case .group(let group) in meaning.pieces
      where state.binding.groups[group]?.isEmpty ?? true {
        guard state.members(of: group, at: id.instance).isEmpty,
          state.selectors(of: group).allSatisfy(comesEarlier),
          NameTable.forms(of: name).contains(where: isRead)
        else { continue }
        groups.append(group)
      }
    }
    return groups.sorted().lazy.compactMap(failure(reading:)).first
  }

  /// A forecast can judge a group only if it knows the values of all hosts.
  private func failure(reading group: GroupID) -> Failure? {
    let failure = SelectionCheck(state: state, place: id.instance).failure(reading: group)
    guard failure != nil, isForecast else { return failure }
    let isKnown: Bool = state.selectors(of: group).allSatisfy { output in
      output.writers.flatMap(tasks).allSatisfy { $0.outputsSet.contains(output.name) }
    }
    return isKnown ? failure : nil
  }

  /// Whether the output might lack a value although it comes from an earlier step.
  private func isDue(_ output: OutputReference) -> Bool {
    (output.defaultValue == nil || !state.unknownOutputs.isEmpty
      || state.omission(of: output) != nil) && comesEarlier(output)
  }

  private func comesEarlier(_ output: OutputReference) -> Bool {
    guard !output.writers.contains(id.step), let own = state.index.node(of: id.step) else {
      return false
    }
    return output.writers.contains { state.index.node(of: $0) ?? own < own }
  }

  private func isAbsent(_ output: OutputReference, on host: String?) -> Bool {
    guard state.value(of: output, host: host, at: id.instance, for: id) == nil else { return false }
    let slots = state.slots(of: output, host: host, at: id.instance, for: id)
    if slots.contains(where: { state.secretWriters[$0] != nil }) { return false }
    return !isForecast
      || !output.writers.contains { tasks(of: $0).contains(where: \.hasSucceeded) }
  }

  private func isLimited(_ writer: StepPath) -> Bool {
    guard let group = state.index.step(writer)?.group, let lost = state.binding.lost else {
      return false
    }
    return lost[group] != nil || !state.selectors(of: group).isEmpty
  }

  /// The writer's tasks in the iterations that this task shares with it.
  private func tasks(of writer: StepPath) -> [TaskState] {
    let batch = state.sharedBatch(of: id.instance, with: writer)
    return state.tasks(inBatch: batch).filter { $0.step == writer }.compactMap { state.tasks[$0] }
  }

  private func undecidedNames(in checks: [Check], _ step: Step) -> Set<String> {
    var names: Set<String> = []
    for case .expression(let expression) in checks.map(\.subject)
    where state.evaluate(expression, environment: step.environment, at: id.instance, on: id.host)
      == nil
    {
      names.formUnion(expression.names)
    }
    return names
  }
}
