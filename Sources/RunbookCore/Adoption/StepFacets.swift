/// One property of a step, for display and comparison: `timeout`, `30s`.
package struct Facet: Hashable, Sendable {
  package var name: String
  package var text: String
  /// Compared, but never shown.
  private let hidden: String?

  package init(_ name: String, _ text: String, hiding hidden: String? = nil) {
    (self.name, self.text, self.hidden) = (name, text, hidden)
  }
}

/// Describes a step's behaviour as facets. Steps with equal facets behave the same, whatever their name or
/// position. Titles, documentation and source locations are not included.
struct StepFacets {
  let plan: Plan
  let binding: Binding
  let index: PlanIndex
  let shells: ShellDefinitions.Cache = .init()
  /// The groups that stand for one batch. Nil if a step is described together with its loops.
  var batched: Set<GroupID>?

  struct Behaviour {
    /// In the runbook's words, with the hosts and values that the step's names resolve to.
    var worded: [Facet]
    /// Complete, and shown for a difference that has no wording.
    var raw: [Facet]
    /// What the step is applied to: its group, whoever is in it, its inputs and its arguments. Two uses of one
    /// part differ only in this.
    var subject: [Facet]
  }

  /// Describes the step for one item or batch, whatever the others are.
  func inOneIteration(of step: StepPath) -> StepFacets {
    var facets = self
    facets.batched = Set(index.ids(around: step).compactMap { index[$0].loop?.group })
    return facets
  }

  func of(_ step: Step) -> Behaviour { of(step, StepContents(step)) }

  /// Before and after an edit. Reflection is slow, and most steps are untouched.
  func of(_ step: Step, and edited: Step, in other: StepFacets) -> (Behaviour, Behaviour) {
    let contents = StepContents(step)
    return (of(step, contents), other.of(edited, edited == step ? contents : StepContents(edited)))
  }

  private func of(_ step: Step, _ contents: StepContents) -> Behaviour {
    let names = names(in: step, contents)
    return Behaviour(
      worded: wording(of: step) + names, raw: contents.values, subject: subject(of: step, names))
  }

  private func subject(of step: Step, _ names: [Facet]) -> [Facet] {
    [Facet("on", step.group ?? "")]
      + names.compactMap { facet in
        switch plan.environments[step.environment].meanings[String(facet.name.dropFirst())] {
        case .group(let group)?: Facet(facet.name, group)
        case .input(let input)?: Facet(facet.name, "input " + input)
        case .literal?, .joined?, .output?: facet
        case .item?, .secret?, nil: nil
        }
      }
  }

  private func wording(of step: Step) -> [Facet] {
    var facets: [Facet] = []
    func add(_ name: String, _ text: String?) {
      if let text { facets.append(Facet(name, text)) }
    }
    let delegates: String = step.delegate.map { text(of: $0) + " for " } ?? ""
    add("on", step.group.map { (step.isOnAnyHost == true ? "any " : delegates) + text(of: $0) })
    add("delegated to", step.isDelegatedToEngine == true ? "this machine" : step.delegate.map { plan.group($0)?.name ?? $0 })
    add("where", step.condition.map(\.text))
    if batched == nil { facets += loops(around: step) }
    add("when", step.when.map(\.text))
    for check in step.requires { add("require", text(of: check)) }
    for check in step.unless { add("unless", text(of: check)) }
    if let masked = PrivateContent(of: step)?.maskedAction {
      facets.append(Facet(masked.name, masked.source, hiding: step.action?.source))
    } else {
      add(step.action?.name ?? "action", step.action?.source)
    }
    if step.changesFiles, step.action?.code != nil { add("content", "in backticks") }
    for check in step.checks { add("check", text(of: check)) }
    switch step.rollback {
    case .notNeeded, .byAction: break
    case .refused(let why): add("no rollback", why)
    case .noReturn(let point):
      add("point of no return", point.reason)
      add("overridden by", point.overrideFile?.source)
    case .code(let code, _): add("rollback", code.text)
    }
    for check in step.rollbackChecks { add("rollback check", text(of: check)) }
    if step.isUndoneAtEnd ?? false { add("rollback", step.isUndoneOnFailure == true ? "at end or failure" : "at end") }
    if step.isUndoneAnytime == true { add("rollback", "anytime") }
    add("parents", step.parentsMode)
    add("source mode", step.sourceMode.map { "0" + String($0, radix: 8) })
    add("validate", step.validate?.text)
    add("apply", step.apply?.text)
    for output in step.outputs { add("output", text(of: output)) }
    add(
      "retry",
      step.retry.map { retry in
        [retry.attempts, retry.every, retry.upTo].compactMap { $0?.text }.joined(separator: ", ")
      })
    add("timeout", step.timeout.map { $0.duration })
    add("as", step.user?.source)
    add("shell is", step.codes.first { !$0.text.hasPrefix("#!") }?.interpreter)
    if step.keepsNothing ?? false { add("keep", "nothing") }
    if step.rerunIfInterrupted { add("if interrupted", "rerun") }
    if step.onFailure != .stop { add("on failure", step.onFailure.rawValue) }
    return facets
  }

