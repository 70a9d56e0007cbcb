import RunbookCore
import RunbookLanguage
import RunbookReport

/// Which inputs of a runbook a guest may set, and to what.
package struct GuestInputs {
  /// What a form offers for an input.
  package enum Freedom: Hashable, Sendable {
    case free
    /// The guest's invitation, or those of their groups, allow only these values.
    case fixed([String])
    /// It keeps its value.
    case closed
  }

  package let plan: Plan
  private let grants: [Rights.Grant]
  private let isLimited: Bool

  /// The environment's values count as defaults that are reserved.
  ///
  /// - Parameter run: the one that is being corrected.
  package init(
    _ plan: Plan, _ identity: RunIdentity, for guest: Invitations.Guest, run: RunState? = nil
  ) throws(CommandError) {
    let environment =
      if let run { try Environment.of(run) } else {
        try identity.environment.map(Environment.named)
      }
    var (plan, grants) = (
      plan, guest.grants(on: identity, startedBy: run?.description?.operator ?? guest.name)
    )
    if run == nil, let environment { plan = environment.applied(to: plan) }
    for (index, input) in plan.inputs.enumerated() {
      guard let text = environment?.inputs[input.name] else { continue }
      var constraint = input.constraint ?? InputConstraint()
      constraint.access = .reserved
      plan.inputs[index].constraint = constraint
      plan.inputs[index].defaultValue = input.value(of: text) ?? .string(text)
      grants.removeAll { input.value(of: $0.inputs[input.name] ?? text) != input.value(of: text) }
    }
    self.plan = plan
    self.grants = grants.filter { $0.roles.contains(.start) }
    isLimited = !guest.rights.isFull
  }

  package func freedom(of input: InputDeclaration) -> Freedom {
    let fixed = grants.compactMap { $0.inputs[input.name] }
    if fixed.count < grants.count, !isClosed(input) { return .free }
    return fixed.isEmpty ? .closed : .fixed(Set(fixed).sorted())
  }

  /// The inputs to pass on: those of `given` that differ from the values in effect, and those that the invitation fixes.
  ///
  /// - Parameter current: the inputs of a run that is being corrected.
  func admit(_ given: [String: String], current: [String: Value] = [:]) throws(RunLauncher.Refusal)
    -> [String: String]
  {
    if let name = Set(given.keys).subtracting(plan.inputs.map(\.name)).min() {
      throw RunLauncher.Refusal(kind: .invalid, reason: "\(plan.name) has no input `\(name)`.")
    }
    // An argument would silently end at the NUL.
    if given.values.contains(where: { $0.utf8.contains(0) }) {
      throw RunLauncher.Refusal(kind: .invalid, reason: "A value must not contain a NUL character.")
    }
    var first: RunLauncher.Refusal?
    for grant in grants.sorted(by: { $0.inputs.count < $1.inputs.count }) {
      do {
        return try admit(given, current: current, by: grant)
      } catch {
        first = first ?? error
      }
    }
    throw first ?? RunLauncher.Refusal(kind: .forbidden, reason: Role.start.lack)
  }

  private func admit(
    _ given: [String: String], current: [String: Value], by grant: Rights.Grant
  ) throws(RunLauncher.Refusal) -> [String: String] {
    var (passed, trusted) = ([String: String](), current)
    var chosen: [TemplateUse.Source: Value] = [:]
    for input in plan.inputs {
      let fixed = grant.inputs[input.name]
      guard let text = given[input.name] ?? fixed else { continue }
      // The command refuses a value that is not of the input's type, and says why.
      let value = input.value(of: text) ?? .string(text)
      if let fixed, text != fixed, value != input.value(of: fixed) {
        throw RunLauncher.Refusal(
          kind: .forbidden, reason: "Your invitation does not allow that value of `\(input.name)`.")
      }
      // A fixed value is always passed, so that a later default does not replace it.
      if fixed == nil, text == (current[input.name] ?? input.defaultValue)?.inputText { continue }
      if fixed == nil, isClosed(input) {
        throw RunLauncher.Refusal(
          kind: .forbidden,
          reason: "`\(input.name)` can only be set on the command line"
            + (input.constraint?.access == .reserved
              ? "." : ", or with an invitation that has no limits."))
      }
      passed[input.name] = text
      let isChoice = input.constraint?.choices != nil && input.allows(value)
      if fixed != nil || isChoice || value == input.defaultValue {
        trusted[input.name] = value
      } else {
        chosen[.input(input.name)] = value
      }
    }
    // A run's other values may come from the guest too, and two harmless values can be harmful together.
    let changed = Set(passed.filter { current[$0.key]?.inputText != $0.value }.keys)
    for input in plan.inputs where passed[input.name] == nil && isOpen(input, grant) {
      if let value = current[input.name], value != input.defaultValue {
        chosen[.input(input.name)] = value
      }
    }
    let values = GuestValues(plan: plan, given: chosen, inputs: trusted, isLimited: isLimited)
    if let problem = values.problem(with: Set(changed.map(TemplateUse.Source.input))) {
      throw RunLauncher.Refusal(kind: .invalid, reason: problem)
    }
    return passed
  }

  /// Whether each input has a default, or is given a value that it allows.
  func areValid(_ given: [String: String]) -> Bool {
    plan.inputs.allSatisfy { input in
      guard let text = given[input.name] else { return input.defaultValue != nil }
      return input.value(of: text).map(input.allows) == true
    }
  }

  private func isOpen(_ input: InputDeclaration, _ grant: Rights.Grant) -> Bool {
    grant.inputs[input.name] == nil && !isClosed(input) && input.constraint?.choices == nil
  }

  private func isClosed(_ input: InputDeclaration) -> Bool {
    input.constraint?.access == .reserved || input.constraint?.access == .restricted && isLimited
  }
}
