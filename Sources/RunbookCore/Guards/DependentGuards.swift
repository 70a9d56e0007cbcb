/// Finds the guards that rest on a corrected input without naming it. An adoption treats them as changed, so each is
/// passed again or accepted by name. If `amount` changes, that holds for `cap` and, because it feeds `cap`, for `copy`:
///
///     step count { output rows: int from `count $amount` }
///     step copy { output size: int from `size $rows` }
///     step cap { require size <= 100 }
///
/// `DueQuestions` has stricter rules for the conditions of named approvers.
struct DependentGuards {
  /// In the order of the plan.
  private(set) var steps: [StepPath] = []
  /// The read-only phases around a guard whose `when` rests on the input.
  private(set) var phases: Set<String> = []

  private let state: RunState
  private let inputs: Set<String>
  /// For each step whose outputs may differ now, the steps through which the input reaches it, and itself.
  private var routes: [StepPath: Set<StepPath>] = [:]

  /// - Parameter state: any state with the new plan and binding.
  init(of inputs: Set<String>, in state: RunState) {
    self.state = state
    self.inputs = inputs
    if inputs.isEmpty { return }
    var needed: Set<StepPath> = []
    for step in state.index.steps {
      let whole = route(to: step)
      // An answer rests on the person who gave it, and a repeated `ask` repeats its readers.
      if !step.outputs.isEmpty, step.askedValue == nil { routes[step.path] = whole }
      if step.changesHost || step.question != nil {
        needed.formUnion(route(to: step.onlyGuards) ?? [])
      } else if step.isReadOnlyGuard {
        needed.formUnion(whole ?? [])
      }
      if step.isReadOnlyGuard, step.answerers == nil {
        needed.formUnion(routes(toPhasesAround: step))
      }
    }
    steps = state.index.steps.map(\.path).filter(needed.contains)
  }

  /// Whether the step's guards or outputs rest on one of the inputs.
  func reaches(_ step: StepPath) -> Bool { routes[step] != nil || steps.contains(step) }

  private mutating func routes(toPhasesAround step: Step) -> Set<StepPath> {
    var needed: Set<StepPath> = []
    let index = state.index
    for id in sequence(first: index.node(of: step.path) ?? index.root, next: { index[$0].parent })
      .dropFirst()
    {
      guard !index.isAlternative(id),
        let route = route(to: Reading(conditionsOf: index[id], in: state))
      else { continue }
      // Its changes must not start after the steps that follow it.
      if index.paths(in: id).contains(where: { index.step($0)?.changesHost == true }) { continue }
      phases.insert(index[id].name)
      needed.formUnion(route)
    }
    return needed
  }

  private func route(to step: Step) -> Set<StepPath>? {
    var reading = Reading(step, in: state, isStrict: true)
    let conditions = [step.when, step.condition].flatMap { $0?.names ?? [] }
    reading += Reading(conditions, in: step.environment, of: state)
    return route(to: reading)?.union([step.path])
  }

  /// Nil if no corrected input reaches it.
  private func route(to reading: Reading) -> Set<StepPath>? {
    let through = reading.writers.compactMap { routes[$0] }
    return reading.inputs.isDisjoint(with: inputs) && through.isEmpty ? nil : Set(through.joined())
  }
}

extension Step {
  /// The requirements of an action. For a question also its checks and, unless it names approvers, its conditions.
  var onlyGuards: Step {
    var step = self
    (step.action, step.validate, step.apply, step.user, step.outputs) = (nil, nil, nil, nil, [])
    (step.rollback, step.builtInRollbackChecks, step.parentsMode) = (.notNeeded, nil, nil)
    if changesHost { step.checks = [] }
    if !isReadOnlyGuard || answerers != nil {
      (step.when, step.condition, step.unless) = (nil, nil, [])
    }
    return step
  }
}