  /// All that steps may depend on without naming it: inputs, sources of secrets, `shell`, arguments of parts.
  var values: [Facet] {
    var facets = binding.inputs.sorted { $0.key < $1.key }.map {
      Facet("$" + $0, $1.environmentText)
    }
    facets += plan.allSecrets.map { Facet("$" + $0.id, $0.source.text, hiding: $0.source.command) }
    for table in plan.environments {
      facets.append(Facet("shell", table.shell))
      for (name, meaning) in table.meanings.sorted(by: { $0.key < $1.key }) {
        facets.append(facet(name, meaning))
      }
    }
    return facets
  }

  private func text(of check: Check) -> String {
    var text = check.text
    // `check.text` has only the first line of the code.
    if case .code(let code, let says) = check.subject {
      text = (check.isNegated ? "not " : "") + code.text + (says.map { " says " + $0.source } ?? "")
    }
    if let length = check.length { text += " for " + length.duration }
    if let within = check.within { text += " within " + within.duration }
    if let every = check.every { text += " every " + every.duration }
    return check.isLasting ? text + " lasting" : text
  }

  private func text(of output: OutputDeclaration) -> String {
    var text = output.name + ": " + output.type.rawValue
    if let value = output.defaultValue { text += " = " + value.environmentText }
    if let source = output.source { text += " from " + source.text }
    if output.isNotSecret == true { text += " not secret" }
    if output.isAgreed == true { text += " agreed" }
    if output.isLasting == true { text += " lasting" }
    if output.isFresh == true { text += " fresh" }
    return output.isResult == true ? text + " result" : text
  }

  /// Describes a group, with its hosts if they are known before the run.
  func text(of group: GroupID) -> String {
    guard let declaration = plan.group(group) else { return group }
    if batched?.contains(group) == true { return declaration.name }
    switch declaration.selection {
    case .found(let within, let output):
      return "\(declaration.name): those in output \(output.name) of " + text(of: within)
    case .filtered(let within, let condition, _, _):
      let meanings = plan.environments[declaration.environment].meanings
      let values = condition.names.compactMap { name in
        meanings[name]?.value(given: binding.inputs).map { ", \(name) = \($0.environmentText)" }
      }
      return "\(declaration.name): those with \(condition.text)\(values.joined()) of " + text(of: within)
    case .condition, .names:
      return declaration.name + ": " + (binding.groups[group] ?? []).joined(separator: " ")
    }
  }

  private func loops(around step: Step) -> [Facet] {
    var result: [Facet] = []
    var node = index.node(of: step.path)
    while let id = node {
      switch index[id].loop?.source {
      case .batches(let group, let sizes)?:
        result.append(Facet("rolling", text(of: group) + " by " + sizes.text))
      case .items(let source)?: result.append(Facet("for", source.text))
      case nil: break
      }
      node = index[id].parent
    }
    return result
  }

