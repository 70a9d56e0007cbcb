import RunbookCore
import RunbookEngine

/// One run over a simulated fleet, driven by as many engines as it takes.
package struct Simulation: Sendable {
  /// The run before its first event.
  private let start: RunState
  package var plan: Plan { start.plan }
  package var binding: Binding { start.binding }
  package let fleet: SimulatedFleet
  package var journal = MemoryJournal()
  package let clock: ManualClock
  package var options = DriveOptions()
  /// What `upload` copies.
  package var files: (any LocalFiles)?
  package var secrets: (any SecretReader)?
  package var observe: @Sendable (RunUpdate) -> Void = { _ in }
  /// Whether the state of each driver is compared with what its events make.
  package var comparesStates = true

  package init(_ plan: Plan, binding: Binding, fleet: SimulatedFleet) {
    self.init(RunState(plan: plan, binding: binding), fleet: fleet, clock: ManualClock())
  }

  package init(_ start: RunState, fleet: SimulatedFleet, clock: ManualClock) {
    self.start = start
    self.clock = clock
    self.fleet = fleet
  }

  private func opener(_ epoch: Int) -> RunOpening.Opener {
    RunOpening.Opener(process: 1, epoch: epoch, operator: "test", now: clock.now())
  }

  /// Starts the run, or resumes it where the journal holds one.
  package func drive(_ resumeOptions: ResumeOptions = ResumeOptions()) async throws -> DriveEnd {
    let state = await state
    guard state.description == nil else {
      return try await drive(
        try RunOpening(resuming: state, resumeOptions, by: opener(state.owner.epoch + 1)))
    }
    return try await drive(
      RunOpening(
        beginning: RunDescription(
          id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
        in: start, by: opener(1)))
  }

  /// Undoes the run as `reprise rollback` does.
  package func rollBack(override: NoReturnOverride? = nil) async throws -> DriveEnd {
    let state = await state
    return try await drive(
      try RunOpening(rollingBack: state, override: override, by: opener(state.owner.epoch + 1)))
  }

  /// Ends the run as `reprise cancel` does where nobody drives it.
  package func cancel() async throws -> DriveEnd {
    let state = await state
    return try await drive(try RunOpening(cancelling: state, by: opener(state.owner.epoch + 1)))
  }

  /// The state that a driver left is not the one that its events make.
  package struct StateDiffers: Error, CustomStringConvertible {
    package var description: String
  }

  /// - Parameter commands: what a person at the terminal tells the engine.
  package func drive(
    _ opening: RunOpening, commands: AsyncStream<OperatorCommand> = AsyncStream { $0.finish() }
  ) async throws -> DriveEnd {
    let driver = RunDriver(
      opening: opening, journal: journal, transport: fleet, clock: clock, secrets: secrets,
      files: files,
      options: options, commands: commands, observe: observe)
    let before = comparesStates ? await state : nil
    let known = journal.contents.facts.count
    let isSerial = withUnsafeCurrentTask { $0?.unownedTaskExecutor != nil }
    let end = await withTaskExecutorPreference(isSerial ? nil : OneThread()) { await driver.drive() }
    if let before { try checkInvariants(from: before, journal.contents.facts.dropFirst(known)) }
    if case .journalFailed = end { return end }
    guard comparesStates else { return end }
    let difference = await driver.state.difference(from: state)
    guard let difference else { return end }
    throw StateDiffers(description: "\(difference) differ from what the journal's events make")
  }

  /// A large run is checked only at its end, since each check scans all its tasks.
  private func checkInvariants(from start: RunState, _ facts: ArraySlice<Fact>) throws {
    var state = start
    for position in facts.indices {
      state.apply(facts[position])
      guard state.tasks.keys.count <= 200 || position == facts.indices.last, let broken = state.brokenInvariant else { continue }
      throw StateDiffers(description: "after \("\(facts[position].event)".prefix(200)), this does not hold: \(broken)")
    }
  }

  package func fold(_ facts: [Fact]) -> RunState {
    var state = start
    for fact in facts { state.apply(fact) }
    return state
  }

  package var state: RunState {
    get async {
      let contents = journal.contents
      return contents.state ?? fold(contents.facts)
    }
  }
}

extension RunState {
  /// The first part in which two states differ.
  fileprivate func difference(from other: RunState) -> String? {
    if tasks != other.tasks { return "tasks" }
    if attempts != other.attempts { return "attempts" }
    if steps != other.steps { return "steps" }
    if hosts != other.hosts { return "hosts" }
    if rollbacks != other.rollbacks { return "rollbacks" }
    if outputs != other.outputs { return "outputs" }
    if iterations != other.iterations { return "iterations" }
    if enteredScopes != other.enteredScopes || leftOutScopes != other.leftOutScopes {
      return "scopes"
    }
    return outcome == other.outcome ? nil : "outcomes"
  }
}
