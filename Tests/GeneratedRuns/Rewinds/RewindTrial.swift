import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookRehearsal

/// One run of a `RewindRunbook`. Whenever it stops, its operator either corrects something or follows a printed command.
package struct RewindTrial {
  package struct Report: Sendable, CustomStringConvertible {
    package var findings: [RewindFinding] = []
    package var hasSucceeded = false
    package var hasRewound = false
    var story: [String] = []

    package var description: String {
      (story + findings.map(\.description)).joined(separator: "\n")
    }
  }

  /// What the operator or the hosts do without telling the oracle, which must then find it.
  package enum Cheat: CaseIterable, Sendable {
    case overlooksClosingLines, rewindsSecretly, passesThePoint, undrainsByHand, acceptsSecretly
    case losesRollbacks, neverChooses

    package var oracle: RewindFinding.Oracle {
      switch self {
      case .overlooksClosingLines: .fresh
      case .rewindsSecretly: .unasked
      case .passesThePoint: .pointOfNoReturn
      case .undrainsByHand: .drain
      case .acceptsSecretly: .requirement
      case .losesRollbacks: .restored
      case .neverChooses: .deadEnd
      }
    }
  }

  private static let mostCommands = 60

  private let cheat: Cheat?
  private var venue: RewindVenue
  private var oracle: RewindOracle
  private var choices: Choices
  private var report = Report()
  private var correctionsLeft: Int
  private var accidentsLeft = 4
  /// The commands that were followed since the run last got any further.
  private var futile: [RewindCommand] = []
  private var stepsSeen: [String] = []

  package static func run(seed: UInt64, cheat: Cheat? = nil) async throws -> Report {
    try await OneThread.run {
      var trial = try RewindTrial(seed: seed, cheat: cheat)
      do { try await trial.work() } catch { throw TestFailure("\(error)\n\(trial.report)") }
      trial.report.findings = trial.oracle.findings
      return trial.report
    }
  }

  private init(seed: UInt64, cheat: Cheat?) throws {
    var choices = Choices(scrambling: seed &* 11)
    let runbook = RewindRunbook(drawing: &choices)
    correctionsLeft = choices.pick(1, 1, 2, 2, 3)
    venue = try RewindVenue(runbook, seed: seed)
    oracle = RewindOracle(runbook)
    (self.choices, self.cheat) = (choices, cheat)
    report.story = [runbook.text, "zones \(runbook.zones)"]
    if cheat == .losesRollbacks { venue.hosts.world.withLock { $0.idleVerb = "unput" } }
  }

  private var cells: HostCells { venue.hosts.world.withLock { $0.cells } }

  private mutating func work() async throws {
    let screen = try await follow(from: try await type(RewindCommand("run test")))
    guard oracle.findings.isEmpty else { return }
    var named = screen.named
    if screen.exit == .succeeded {
      report.hasSucceeded = true
      oracle.judgeSuccess(
        cells, named: cheat == .overlooksClosingLines ? [] : named,
        against: try await RewindVenue.freshRun(of: oracle.runbook))
      guard oracle.findings.isEmpty, choices.chance(1, in: 2) else { return }
    } else {
      // A rollback knows no corrections, so only the operator knows what was kept.
      named = oracle.waived
      if screen.exit == .rolledBack {
        return oracle.judgeRollback(cells, named: named.union(screen.named))
      }
      try await judgeGivingUp(at: screen)
      guard oracle.findings.isEmpty, try !screen.commands("rollback").isEmpty else { return }
    }
    correctionsLeft = 0
    let flag = cheat == .passesThePoint ? " --past-point-of-no-return" : ""
    let undone = try await follow(
      from: try await type(RewindCommand("rollback sim" + flag)), isRollingBack: true)
    if undone.exit == .rolledBack {
      oracle.judgeRollback(cells, named: named.union(undone.named))
    } else if !undone.says("point of no return"), oracle.findings.isEmpty {
      oracle.add(.deadEnd, "the rollback does not end")
    }
  }

  /// Goes on until the run has ended, or no printed command gets it any further.
  private mutating func follow(from first: PrintedScreen, isRollingBack: Bool = false) async throws
    -> PrintedScreen
  {
    var screen = first
    futile = []
    for _ in 0..<Self.mostCommands {
      if screen.exit == .succeeded || screen.exit == .rolledBack || !oracle.findings.isEmpty
        || isRollingBack && screen.exit == .stopped
      {
        return screen
      }
      let open = try screen.commands("resume").filter { command in
        futile.count { $0 == command } < (command.has("--accept") ? 1 : 2)
      }
      let isHeld = open.isEmpty || screen.says("opened 0") || screen.says("Finish?")
      if screen.hasActed, correctionsLeft > 0, isHeld || choices.chance(2, in: 3) {
        screen = try await correct() ?? screen
        continue
      }
      guard !open.isEmpty else { return screen }
      var command = choose(from: open)
      if cheat == .neverChooses, !screen.hasActed {
        command = try RewindCommand("resume sim --adopt --yes")
      }
      futile.append(command)
      // The other decision about a step without a rollback is in the manual, not on the screen.
      if command.rewinds, choices.chance(1, in: 3) {
        command = try command.replacing("--rerun", with: "--accept")
      }
      screen = try await type(command)
      if screen.exit == .refused { oracle.add(.deadEnd, "`\(command)` is printed, but refused") }
    }
    oracle.add(.deadEnd, "\(Self.mostCommands) commands are not enough")
    return screen
  }

  /// A command that waives something makes the oracles lenient, so it is the rarer choice.
  private mutating func choose(from open: [RewindCommand]) -> RewindCommand {
    let strict = open.filter { !$0.has("--adopt") && !$0.has("--skip-rollback") }
    return choices.pick(from: open + strict + strict)
  }

  /// Returns nil if the run refuses, and the operator takes the correction back.
  private mutating func correct() async throws -> PrintedScreen? {
    correctionsLeft -= 1
    futile = []
    if !stepsSeen.isEmpty, choices.chance(1, in: 6) {
      let target = choices.pick(from: stepsSeen) + choices.pick("", "", "", "#2")
      let screen = try await type(RewindCommand("resume sim --rewind-to \(target) --yes"))
      return screen.exit == .refused ? nil : screen
    }
    let old = venue.runbook
    for _ in 0..<choices.pick(1, 1, 1, 2) {
      let (edited, what) = venue.runbook.corrected(&choices)
      venue.runbook = edited
      report.story.append("corrected: \(what)")
    }
    if venue.runbook.text != old.text { report.story.append(venue.runbook.text) }
    if venue.runbook.zones != old.zones { report.story.append("zones \(venue.runbook.zones)") }
    let inputs = venue.runbook.givenInputs.map { " --input \($0)=\($1)" }.sorted().joined()
    let screen = try await type(RewindCommand("resume sim --adopt --yes" + inputs))
    guard screen.exit == .refused else { return screen }
    if !screen.says("point of no return"), !old.rollsBack {
      oracle.add(.deadEnd, "the correction is refused, and no rewind is offered")
    }
    venue.runbook = old
    return nil
  }

  /// A run may be beyond saving because its runbook is, or because the operator has kept what does not fit.
  private mutating func judgeGivingUp(at screen: PrintedScreen) async throws {
    let isUndoneForGood =
      try screen.commands("resume").isEmpty && screen.hasActed
      && oracle.lineage.blocks.values.contains { $0.policy == .rollback && !$0.isLoop }
    if isUndoneForGood || screen.hasActed && !oracle.waived.isEmpty { return }
    let canSucceed = try await RewindVenue.freshRun(of: oracle.runbook).hasSucceeded
    if canSucceed || !screen.hasActed { oracle.add(.deadEnd, "no printed command leads on") }
  }

  private mutating func type(_ command: RewindCommand) async throws -> PrintedScreen {
    let (killedAfter, before) = (prepareAccident(), cells.values)
    report.story.append(
      "$ \(command)" + (killedAfter.map { "  # killed after \($0) events" } ?? ""))
    let screen = try await venue.perform(command, killedAfter: killedAfter)
    let (deeds, hadTrouble) = venue.hosts.world.withLock { world in
      defer { (world.deeds, world.trouble) = ([], nil) }
      return (world.deeds, world.hasHadTrouble)
    }
    report.story += deeds.map { "    \($0)" } + screen.lines.map { "  | " + $0 }
    guard screen.hasActed else { return screen }
    if hadTrouble || screen.exit == .killed { accidentsLeft -= 1 }
    if hadTrouble || screen.exit == .killed || cells.values != before || command.has("--approve") {
      futile = []
    }
    report.hasRewound = report.hasRewound || command.rewinds
    stepsSeen += deeds.compactMap(\.step).filter { !stepsSeen.contains($0) }
    oracle.note(try admitted(command), file: venue.runbook, deeds, screen)
    if cheat == .undrainsByHand {
      venue.hosts.world.withLock { world in
        for place in world.cells.drained { _ = world.cells.execute("undrain", [], at: place) }
      }
    }
    return screen
  }

  /// Arms the hosts for the next command. Returns after how many events it is killed, if it is.
  private mutating func prepareAccident() -> Int? {
    let accident = accidentsLeft > 0 ? choices.pick(0, 0, 1, 2) : 0
    let trouble = DependentHosts.Trouble(
      kind: choices.pick(.failsAtOnce, .failsAtOnce, .failsAfterwards, .failsAfterwards, .powerCut),
      countdown: Int.random(in: 0..<choices.pick(4, 12), using: &choices))
    let blocks = venue.runbook.blocks.filter { $0.fit != nil }
    let isOpen = correctionsLeft == 0 || venue.runbook.rollsBack
    venue.hosts.world.withLock { world in
      world.spared.formUnion(blocks.flatMap { [$0.id] + $0.chores.map(\.id) })
      (world.isOpen, world.hasHadTrouble) = (isOpen, false)
      world.trouble = accident == 1 ? trouble : nil
    }
    return accident == 2 ? Int.random(in: 0..<choices.pick(12, 40, 100), using: &choices) : nil
  }

  /// The command as the oracle hears of it.
  private func admitted(_ command: RewindCommand) throws -> RewindCommand {
    switch cheat {
    case .rewindsSecretly: try command.replacing("--rewind", with: "--adopt")
    case .acceptsSecretly: try command.replacing("--accept", with: "--rerun")
    default: command
    }
  }
}