  // MARK: - Names

  /// The meanings of the names that the step reads, also through `shell`: a changed input default changes the step too.
  private func names(in step: Step, _ contents: StepContents) -> [Facet] {
    guard step.environment < plan.environments.count else { return [] }
    let table = plan.environments[step.environment]
    let template = TemplateReads(step, binding)
    let words = contents.names.union(template?.names ?? [])
    var facets: [Facet] = template?.facets ?? []
    let reads = StepReads(step, table)
    let inScripts = reads.readByScripts(Set(table.meanings.keys).intersection(binding.inputs.keys), in: plan)
    for (name, meaning) in table.meanings.sorted(by: { $0.key < $1.key }) {
      let isRead = NameTable.forms(of: name).contains { words.contains($0) || reads.reads($0, evenWithFallback: true) }
      guard isRead || inScripts.contains(name) else { continue }
      facets.append(facet(name, meaning))
      // The list has a line for each host of the steps that set the output.
      if case .output(let output) = meaning, output.isByHost, words.contains(name + "_by_host") {
        let groups = output.writers.compactMap { index.step($0)?.group }.map { text(of: $0) }
        facets.append(Facet("$\(name)_by_host", groups.joined(separator: ", ")))
      }
    }
    if contents.hasShellCode, let text = shells.definitions(of: step.environment, in: plan).text(reachedBy: words, of: step.codes) {
      facets.append(Facet("shell", text))
    }
    return facets + files(in: table, mentionedBy: words)
  }

  /// A facet for each file, so that a difference shows only the files that changed.
  private func files(in table: NameTable, mentionedBy words: Set<String>) -> [Facet] {
    plan.directories(in: table) { name in
      words.contains(name)
        || table.callers(of: name).contains { $0.isEmpty || words.contains($0) }
    }
    .sorted { $0.key < $1.key }
    .flatMap { name, directory in directory.files.map { Facet("$\(name)/\($0.path)", $0.text) } }
  }

  private func facet(_ name: String, _ meaning: NameTable.Meaning) -> Facet {
    let secret = plan.secrets.first { meaning == .secret($0.id) }
    return Facet("$" + name, text(of: meaning), hiding: secret?.source.command)
  }

  private func text(of meaning: NameTable.Meaning) -> String {
    switch meaning {
    case .literal(let value): return value.environmentText
    case .input(let input): return binding.inputs[input]?.environmentText ?? ""
    case .group(let group): return text(of: group) + (binding.lost?[group].map { ", outside the limit: " + $0.joined(separator: " ") } ?? "")
    case .output(let output): return "output " + output.name
    case .item(let variable): return "item " + variable
    case .joined(let pieces): return pieces.map { text(of: $0) }.joined()
    case .secret(let id): return plan.secrets.first { $0.id == id }.map(text(ofSecret:)) ?? "secret"
    }
  }

  /// With the values that its command reads, since they choose the secret.
  private func text(ofSecret secret: SecretDeclaration) -> String {
    secret.source.text
      + secret.variables(in: plan.environments, given: binding.inputs).map { ", \($0.name) = \($0.value)" }.joined()
  }
}

extension SecretDeclaration.Source {
  fileprivate var command: String? { if case .command(let code) = self { code.text } else { nil } }

  /// Where the secret comes from, never its value.
  var text: String {
    switch self {
    case .environment(let variable): "secret from env " + variable
    case .file(let path, let key): "secret from file \(path) \(key ?? "")"
    // Guests read differences, but not the service's configuration. The number only tells them two commands apart.
    case .command(let code) where !code.origin.file.hasSuffix(".runbook"):
      "secret from the configured command #" + String(code.text.utf8.reduce(UInt32(0)) { $0 &* 65599 &+ UInt32($1) } % 65521)
    case .command(let code): "secret from command " + code.text
    case .prompt: "secret"
    }
  }
}
