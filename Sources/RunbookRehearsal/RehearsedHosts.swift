import RunbookCore
import RunbookEngine
import Synchronization

/// The state and the answers of the simulated hosts. They answer as the test says, and otherwise like hosts
/// on which everything works.
///
/// No code is run. An action that succeeds has taken effect, and the step's check reports whether it has,
/// unless the check always holds, like `true`.
///
/// A class, because the fleet and the rehearsal share the same hosts.
final class RehearsedHosts: Sendable {
  /// Something that happens to one action, once.
  enum Accident: Hashable, Sendable {
    /// The host loses power during the action: after it took effect (`isDone`), or before.
    case powerCut(isDone: Bool)
    case failure
    /// The action runs until it is cancelled, or for longer than anybody waits.
    case endless
  }

  struct State {
    /// The actions that took effect and were not undone, and since when.
    var done: [TestCase.Place: Timestamp] = [:]
    /// The tasks whose latest attempt is a rollback.
    var undoing: Set<TestCase.Place> = []
    /// How often each action was started.
    var starts: [TestCase.Place: Int] = [:]
    /// Outputs that were read but have no value in the test and no default.
    var missing: [MissingOutput] = []
    var asked: [Question: Timestamp] = [:]
    var accident: (place: TestCase.Place, purpose: Attempt.Purpose, Accident)?
  }

  struct Question: Hashable {
    var place: TestCase.Place
    var stage: ProbeStage
    var index: Int
  }

  private let test: TestCase
  private let steps: [StepPath: Step]
  private let clock: ManualClock
  private let purpose: @Sendable (AttemptKey) -> Attempt.Purpose?
  private let state: Mutex<State>

  /// - Parameter state: the initial state of the hosts.
  init(
    _ test: TestCase, _ plan: Plan, _ state: State, clock: ManualClock,
    purpose: @escaping @Sendable (AttemptKey) -> Attempt.Purpose?
  ) {
    self.test = test
    self.clock = clock
    self.purpose = purpose
    var steps: [StepPath: Step] = [:]
    plan.forEachStep { steps[$0.path] = $0 }
    self.steps = steps
    self.state = Mutex(state)
  }

  var now: State { state.withLock { $0 } }

  /// The state that decides a host's future answers for one step.
  struct Memory: Hashable {
    var isDone = false
    /// How many of the test's successive answers for the action are used up.
    var starts = 0
  }

  /// Returns nil while an accident is pending or an answer still depends on time.
  func memory(where isWanted: (TestCase.Place) -> Bool) -> [TestCase.Place: Memory]? {
    let now = now
    guard now.accident == nil else { return nil }
    var memory = now.done.filter { isWanted($0.key) }.mapValues { _ in Memory(isDone: true) }
    for answers in test.answers {
      let wait = (answers.requires + answers.unless).map(\.milliseconds).max() ?? 0
      let isWaiting =
        wait > 0
        && now.asked.contains { question, since in
          answers.fits(question.place.step, question.place.host) && clock.now() < since + wait
        }
      if isWaiting { return nil }
      guard answers.actions.count > 1 else { continue }
      for (place, starts) in now.starts where answers.fits(place.step, place.host) {
        memory[place, default: Memory()].starts = min(starts, answers.actions.count)
      }
    }
    return memory
  }

  func plan(_ accident: Accident, for place: TestCase.Place, _ purpose: Attempt.Purpose) {
    state.withLock { $0.accident = (place, purpose, accident) }
  }

  func answer(_ call: SimulatedFleet.Call) -> SimulatedFleet.Result {
    // A call without a step is for a lock. It succeeds, since nobody else holds one.
    guard let path = call.values["reprise_step"], let step = steps[path] else { return .init() }
    let place = TestCase.Place(path, on: call.values["host"], item: call.values["reprise_item"], delegate: call.values["reprise_delegate"])
    guard let probe = call.probe else { return act(step, place, call.key) }
    if probe.stage == .output { return .init(output: output(step.outputs[probe.index], place)) }
    let status = status(probe, step, place)
    // `not` swaps the two answers that a host can give.
    let raw = probe.isNegated && status < 2 ? 1 - status : status
    if raw == 1, probe.says != nil, probe.isNegated || probe.stage == .unless { return .init(output: "") }
    return .init(status: raw, output: raw == 1 ? "" : probe.says ?? "")
  }

  // MARK: - Questions

  private func status(_ probe: Exchange.Probe, _ step: Step, _ place: TestCase.Place) -> Int {
    state.withLock { state in
      let question = Question(place: place, stage: probe.stage, index: probe.index)
      let isDone = state.done[place] != nil
      let asked = state.asked[question] ?? clock.now()
      state.asked[question] = asked
      let checks: [Check]
      let given: [TestCase.Answer]
      var usual = true
      switch probe.stage {
      case .require:
        // After the action, this stage only asks whether the action's result is still unchanged.
        if isDone { return 0 }
        (checks, given) = (step.requires, self.given(place, \.requires))
      case .unless:
        usual = isDone
        (checks, given) = (step.unless, self.given(place, \.unless))
      case .check, .output:
        if state.undoing.contains(place) {
          let own = step.rollbackChecks
          let isIdle = own.indices.contains(probe.index) && own[probe.index].alwaysHolds
          return isIdle || !isDone ? 0 : 1
        }
        let isIdle =
          step.checks.indices.contains(probe.index) && step.checks[probe.index].alwaysHolds
        usual = isIdle || isDone || !step.changesHost || step.isApply ?? false
        (checks, given) = (step.checks, self.given(place, \.checks))
      }
      let position = checks.prefix(probe.index).count { $0.isAskedOnHost }
      guard given.indices.contains(position) else { return usual ? 0 : 1 }
      switch given[position] {
      case .bad(let status): return status
      case .good(let after):
        let since = state.done[place] ?? asked
        let isEarly = clock.now() < since + after
        return isEarly || !usual && probe.stage == .check ? 1 : 0
      }
    }
  }

