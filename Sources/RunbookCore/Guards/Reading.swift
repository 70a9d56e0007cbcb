/// The inputs and the outputs that a step or a decision reads, directly or through a group.
struct Reading {
  var inputs: Set<String> = []
  /// The steps that set those outputs.
  var writers: Set<StepPath> = []

  init(_ names: some Sequence<String>, in environment: Int, of state: RunState) {
    let names = Set(names)
    if names.isEmpty { return }
    for (name, meaning) in state.plan.environments[environment].meanings
    where !names.isDisjoint(with: NameTable.forms(of: name)) {
      for piece in meaning.pieces {
        switch piece {
        case .input(let input): inputs.insert(input)
        case .output(let output): writers.formUnion(output.writers)
        case .group(let group): self += Reading(group, state)
        case .literal, .secret, .item, .joined: break
        }
      }
    }
  }

  /// What a step reads once it runs: in its code, its checks, its scripts and the commands of its secrets.
  ///
  /// - Parameter isStrict: a name in code counts only where it is written as a variable.
  init(_ step: Step, in state: RunState, isStrict: Bool = false) {
    let table = state.plan.environments[step.environment]
    let (reads, known) = (StepReads(step, table), Set(table.meanings.keys.flatMap(NameTable.forms)))
    let names = known.filter {
      isStrict ? reads.reads($0, evenWithFallback: true) : reads.mentions($0)
    }
    .union(reads.readByScripts(known, in: state.plan))
    .union((step.requires + step.unless + step.checks).flatMap(\.names))
    self.init(names, in: step.environment, of: state)
    for secret in state.plan.allSecrets
    where names.contains(where: { table.meanings[$0] == .secret(secret.id) }) {
      guard case .command(let code) = secret.source else { continue }
      inputs.formUnion(
        Reading(SecretFlow.words(of: code.text), in: secret.environment, of: state).inputs)
    }
  }

  /// What the `when` and the `where` of a step or phase read.
  init(conditionsOf node: PlanIndex.Node, in state: RunState) {
    let step = state.index.step(node.name)
    self.init(
      [node.when?.condition, step?.condition].flatMap { $0?.names ?? [] },
      in: step?.environment ?? node.when?.environment ?? 0, of: state)
  }

  /// What gives a step or a loop its hosts or items.
  init(selectionOf node: PlanIndex.Node, in state: RunState) {
    self.init(node.loop?.items?.list.names ?? [], in: node.loop?.environment ?? 0, of: state)
    if let group = node.group { self += Reading(group, state) }
  }

  init(deciding node: PlanIndex.Node, in state: RunState) {
    self.init(conditionsOf: node, in: state)
    self += Reading(selectionOf: node, in: state)
  }

  private init(_ group: GroupID, _ state: RunState) {
    writers = Set(state.selectors(of: group).flatMap(\.writers))
    for declaration in state.lineage(of: group) {
      switch declaration.selection {
      case .condition(let condition), .filtered(_, let condition, _, _):
        // A column may have the name of the group itself.
        let meanings = state.plan.environments[declaration.environment].meanings
        let values = condition.names.filter {
          meanings[$0]?.value(given: state.binding.inputs) != nil
        }
        self += Reading(values, in: declaration.environment, of: state)
      case .names, .found: break
      }
    }
  }

  static func += (reading: inout Reading, other: Reading) {
    reading.inputs.formUnion(other.inputs)
    reading.writers.formUnion(other.writers)
  }

  func reads(outputsOf steps: Set<StepPath>) -> Bool { !writers.isDisjoint(with: steps) }
}
