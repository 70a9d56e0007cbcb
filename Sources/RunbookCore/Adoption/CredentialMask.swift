/// Hides the credentials that a run holds outside its `secret` declarations: webhook URLs, the
/// values that they are built from, and passwords in URLs.
package struct CredentialMask {
  package static let hidden: String = "***"

  private var confidential: Set<String> = []

  /// Hides only passwords in URLs.
  package init() {}

  package init(_ plan: Plan, _ binding: Binding) {
    for receiver in plan.receivers ?? [] {
      if receiver.address.source.contains("/") { confidential.insert(receiver.address.source) }
      for name in receiver.address.names where receiver.environment < plan.environments.count {
        let value: Value? =
          switch plan.environments[receiver.environment].meanings[name] {
          case .input(let input)?: binding.inputs[input]
          case .literal(let literal)?: literal
          default: nil
          }
        guard case .string(let text)? = value, !text.isEmpty else { continue }
        // In `notify "$hook/$environment"`, an approver still has to see the environment.
        if text.contains("://") || !Self.isUsedBySteps(name, plan, binding) {
          confidential.insert(text)
        }
      }
    }
  }

  /// `value`, or the part of it that is safe to display.
  package func callAsFunction(_ value: String) -> String {
    let isConfidential = confidential.contains(value)
    guard let separator = value.firstRange(of: "://") else {
      return isConfidential ? Self.hidden : value
    }
    let authority = value[separator.upperBound...].prefix { !"/?# \n".contains($0) }
    let at = authority.lastIndex(of: "@")
    if isConfidential {
      let host = at.map { authority[$0...].dropFirst() } ?? authority
      return "\(value[..<separator.upperBound])\(host)/\(Self.hidden)"
    }
    return value.replacing(#/(:\/\/[^\/?# \n:]*:)[^\/?# \n]*@/#) { "\($0.1)\(Self.hidden)@" }
  }

  /// For the defaults of a runbook's inputs.
  package init(defaultsOf plan: Plan) {
    let defaults: [String: Value] = plan.inputs.reduce(into: [:]) { $0[$1.name] = $1.defaultValue }
    self.init(plan, Binding(hosts: [], groups: [:], inputs: defaults))
  }

  /// The value, or its masked text.
  package func callAsFunction(_ value: Value) -> Value {
    switch value {
    case .string(let text): .string(self(text))
    case .list(let items): .list(items.map { self($0) })
    default: value
    }
  }

  /// A longer text, such as a runbook's source.
  func scrub(_ text: String) -> String {
    Self()(confidential.reduce(text) { $0.replacing($1, with: self($1)) })
  }

  /// Whether a value has been copied from a screen, with its mask.
  package static func isMasked(_ value: String) -> Bool {
    value == hidden
      || value.contains("://") && (value.contains(":\(hidden)@") || value.hasSuffix("/" + hidden))
  }

  private static func isUsedBySteps(_ name: String, _ plan: Plan, _ binding: Binding) -> Bool {
    let index = PlanIndex(plan)
    let facets = StepFacets(plan: plan, binding: binding, index: index)
    return index.steps.contains { facets.of($0).worded.contains { $0.name == "$" + name } }
  }
}

extension PlanDifference.Part {
  /// The part without anything that either version of the runbook treats as a credential.
  func masked(by masks: [CredentialMask]) -> Self {
    func hide(_ text: String) -> String { masks.map { $0(text) }.first { $0 != text } ?? text }
    var part = Self(name: name, before: before.map(hide), after: after.map(hide))
    if before != after, part.before == part.after { part.after? += " (changed)" }
    return part
  }
}

extension Adoption {
  /// Without the receivers and the commands of secrets that an environment has put into the plan, and without private
  /// files or credentials. Whoever may read a run's events has no access to those, or to the service's configuration.
  package var withoutConfiguration: Adoption {
    func isOfRunbook(_ secret: SecretDeclaration) -> Bool {
      if case .command(let code) = secret.source { sources[code.origin.file] != nil } else { true }
    }
    var shown = withoutPrivateContent
    shown.plan.secrets = shown.plan.secrets.filter(isOfRunbook)
    shown.plan.receivers = shown.plan.receivers?.filter {
      sources[$0.origin.file] != nil && $0.secrets.allSatisfy(isOfRunbook)
        && !$0.address.source.contains("/")
    }
    let (mask, usual) = (CredentialMask(plan, binding), CredentialMask(defaultsOf: plan))
    shown.binding.inputs = binding.inputs.mapValues { mask($0) }
    for index in plan.inputs.indices {
      shown.plan.inputs[index].defaultValue = plan.inputs[index].defaultValue.map { usual($0) }
    }
    shown.sources = shown.sources.mapValues(usual.scrub)
    return shown
  }
}
