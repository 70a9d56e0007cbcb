import RunbookPlan

/// Turns each step of a `rollback` block into one that has only a rollback. The run passes those without doing
/// anything, and so fixes their hosts and conditions before the change that they undo.
struct RollbackBlockLowering: FilePass {
  let scope: FileScope

  func lower(_ block: Scope, at keyword: SourceRange) -> Scope {
    func refuse(_ form: String, of name: String) {
      report(
        .misplacedForm, "\(form) is not allowed in a `rollback` block, as in `\(name)`", keyword,
        help: "its steps run one after the other, and have `run`, `check`, `timeout` and `as`")
    }
    func lower(_ body: [Statement], _ policy: FailurePolicy, in name: String) -> [Statement] {
      if policy != .stop { refuse("`on failure`", of: name) }
      return body.map { statement in
        switch statement {
        case .step(let step):
          if let form = Self.unsupportedForm(of: step) { refuse(form, of: step.path) }
          return .step(Self.deferred(step, in: block.path))
        case .scope(var phase):
          phase.body = lower(phase.body, phase.onFailure, in: phase.path)
          return .scope(phase)
        case .rolling(var loop):
          if loop.width != nil { refuse("`in parallel`", of: name) }
          loop.body = lower(loop.body, loop.onFailure, in: name)
          return .rolling(loop)
        case .forEach(var loop):
          loop.body = lower(loop.body, loop.onFailure, in: name)
          return .forEach(loop)
        case .parallel: refuse("`parallel`", of: name)
        case .firstOf: refuse("`first of`", of: name)
        case .group: break
        }
        return statement
      }
    }
    var result = block
    result.body = lower(block.body, block.onFailure, in: block.path)
    return result
  }

  /// A rollback stops at such a point, and so would not reach the block that undoes the steps after it.
  func checkPointsOfNoReturn(in body: [Statement], of syntax: BlockSyntax) {
    for case .phase(let phase) in syntax.statements where phase.value.isRollback {
      let path = position.prefix + phase.value.name.text
      var steps: [Step] = []
      Plan.forEachStep(in: body) { steps.append($0) }
      let later = steps.drop { $0.rollbackBlock != path }
      guard let point = later.first(where: { $0.pointOfNoReturn != nil }),
        later.contains(where: { $0.undoneBy == path })
      else { continue }
      report(
        .misplacedForm,
        "`\(point.path)` is a point of no return among the steps that this block undoes",
        phase.value.keyword, help: "put the block and those steps into a phase without the point")
    }
  }

  private static func deferred(_ step: Step, in block: StepPath) -> Step {
    var result = step
    let code = step.action?.code ?? Code(text: ":", origin: step.origin)
    result.rollback = .code(code, checks: step.checks)
    (result.action, result.checks) = (nil, [])
    (result.rerunIfInterrupted, result.isUndoneAnytime) = (
      false, step.rerunIfInterrupted ? true : nil
    )
    (result.rollbackBlock, result.undoneBy) = (block, nil)
    return result
  }

  private static func unsupportedForm(of step: Step) -> String? {
    let runs = if case .run? = step.action { true } else { false }
    let forms: KeyValuePairs<String, Bool> = [
      "an action other than `run`": step.action != nil && !runs,
      "`require`": !step.requires.isEmpty,
      "`unless`": !step.unless.isEmpty,
      "`output`": !step.outputs.isEmpty,
      "`retry`": step.retry != nil,
      "`on failure`": step.onFailure != .stop,
      "`on any`": step.isOnAnyHost == true,
      "`lasting`": step.checks.contains(where: \.isLasting),
      "`point of no return`": step.pointOfNoReturn != nil,
      "`rollback`": !step.rollbackCodes.isEmpty && step.undoneBy == nil,
    ]
    return forms.first(where: \.value)?.key
  }
}
