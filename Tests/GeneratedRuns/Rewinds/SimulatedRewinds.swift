import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

/// Does what `reprise run`, `resume` and `rollback` do without a terminal, on `DependentHosts`.
struct SimulatedRewinds: RewindVenue {
  private static let mostEvents = 5000

  let hosts = DependentHosts()
  /// What is on disk.
  private var runbook: RewindRunbook
  private var payloadEditedAt = Timestamp(milliseconds: 0)
  /// The file compiled with these inputs. One correction takes several commands.
  private var edit: (inputs: [String: String], adoption: Adoption, mark: String)?
  private(set) var simulation: Simulation
  private let commands = Commands()

  init(_ runbook: RewindRunbook, seed: UInt64) throws {
    self.runbook = runbook
    let (plan, binding) = try runbook.compile(runbook.files(), inputs: runbook.inputs)
    let start = RunState(plan: plan, binding: binding)
    simulation = Simulation(
      start, fleet: SimulatedFleet(seed: seed, answer: { [hosts] call, _ in hosts.run(call) }),
      clock: ManualClock())
    simulation.journal = MemoryJournal(MemoryJournal.Contents(state: start))
    simulation.files = SimulatedPayload(content: runbook.payload)
    simulation.options.reconnectFor = 2000
    // Comparing a driver's state with its events is costly.
    simulation.comparesStates = seed.isMultiple(of: 10)
  }

  /// The hosts after `reprise run --yes` without any trouble.
  static func freshRun(of runbook: RewindRunbook) async throws -> RewindOracle.FreshRun {
    var venue = try SimulatedRewinds(runbook, seed: 1)
    venue.simulation.options.confirmsAll = "test"
    var options = ResumeOptions()
    // A limit may leave a step before a point of no return without hosts.
    if !runbook.limit.isEmpty { options.overrides = [.skippedGuard] }
    let end = try await venue.simulation.drive(
      venue.opening(RewindCommand("run"), options, venue.simulation.state))
    return venue.hosts.world.withLock {
      .init(hasSucceeded: end == .ended(.succeeded), cells: $0.cells, deeds: $0.deeds)
    }
  }

  mutating func save(_ edited: RewindRunbook) {
    if edited.payload != runbook.payload {
      simulation.clock.advance(by: 1)
      payloadEditedAt = simulation.clock.now()
      simulation.files = SimulatedPayload(content: edited.payload)
    }
    (runbook, edit) = (edited, nil)
  }

  mutating func perform(_ command: RewindCommand, killedAfter: Int?) async throws -> PrintedScreen {
    let state = await simulation.state
    var options = ResumeOptions(command, state)
    var shown: [String] = []
    if command.corrects {
      let (review, mark) = try review(command, state)
      let text = CorrectionText(review.offer, commands: commands)
      shown = text.lines.map(\.plain)
      if let refusal = review.refusal {
        return .init(exit: .refused, lines: shown + ["\(refusal)"])
      }
      shown += review.problems.map { "\($0)" }
      if !review.problems.isEmpty, review.offer.rewinding == nil {
        return .init(exit: .refused, lines: shown)
      }
      let isAsSeen = command.values(of: "--seen").allSatisfy { $0 == review.mark(of: mark) }
      guard review.isSettled, isAsSeen, review.isEmpty || command.has("--yes") else {
        let given = ["--skip-rollback", "--input", "--override", "--limit", "--without"]
          .flatMap { option in command.values(of: option).map { " \(option) \($0)" } }.joined()
        let choices = CorrectionChoice.all(
          of: review.offer, mark: mark, isSkipping: command.has("--skip-rollback"))
        return .init(
          exit: .asksToChoose, lines: shown + text.lines(of: choices, given: given).map(\.plain))
      }
      options.correction = review
    }
    let opening: RunOpening
    do { opening = try self.opening(command, options, state) } catch {
      return .init(exit: .refused, lines: shown + ["\(error)"])
    }
    var screen = try await drive(opening, killedAfter: killedAfter)
    screen.lines = shown + screen.lines
    return screen
  }

  private mutating func review(_ command: RewindCommand, _ state: RunState) throws
    -> (CorrectionReview, mark: String)
  {
    var wish = CorrectionReview.Wish(
      rerun: command.tasks(of: "--rerun"), accepted: command.tasks(of: "--accept"),
      without: command.hosts(of: "--without"), rewinds: command.has("--rewind"),
      target: command.tasks(of: "--rewind-to").first)
    wish.skipped = command.tasks(of: "--skip-rollback")
    guard command.readsRunbook else {
      return (CorrectionReview(state, adopting: nil, wish: wish, by: "test"), Mark.of([]))
    }
    let inputs = state.corrected.binding.inputs.mapValues(\.inputText).merging(command.inputs) {
      $1
    }
    let edit = try edit(with: inputs)
    let files = changedFiles(in: state)
    return (
      CorrectionReview(state, adopting: edit.adoption, changedFiles: files, wish: wish, by: "test"),
      edit.mark
    )
  }

