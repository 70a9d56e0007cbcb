/// Everything in a step that can affect its behaviour, found by reflection.
///
/// A property that is added to a step, a check or an action is therefore compared by `--adopt`
/// without further work. Only the exceptions are listed.
struct StepContents {
  /// Each value by its path: `retry.attempts.literal`.
  private(set) var values: [Facet] = []
  /// The names that its strings, conditions and amounts read, and the words of its code.
  private(set) var names: Set<String> = []
  private(set) var hasShellCode: Bool = false

  init(_ step: Step) { visit(step, at: "") }

  /// Properties that only name, place or describe something. `StepFacets` compares groups and
  /// environments by their content, since their identifiers depend on the step's position.
  private static let ignored: [ObjectIdentifier: Set<String>] = [
    ObjectIdentifier(Step.self): [
      "path", "name", "title", "documentation", "group", "delegate", "environment",
      "userEnvironment",
    ],
    ObjectIdentifier(Check.self): ["text", "remedy"],
    ObjectIdentifier(Code.self): ["file", "isPrivate"],
  ]

  private mutating func visit(_ value: Any, at path: String) {
    // The most common values need no mirror.
    if type(of: value) == Origin.self { return }
    if type(of: value) == String.self, let text = value as? String {
      return values.append(Facet(path, text))
    }
    let mirror = Mirror(reflecting: value)
    if mirror.displayStyle == .optional {
      if let wrapped = mirror.children.first { visit(wrapped.value, at: path) }
      return
    }
    switch value {
    case let code as Code:
      names.formUnion(SecretFlow.words(of: code.text))
      if code.isShell { hasShellCode = true }
    case let template as Template: names.formUnion(template.names)
    case let expression as Expression: names.formUnion(expression.names)
    case Amount.name(let name): names.insert(name)
    default: break
    }
    if mirror.children.isEmpty, mirror.displayStyle != .collection {
      values.append(Facet(path, value as? String ?? String(describing: value)))
    }
    let ignored = Self.ignored[ObjectIdentifier(mirror.subjectType)] ?? []
    for (position, child) in mirror.children.enumerated() {
      let label = child.label ?? String(position + 1)
      if ignored.contains(label) { continue }
      visit(
        child.value, at: path.isEmpty || label.hasPrefix(".") ? path + label : path + "." + label)
    }
  }
}
