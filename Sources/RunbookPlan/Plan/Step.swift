/// A step: what is done on each host of its group, how it is judged and how it is undone.
package struct Step: Codable, Hashable, Sendable {
  package var path: StepPath
  package var name: String
  package var title: String?
  package var documentation = ""
  /// nil: on the machine that runs the engine.
  package var group: GroupID?
  /// `on any GROUP`: on one host of the group that can be reached.
  package var isOnAnyHost: Bool?
  /// `on DELEGATE for GROUP`: the tasks are those of `group`'s hosts, but their code runs on each host of this group.
  package var delegate: GroupID?
  /// `for GROUP` without `on`: the tasks are those of `group`'s hosts, but their code runs on the engine's machine.
  package var isDelegatedToEngine: Bool?
  /// `on GROUP where …`: only the hosts for which it holds when the step starts.
  package var condition: Expression?
  package var when: Expression?
  package var requires: [Check] = []
  package var unless: [Check] = []
  package var action: Action?
  package var checks: [Check] = []
  package var rollback: Rollback = .notNeeded
  package var outputs: [OutputDeclaration] = []
  package var retry: Retry?
  /// Milliseconds for the action, or for the answer to a question.
  package var timeout: Amount?
  /// `as "USER"`.
  package var user: Template?
  package var rerunIfInterrupted = false
  package var onFailure: FailurePolicy = .stop
  /// `keep nothing`: what the step's code prints is not journaled, except for `output … from` values.
  package var keepsNothing: Bool?
  /// `rollback at end`: the step is undone when its enclosing block ends, whatever the outcome.
  package var isUndoneAtEnd: Bool?
  /// `rollback at end or failure`: it is also undone when the run fails, and made again by a resume.
  package var isUndoneOnFailure: Bool?
  /// `rollback anytime`: the rollback is safe however far the action got, and safe to repeat.
  package var isUndoneAnytime: Bool?
  /// `apply CODE` of a step that changes files: run on the host after each change, until it succeeds.
  package var apply: Code?
  /// `validate CODE`: must accept the new file before it is installed.
  package var validate: Code?
  /// `parents`: the mode of the directories that a `write` or `upload` creates above its path.
  package var parentsMode: String?
  /// The permissions of the local files that its `content` comes from, if their group or others can't read them.
  package var sourceMode: Int?
  /// `rollback { check … }` of an action that undoes itself.
  package var builtInRollbackChecks: [Check]?
  /// The step's own outputs that its rollback reads, and that have no default.
  package var outputsInRollback: [String]?
  /// True for the step generated from a phase's `apply`. It acts on hosts where the phase changed files.
  package var isApply: Bool?
  /// The `rollback` block that has this step. Its code and its checks are then its `rollback`.
  package var rollbackBlock: StepPath?
  /// The `rollback` block that undoes this step, whose own rollback does nothing.
  package var undoneBy: StepPath?
  package var environment: Int
  /// Index of the name table for `as "$who"`, if the user was taken from a step of a part.
  package var userEnvironment: Int?
  package var origin: Origin

  package init(
    path: StepPath, name: String, title: String? = nil, documentation: String = "",
    group: GroupID? = nil, condition: Expression? = nil, when: Expression? = nil,
    requires: [Check] = [], unless: [Check] = [], action: Action? = nil, checks: [Check] = [],
    rollback: Rollback = .notNeeded, outputs: [OutputDeclaration] = [], retry: Retry? = nil,
    timeout: Amount? = nil, user: Template? = nil, rerunIfInterrupted: Bool = false,
    onFailure: FailurePolicy = .stop, keepsNothing: Bool? = nil, isUndoneAtEnd: Bool? = nil,
    apply: Code? = nil, validate: Code? = nil, builtInRollbackChecks: [Check]? = nil,
    isApply: Bool? = nil, environment: Int, userEnvironment: Int? = nil, origin: Origin
  ) {
    self.path = path
    self.name = name
    self.title = title
    self.documentation = documentation
    self.group = group
    self.condition = condition
    self.when = when
    self.requires = requires
    self.unless = unless
    self.action = action
    self.checks = checks
    self.rollback = rollback
    self.outputs = outputs
    self.retry = retry
    self.timeout = timeout
    self.user = user
    self.rerunIfInterrupted = rerunIfInterrupted
    self.onFailure = onFailure
    self.keepsNothing = keepsNothing
    self.isUndoneAtEnd = isUndoneAtEnd
    self.apply = apply
    self.validate = validate
    self.builtInRollbackChecks = builtInRollbackChecks
    self.isApply = isApply
    self.environment = environment
    self.userEnvironment = userEnvironment
    self.origin = origin
  }
}

/// A question with three answers: holds, does not hold, cannot tell.
package struct Check: Codable, Hashable, Sendable {
  package enum Subject: Codable, Hashable, Sendable {
    case code(Code, says: Template?)
    case tcp(Template)
    case http(Template, status: Int, says: Template?)
    case expression(Expression)
  }
  package var subject: Subject
  package var isNegated = false
  /// `for D`: milliseconds for which the check must hold without a break. Nil in older plans.
  package var length: Amount?
  /// `within D`: milliseconds to keep polling if the check does not hold at once.
  package var within: Amount?
  package var every: Amount?
  package var isLasting = false
  /// `else "what to do"`.
  package var remedy: Template?
  /// `else result`: the run's result explains a failure, and only a new run can change it.
  package var isVerdict: Bool?
  /// The outputs of its own step that it reads. Such a check runs after they have been read.
  package var ownOutputs: [String]?
  /// The check's source text on one line, for screens and reports.
  package var text: String
  package var origin: Origin

  package init(
    subject: Subject, isNegated: Bool = false, length: Amount? = nil, within: Amount? = nil,
    every: Amount? = nil, isLasting: Bool = false, remedy: Template? = nil, text: String,
    origin: Origin
  ) {
    self.subject = subject
    self.isNegated = isNegated
    self.length = length
    self.within = within
    self.every = every
    self.isLasting = isLasting
    self.remedy = remedy
    self.text = text
    self.origin = origin
  }
}