  private mutating func edit(with inputs: [String: String]) throws -> (
    adoption: Adoption, mark: String
  ) {
    if let edit, edit.inputs == inputs { return (edit.adoption, edit.mark) }
    let files = runbook.files()
    let (plan, binding) = try runbook.compile(files, inputs: inputs)
    let adoption = Adoption(plan: plan, binding: binding, sources: [:], by: "test")
    let mark = Mark.of(files.values.sorted() + inputs.map { $0 + "=" + $1 }.sorted())
    edit = (inputs, adoption, mark)
    return (adoption, mark)
  }

  private func changedFiles(in state: RunState) -> [UploadedFile] {
    UploadedFile.all(in: state).filter { file in
      file.checksum != runbook.payload && file.ownChangesEnd.map { $0 < payloadEditedAt } != false
    }
  }

  private func opening(_ command: RewindCommand, _ options: ResumeOptions, _ state: RunState) throws
    -> RunOpening
  {
    switch command.verb {
    case "run":
      let description = RunDescription(
        id: "sim", runbook: RewindRunbook.name, title: nil, operator: "test", machine: "here",
        limit: runbook.limit)
      return RunOpening(
        beginning: description, in: state, overrides: options.overrides, by: opener(state))
    case "rollback":
      let override: NoReturnOverride? = command.has("--past-point-of-no-return") ? .flag : nil
      return try RunOpening(
        rollingBack: state, override: override, without: options.without,
        overrides: options.overrides, by: opener(state))
    default:
      var opening = try RunOpening(resuming: state, options, by: opener(state))
      if !command.readsRunbook { opening.keep(changedFiles(in: opening.state)) }
      return opening
    }
  }

  private func opener(_ state: RunState) -> RunOpening.Opener {
    .init(process: 1, epoch: state.owner.epoch + 1, operator: "test", now: simulation.clock.now())
  }

  private func drive(_ opening: RunOpening, killedAfter: Int?) async throws -> PrintedScreen {
    let (journal, fleet) = (simulation.journal, simulation.fleet)
    await followOutages()
    let count = journal.contents.facts.count + opening.facts.count
    let last = count + (killedAfter ?? Self.mostEvents)
    await journal.crash(at: last)
    await journal.setKills { fleet.setEngineDead(true) }
    fleet.setEngineDead(false)
    var end = try await simulation.drive(opening)
    if end == .stopped(.rewound) {
      let state = await simulation.state
      let next = try RunOpening(resuming: state, .init(afterRewindOf: state), by: opener(state))
      // An opening is one transaction, which a kill can't tear.
      await journal.crash(at: max(last, journal.contents.facts.count + next.facts.count))
      end = try await simulation.drive(next)
    }
    if case .journalFailed(let error) = end, killedAfter == nil || error != .other("crash") {
      let events = journal.contents.facts.suffix(8).map { "\($0.event)".prefix(200) }
      throw TestFailure("the command does not end (\(error)):\n" + events.joined(separator: "\n"))
    }
    return await closing(end)
  }

  /// A script can't break the fleet that runs it, so an outage begins with the next commit.
  private func followOutages() async {
    let follow: @Sendable () -> Void = { [hosts, fleet = simulation.fleet] in
      let address = hosts.world.withLock { $0.unreachable }.map {
        RewindSetting().endpoint(of: $0).address
      }
      fleet.state.withLock { $0.lost = address.map { [$0] } ?? [] }
    }
    follow()
    await simulation.journal.setWatch { _, _ in
      follow()
      return true
    }
  }

  /// After a kill or a failed rollback, the operator asks `reprise show`.
  private func closing(_ end: DriveEnd) async -> PrintedScreen {
    let state = await simulation.state
    let status: RunSummary.State =
      switch end {
      case .ended(let outcome): .ended(outcome)
      case .stopped(let reason): .stopped(reason)
      case .journalFailed: state.outcome.map { .ended($0) } ?? .interrupted
      }
    let text = ClosingText(
      state, status: status, clock: .utc, commands: commands, now: simulation.clock.now(),
      evidence: .init())
    let lines = status == .ended(.rollbackFailed) ? text.linesForObserver : text.lines
    return PrintedScreen(exit: .init(status), lines: lines.map(\.plain))
  }
}

extension ResumeOptions {
  fileprivate init(_ command: RewindCommand, _ state: RunState) {
    self.init()
    rerun = command.tasks(of: "--rerun")
    accepted = command.tasks(of: "--accept")
    skippedRollbacks = command.tasks(of: "--skip-rollback")
    approved = command.tasks(of: "--approve").flatMap { name in
      name.fitting(state.index.steps.map { TaskID($0.path) }).map(\.step)
    }
    overrides = Set(command.values(of: "--override").compactMap(Safeguard.init))
    without = command.hosts(of: "--without")
    only = command.has("--limit") ? command.hosts(of: "--limit") : nil
    seen = command.corrects ? nil : command.values(of: "--seen").first
  }
}

extension Line {
  fileprivate var plain: String { spans.map(\.text).joined() }
}
