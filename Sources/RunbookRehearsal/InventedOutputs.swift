import RunbookCore

/// Makes up the outputs that a test does not give. Simulated hosts run no code, so only conditions read them.
///
/// Each output that a condition reads is tried with the values that the runbook's conditions mention, and keeps the one
/// with which the run gets furthest.
package struct InventedOutputs: Sendable {
  /// The test, with its made-up values.
  package private(set) var test: TestCase
  /// Set if no values were found with which a runbook without tests reaches its end.
  package private(set) var warning: RehearsalFinding?

  private struct Slot {
    let step: Step
    let output: OutputDeclaration
  }

  /// The value on the step's first host, and on the others.
  private typealias Choice = (first: Value, others: Value)

  /// The events that all tries together may have.
  private static let mostEvents: Int = 200_000

  /// - Parameter isWritten: the test comes from a file. It then relies on defaults, and fails if it is not met.
  package init(for given: TestCase, isWritten: Bool, _ plan: Plan, _ binding: Binding) async throws
  {
    self.test = given
    let plain = try await Rehearsal(given, plan, binding).run().run
    if isWritten, plain.missing.isEmpty { return }
    let conditions = Conditions(plan, binding)
    var slots: [Slot] = []
    plan.forEachStep { step in
      slots += step.outputs.filter { !isWritten || $0.defaultValue == nil }.map {
        Slot(step: step, output: $0)
      }
    }
    func test(_ choices: [Choice]) -> TestCase {
      var test = given
      test.answers =
        zip(slots, choices).flatMap { Self.answers($0, $1, conditions) } + given.answers
      return test
    }

    var choices: [Choice] = slots.map { $0.output.defaultValue ?? $0.output.type.example }.map {
      ($0, $0)
    }
    var best = try await Rehearsal(test(choices), plan, binding).run().run
    let open = slots.indices.filter { conditions.names.contains(slots[$0].output.name) }
    var events = 0
    var isImproved = true
    while isImproved {
      isImproved = false
      for position in open {
        for choice in conditions.choices(for: slots[position].output) where events < Self.mostEvents
        {
          var tried = choices
          tried[position] = choice
          let run = try await Rehearsal(test(tried), plan, binding).run().run
          events += run.facts.count
          guard Self.score(best, given).lexicographicallyPrecedes(Self.score(run, given)) else {
            continue
          }
          (best, choices, isImproved) = (run, tried, true)
        }
      }
    }

    let isMet = Expected(best).findings(given).isEmpty
    if isMet || !isWritten { self.test = test(choices) }
    guard !isMet, !isWritten,
      !open.isEmpty || plan.inputs.contains(where: { $0.defaultValue == nil })
    else { return }
    self.test.expectations.append(.init(subject: .ending(best.end.ending), origin: given.origin))
    warning = RehearsalFinding(
      isError: false,
      text: "with made-up values, the simulation does not reach the end\(best.end.reason)",
      remedy: "give the inputs and outputs that it needs in tests/\(plan.name).test")
  }

  private static func answers(_ slot: Slot, _ choice: Choice, _ conditions: Conditions) -> [TestCase
    .Answers]
  {
    var all = TestCase.Answers(step: slot.step.path)
    all.outputs[slot.output.name] = choice.others
    guard choice.first != choice.others, let host = conditions.hosts(of: slot.step.group).first
    else { return [all] }
    var first = all
    (first.hosts, first.outputs[slot.output.name]) = ([host], choice.first)
    return [all, first]
  }

  /// Better is: meeting the test, then more steps done, then more of a failed step's conditions passed.
  private static func score(_ run: Rehearsal.Run, _ test: TestCase) -> [Int] {
    let tasks = run.state.tasks.values
    let passed = tasks.map { task in
      switch task.outcome {
      case .failed(.require(let position))?: position
      case .failed(.check(let position))?: 100 + position
      default: task.hasSucceeded ? 200 : 0
      }
    }
    let steps = Set(tasks.filter(\.hasSucceeded).map(\.id.step))
    return [Expected(run).findings(test).isEmpty ? 1 : 0, steps.count, passed.reduce(0, +)]
  }

  /// What a plan's conditions and groups read, and the values that they compare it with.
  private struct Conditions {
    private(set) var names: Set<String> = []
    private var hostNames: [String: [String]] = [:]
    private var values: [Value]
    private let plan: Plan
    private let binding: Binding

    init(_ plan: Plan, _ binding: Binding) {
      (self.plan, self.binding) = (plan, binding)
      values = binding.inputs.sorted { $0.key < $1.key }.map(\.value)
      plan.forEachStep { step in
        let checks = (step.requires + step.unless + step.checks + step.rollbackChecks).compactMap {
          check in
          if case .expression(let expression) = check.subject { expression } else { nil }
        }
        for expression in checks + [step.when, step.condition].compactMap(\.self) {
          add(expression, step.environment)
        }
      }
      for case .sequence(_, let when?, let environment?) in PlanIndex(plan).nodes.map(\.kind) {
        add(when, environment)
      }
      for group in plan.groups {
        names.formUnion(group.selectors.map(\.name))
        if case .filtered(_, let condition, _, _) = group.selection {
          add(condition, group.environment)
        }
        if case .found(let within, let output) = group.selection {
          hostNames[output.name] = hosts(of: within)
        }
      }
    }

    private mutating func add(_ expression: Expression, _ environment: Int) {
      switch expression {
      case .literal(let value): values.append(value)
      case .column: break
      case .name(let name):
        for case .output(let output) in plan.environments[environment].meanings[name]?.pieces ?? []
        {
          names.insert(output.name)
        }
      case .not(let operand): add(operand, environment)
      case .and(let left, let right), .or(let left, let right), .compare(_, let left, let right):
        add(left, environment)
        add(right, environment)
      }
    }

    func hosts(of group: GroupID?) -> [String] {
      group.map { binding.groups[$0] ?? hosts(of: plan.group($0)?.within) } ?? []
    }

    func choices(for output: OutputDeclaration) -> [Choice] {
      let hosts = hostNames[output.name] ?? binding.hosts.map(\.name)
      let mentioned =
        (values + hosts.prefix(3).map(Value.string) + [.bool(true), .int(0), .string("")]).flatMap {
          value -> [Value] in
          switch value {
          case .int(let number): [number, number &+ 1, number &- 1].map(Value.int)
          case .duration(let length):
            [length, length &+ 1000, max(0, length &- 1000)].map(Value.duration)
          case .bool: [.bool(true), .bool(false)]
          case .string(let text): [value, .list([text])]
          case .list(let items): [value] + items.map(Value.string)
          }
        }
      let fitting = ([output.type.example] + mentioned).filter { $0.type == output.type }
        .withoutRepeats.prefix(30)
      let mixed =
        output.isByHost
        ? fitting.prefix(8).flatMap { first in fitting.prefix(8).map { (first, $0) } } : []
      return fitting.map { ($0, $0) } + mixed.filter { $0.0 != $0.1 }
    }
  }
}