/// How a step is undone.
package enum Rollback: Codable, Hashable, Sendable {
  /// The step is read-only.
  case notNeeded
  /// `no rollback "why"`.
  case refused(String)
  /// A case rather than a flag, so that a version without it can't read the plan and roll back past it.
  indirect case noReturn(PointOfNoReturn)
  indirect case code(Code, checks: [Check])
  /// `write`, `stash` and `upload` undo themselves.
  case byAction
}

/// `output NAME [: TYPE] [= DEFAULT] [from CODE]`.
package struct OutputDeclaration: Codable, Hashable, Sendable {
  package var name: String
  package var type: ValueType = .string
  package var defaultValue: Value?
  package var source: Code?
  package var isByHost: Bool
  package var origin: Origin
  /// `lasting`: read again on resume and after each question.
  package var isLasting: Bool?
  /// `result`: the text that every view shows first when the run ends or stops.
  package var isResult: Bool?
  /// `fresh`: read again for the result, just before the run ends or stops.
  package var isFresh: Bool?
  /// `not secret`: journaled and shown, although its code or its step's action uses a secret.
  package var isNotSecret: Bool?
  /// `agreed`: all hosts must give the same value, which is then a single one.
  package var isAgreed: Bool?

  package init(
    name: String, type: ValueType = .string, defaultValue: Value? = nil, source: Code? = nil,
    isByHost: Bool, origin: Origin, isLasting: Bool? = nil
  ) {
    self.name = name
    self.type = type
    self.defaultValue = defaultValue
    self.source = source
    self.isByHost = isByHost
    self.origin = origin
    self.isLasting = isLasting
  }
}

/// `retry N [every D [up to D]]`: N attempts in all. Pauses in milliseconds.
package struct Retry: Codable, Hashable, Sendable {
  package var attempts: Amount
  package var every: Amount?
  package var upTo: Amount?

  package init(attempts: Amount, every: Amount? = nil, upTo: Amount? = nil) {
    self.attempts = attempts
    self.every = every
    self.upTo = upTo
  }
}

extension Step {
  /// False for a read-only step and for a question.
  package var changesHost: Bool {
    action != nil && question == nil
  }

  /// The step writes, moves or copies files, which triggers `apply`.
  package var changesFiles: Bool { action?.changesFiles ?? false }

  /// The action may start again after an interruption. Built-in actions find out on the host what is left to do, and
  /// an `apply` is pending until it has succeeded.
  package var isSafeToRepeat: Bool {
    guard case .run? = action else { return changesHost }
    return rerunIfInterrupted || isApply == true
  }

  /// The step's rollback runs after an action that did not succeed only if a `require` or an `unless` has preceded that
  /// action, or if a person says so.
  package var needsReasonToUndo: Bool {
    guard case .code = rollback, changesHost, undoneBy == nil else { return false }
    return !isSafeToRepeat && isUndoneAnytime != true && !hasIdleRollback
  }

  /// Its rollback is `true` or `:`, which destroys nothing and mends nothing.
  package var hasIdleRollback: Bool {
    guard case .code(let code, _) = rollback else { return false }
    return code.text == "true" || code.text == ":"
  }

  /// The text of the step's `confirm` or `ask`.
  package var question: Template? {
    switch action {
    case .confirm(let text, _)?, .ask(let text, _)?: text
    default: nil
    }
  }

  /// Who may answer the question; nil means anyone.
  package var answerers: Answerers? {
    switch action {
    case .confirm(_, let by)?, .ask(_, let by)?: by
    default: nil
    }
  }

  /// Every piece of code that the step runs on its host.
  package var codes: [Code] {
    var result = outputs.compactMap(\.source)
    for check in requires + unless + checks {
      if case .code(let code, _) = check.subject { result.append(code) }
    }
    return result + [action?.code, validate, apply].compactMap(\.self) + rollbackCodes
  }

  /// The runbook code that a rollback runs. For `write`, `stash` and `upload` that is `apply` and checks.
  package var rollbackCodes: [Code] {
    let code: Code? = if case .code(let code, _) = rollback { code } else { apply }
    return [code].compactMap(\.self)
      + rollbackChecks.compactMap { check in
        if case .code(let code, _) = check.subject { code } else { nil }
      }
  }

  /// The check that an answer or a failure names by its stage and position.
  package func check(_ stage: ProbeStage, _ position: Int, isRollback: Bool = false) -> Check? {
    let list: [Check] =
      switch stage {
      case .require: requires
      case .unless: unless
      case .check: isRollback ? rollbackChecks : checks
      case .output: []
      }
    return list.indices.contains(position) ? list[position] : nil
  }

  /// The checks that verify the rollback.
  package var rollbackChecks: [Check] {
    if case .code(_, let checks) = rollback { checks } else { builtInRollbackChecks ?? [] }
  }
}