  /// Whether the test says that a `check` of this task fails, even after its action.
  func failsCheck(at place: TestCase.Place) -> Bool {
    given(place, \.checks).contains { if case .bad = $0 { true } else { false } }
  }

  /// The test's answers for a task. Later entries override earlier ones.
  private func given<Answer>(
    _ place: TestCase.Place, _ answers: (TestCase.Answers) -> [Answer]
  ) -> [Answer] {
    test.answers.last { $0.fits(place.step, place.host) && !answers($0).isEmpty }.map(answers) ?? []
  }

  private func output(_ output: OutputDeclaration, _ place: TestCase.Place) -> String {
    let given = test.answers.last {
      $0.fits(place.step, place.host) && $0.outputs[output.name] != nil
    }
    if let value = given?.outputs[output.name] ?? output.defaultValue {
      return value.text
    }
    let missing = MissingOutput(
      step: place.step, host: place.host, name: output.name, type: output.type)
    state.withLock { if !$0.missing.contains(missing) { $0.missing.append(missing) } }
    return output.type.example.text
  }

  // MARK: - Actions

  private func act(
    _ step: Step, _ place: TestCase.Place, _ key: AttemptKey
  ) -> SimulatedFleet.Result {
    let purpose = purpose(key) ?? .forward
    let isIdle = purpose == .rollback && undoesNothing(step)
    let text = step.outputs.first { $0.source == nil }.map { output($0, place) } ?? ""
    return state.withLock { state in
      let accident = state.accident.flatMap {
        $0.place == place && $0.purpose == purpose ? $0.2 : nil
      }
      if accident != nil { state.accident = nil }
      let status: Int
      switch purpose {
      case .forward:
        state.undoing.remove(place)
        let number = state.starts[place, default: 0]
        state.starts[place] = number + 1
        status = accident == .failure ? 1 : Self.status(given(place, \.actions), number)
      case .rollback:
        state.undoing.insert(place)
        status = Self.status(given(place, \.rollbacks), 0)
      }
      let isEffective = status == 0 && !isIdle && !(step.isApply ?? false)
      let finish: @Sendable () -> Void = { [self] in
        guard isEffective else { return }
        self.state.withLock {
          $0.done[place] = purpose == .forward ? self.clock.now() : nil
        }
      }
      var result = SimulatedFleet.Result(status: status, output: text, effect: finish)
      switch accident {
      case .endless: result.looks = 1_000
      case .powerCut(let isDone):
        result.isCutShort = true
        result.effect = nil
        // The engine completes a handover, however far its script got.
        if isDone || purpose == .rollback && step.undoneBy != nil || purpose == .forward && step.action?.handover != nil, isEffective {
          state.done[place] = purpose == .forward ? clock.now() : nil
        }
      case .failure, nil: break
      }
      return result
    }
  }

  /// Whether the step's rollback, or every step of its `rollback` block, has only idle code.
  private func undoesNothing(_ step: Step) -> Bool {
    let undoers = step.undoneBy.map { block in steps.values.filter { $0.rollbackBlock == block } } ?? [step]
    return undoers.allSatisfy { if case .code(let code, _) = $0.rollback { code.isIdle } else { false } }
  }

  private static func status(_ answers: [TestCase.Answer], _ number: Int) -> Int {
    guard !answers.isEmpty, case .bad(let status) = answers[min(number, answers.count - 1)] else {
      return 0
    }
    return status
  }
}

extension TestCase.Place {
  init(_ id: TaskID, in state: RunState) {
    let site: Target = state.site(of: id)
    self.init(id.step, on: id.host, item: state.itemNumber(at: id.instance), delegate: site == id.target ? nil : site.name)
  }

  /// Each delegate has its own state, just as each item has. A test's answers are for all of them.
  fileprivate init(_ step: StepPath, on host: String?, item: String?, delegate: String?) {
    self.init(step, on: host, item: delegate.map { (item ?? "") + "@" + $0 } ?? item)
  }
}

extension TestCase.Answer {
  /// The delay before the answer becomes good.
  var milliseconds: Int { if case .good(let time) = self { time } else { 0 } }
}

/// An output that a run needs and for which neither the runbook nor the test has a value.
package struct MissingOutput: Hashable, Sendable {
  package var step: StepPath
  package var host: String?
  package var name: String
  package var type: ValueType

  /// The line to add to the test.
  package var line: String {
    let value =
      switch type {
      case .string: "\"…\""
      case .list: "[\"…\"]"
      case .int, .bool, .duration: type.example.text
      }
    return "output \(name) = \(value)"
  }
}

extension ValueType {
  var example: Value {
    switch self {
    case .string: .string("something")
    case .int: .int(1)
    case .bool: .bool(true)
    case .duration: .duration(1000)
    case .list: .list(["something"])
    }
  }
}

extension Value {
  /// As a program prints it, to be read as an output.
  fileprivate var text: String {
    if case .duration(let milliseconds) = self { "\(milliseconds)ms" } else { environmentText }
  }
}
