/// Finds the secret outputs of a plan: outputs that may derive from a secret, and so are secrets too.
///
/// An output is secret if its `from` code mentions a secret or a secret output; a string output
/// also if its step's action does. Code only receives the secrets that it mentions, so no other
/// output can derive from one. The author can exempt an output with `not secret`.
package struct SecretFlow: Sendable {
  /// A secret output that code mentions.
  package struct Reading: Hashable, Sendable {
    /// The name as written in the code.
    package var name: String
    package var reference: OutputReference
    /// As `$NAME_by_host`: the values of all hosts.
    package var isList: Bool
  }

  /// The secret outputs, by step and name; `host` is always nil.
  package private(set) var outputs: Set<OutputSlot> = []
  /// Steps whose action gets a secret.
  package private(set) var takingActions: Set<StepPath> = []
  private var readings: [StepPath: [Reading]] = [:]

  private enum Mention: Sendable {
    case secret
    case output(Reading)
  }
  /// The parts of a step that can pass a secret on. Copying whole steps would be expensive.
  private struct Giver {
    var path: StepPath
    var environment: Int
    var action: Code?
    var outputs: [OutputDeclaration]

    init(_ step: Step, _ action: Code?) {
      path = step.path
      environment = step.environment
      self.action = action
      outputs = step.outputs
    }
  }
  /// The name under which the code of one environment reads an output.
  private struct Reader: Sendable {
    var environment: Int
    var name: String
    var reference: OutputReference
  }
  /// Per environment: the names of secrets and secret outputs.
  private var words: [WordTable] = []
  /// Indexed by the numbers stored in `words`.
  private var mentions: [Mention] = []
  /// Per environment: mentions in `shell` outside any function, which reach all shell code.
  private var shellMentions: [[Mention]] = []
  /// Per environment: the `shell` functions that lead to a mention.
  private var functions: [WordTable] = []
  private var functionNumbers: [[String: Int]] = []
  /// Indexed by the numbers stored in `functions`.
  private var functionMentions: [[Mention]] = []
  private var tables: [NameTable] = []
  /// The names under which each output is read. Built when the first secret output is found.
  private var readers: [OutputSlot: [Reader]]?

  /// A flow without secret outputs.
  package init() {}

  package init(_ plan: Plan) {
    guard Self.isNeeded(plan) else { return }
    prepare(plan)
    var givers: [Giver] = []
    plan.forEachStep { step in
      let action = step.action.flatMap { $0.code ?? $0.contentNames }
      if action != nil || !step.outputs.isEmpty { givers.append(Giver(step, action)) }
    }
    // Repeat until nothing changes: in a hand-built plan, a reader may come before its writer.
    var known = -1
    while known < outputs.count + takingActions.count {
      known = outputs.count + takingActions.count
      for giver in givers { mark(giver, in: plan) }
    }
    guard !outputs.isEmpty else { return }
    plan.forEachStep { step in
      var found: Set<Reading> = []
      for code in step.secretReaders {
        forEachMention(in: code, of: step.path, step.environment) {
          if case .output(let reading) = $0 { found.insert(reading) }
        }
      }
      let own = (step.outputsInRollback ?? []) + step.checks.flatMap { $0.ownOutputs ?? [] }
      for code in step.codesAfterOutputs {
        forEachMention(in: code, of: nil, step.environment) {
          if case .output(let reading) = $0,
            reading.reference.defaultValue != nil || own.contains(reading.name)
              || StepReads(code, plan.environments[step.environment])
                .reads(reading.name, evenWithFallback: true)
          {
            found.insert(reading)
          }
        }
      }
      if !found.isEmpty { readings[step.path] = found.sorted { $0.name < $1.name } }
    }
  }

  /// False for a plan in which no code can get a secret.
  package static func isNeeded(_ plan: Plan) -> Bool {
    plan.environments.contains { table in
      table.meanings.values.contains {
        if case .secret = $0 { return true }
        return false
      }
    }
  }

  package func contains(_ step: StepPath, _ output: String) -> Bool {
    outputs.contains(OutputSlot(step: step, name: output))
  }

  package func contains(_ reference: OutputReference) -> Bool {
    reference.writers.contains { contains($0, reference.name) }
  }

  /// The secret outputs that the code of a step mentions.
  package func readings(of step: StepPath) -> [Reading] { readings[step] ?? [] }

  /// Everything in code that may be a name.
  package static func words(of text: String) -> Set<String> {
    Set(text.utf8.split { !isWordByte($0) }.map { String(Substring($0)) })
  }

  // MARK: - Finding out

  private mutating func prepare(_ plan: Plan) {
    for _ in plan.environments {
      words.append(WordTable())
      shellMentions.append([])
      functions.append(WordTable())
      functionNumbers.append([:])
    }
    tables = plan.environments
    for (environment, table) in plan.environments.enumerated() {
      for (name, meaning) in table.meanings {
        if case .secret = meaning { add(name, .secret, to: environment) }
      }
    }
  }

  private mutating func add(_ word: String, _ mention: Mention, to environment: Int) {
    words[environment].add(word, mentions.count)
    mentions.append(mention)
    let callers = tables[environment].callers(of: word)
    for caller in callers {
      if caller.isEmpty {
        shellMentions[environment].append(mention)
      } else if let number = functionNumbers[environment][caller] {
        functionMentions[number].append(mention)
      } else {
        functionNumbers[environment][caller] = functionMentions.count
        functions[environment].add(caller, functionMentions.count)
        functionMentions.append([mention])
      }
    }
  }

  private mutating func mark(_ step: Giver, in plan: Plan) {
    if let action = step.action, takes(action, step) { takingActions.insert(step.path) }
    for output in step.outputs {
      guard let source = output.source, output.isNotSecret != true else { continue }
      let fromAction = [.string, .list].contains(output.type) && takingActions.contains(step.path)
      if fromAction || takes(source, step) {
        insert(OutputSlot(step: step.path, name: output.name), in: plan)
      }
    }
  }

  /// Marks the output as secret: from now on, mentioning it counts as mentioning a secret.
  private mutating func insert(_ output: OutputSlot, in plan: Plan) {
    guard outputs.insert(output).inserted else { return }
    let all = readers ?? Self.readers(in: plan)
    readers = all
    for reader in all[output] ?? [] {
      let reading = Reading(name: reader.name, reference: reader.reference, isList: false)
      add(reader.name, .output(reading), to: reader.environment)
      guard reader.reference.isByHost else { continue }
      let list = Reading(
        name: reader.name + "_by_host", reference: reader.reference, isList: true)
      add(list.name, .output(list), to: reader.environment)
    }
  }

  private static func readers(in plan: Plan) -> [OutputSlot: [Reader]] {
    var readers: [OutputSlot: [Reader]] = [:]
    for (environment, table) in plan.environments.enumerated() {
      for (name, meaning) in table.meanings {
        guard case .output(let reference) = meaning else { continue }
        for writer in reference.writers {
          readers[OutputSlot(step: writer, name: reference.name), default: []].append(
            Reader(environment: environment, name: name, reference: reference))
        }
      }
    }
    return readers
  }

  /// Whether the code receives a secret or a secret output.
  private func takes(_ code: Code, _ step: Giver) -> Bool {
    var isTaking = false
    forEachMention(in: code, of: step.path, step.environment) { _ in isTaking = true }
    return isTaking
  }

  /// - Parameter step: the step whose own outputs are left out; nil to leave out none.
  private func forEachMention(
    in code: Code, of step: StepPath?, _ environment: Int, _ body: (Mention) -> Void
  ) {
    func pass(_ mention: Mention) {
      switch mention {
      case .secret: body(mention)
      case .output(let reading):
        // `step` does not read its own output, even if the name appears in its code.
        if !reading.reference.writers.contains(where: { $0 == step }) { body(mention) }
      }
    }
    words[environment].forEach(in: code.text) { pass(mentions[$1]) }
    guard code.isShell else { return }
    shellMentions[environment].forEach(pass)
    functions[environment].forEach(in: code.text) { functionMentions[$1].forEach(pass) }
  }
}

extension Step {
  /// All of the step that gets the secrets which it mentions.
  package var secretReaders: [Code] { codes + [action?.contentNames].compactMap(\.self) }
}
