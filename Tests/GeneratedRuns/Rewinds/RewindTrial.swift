import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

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
    case overlooksClosingLines, rewindsSecretly, passesThePoint, undrainsByHand, overridesSecretly
    case losesRollbacks, neverChooses

    package var oracle: RewindFinding.Oracle {
      switch self {
      case .overlooksClosingLines: .fresh
      case .rewindsSecretly: .unasked
      case .passesThePoint: .pointOfNoReturn
      case .undrainsByHand: .drain
      case .overridesSecretly: .requirement
      case .losesRollbacks: .restored
      case .neverChooses: .deadEnd
      }
    }
  }

  private static let mostCommands = 120

  private let cheat: Cheat?
  /// The operator names no way to take a correction, and always types the first printed command that goes on.
  private var takesFirstCommand = false
  private var venue: any RewindVenue
  /// What is on disk.
  private var file: RewindRunbook
  private var oracle: RewindOracle
  private var choices: Choices
  private var report = Report()
  private var correctionsLeft: Int
  private var accidentsLeft = 4
  /// The commands that were followed since the run last got any further.
  private var futile: [RewindCommand] = []
  /// The states of the hosts, and the approvals, that the operator has met since the last correction or accident.
  private var known: Set<AnyHashable> = []
  private var stepsSeen: [(title: String, chore: Int)] = []
  /// Whether the host that is unreachable stays so.
  private var isOutageFinal = false

  package static func run(seed: UInt64, cheat: Cheat? = nil, takesFirstCommand: Bool = false)
    async throws -> Report
  {
    try await OneThread.run {
      try await run(seed: seed, cheat: cheat, takesFirstCommand: takesFirstCommand) {
        try SimulatedRewinds($0, seed: seed)
      }
    }
  }

  /// - Parameter venue: gets the first version of the runbook.
  static func run(
    seed: UInt64, cheat: Cheat? = nil, takesFirstCommand: Bool = false,
    at venue: (RewindRunbook) throws -> any RewindVenue
  )
    async throws -> Report
  {
    var trial = try RewindTrial(seed: seed, cheat: cheat, at: venue)
    trial.takesFirstCommand = takesFirstCommand
    do { try await trial.work() } catch { throw TestFailure("\(error)\n\(trial.report)") }
    trial.report.findings = trial.oracle.findings
    return trial.report
  }

  private init(seed: UInt64, cheat: Cheat?, at place: (RewindRunbook) throws -> any RewindVenue)
    throws
  {
    var choices = Choices(scrambling: seed &* 11)
    let runbook = RewindRunbook(drawing: &choices)
    correctionsLeft = choices.pick(1, 1, 2, 2, 3)
    (venue, file) = (try place(runbook), runbook)
    oracle = RewindOracle(runbook)
    (self.choices, self.cheat) = (choices, cheat)
    report.story = [runbook.text]
    if cheat == .losesRollbacks { venue.hosts.world.withLock { $0.idleVerb = "unput" } }
  }

  private var cells: HostCells { venue.hosts.world.withLock { $0.cells } }

  private mutating func work() async throws {
    let start = try RewindCommand("run test" + Commands.limit(file.limit))
    let screen = try await follow(from: try await type(start))
    guard oracle.findings.isEmpty else { return }
    var named = screen.named
    if screen.exit == .succeeded {
      report.hasSucceeded = true
      for host in oracle.outages.leftBehind where !screen.says("\(host) was left behind") {
        oracle.add(.fresh, "the closing lines don't name \(host)")
      }
      oracle.judgeSuccess(
        cells, named: cheat == .overlooksClosingLines ? [] : named,
        against: try await SimulatedRewinds.freshRun(of: oracle.runbook))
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
      from: try await type(RewindCommand("rollback test" + flag)), isRollingBack: true)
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
    var askedInARow = 0
    (futile, known) = ([], [])
    for _ in 0..<Self.mostCommands {
      if screen.exit == .succeeded || screen.exit == .rolledBack || !oracle.findings.isEmpty
        || isRollingBack && screen.exit == .stopped
      {
        return screen
      }
      askedInARow = screen.hasActed ? 0 : askedInARow + 1
      if askedInARow > 1 { oracle.add(.deadEnd, "a printed choice leads to another choice") }
      let open = try ways(on: screen).filter { command in
        !screen.hasActed || futile.count { $0 == command } < (command.has("--accept") ? 1 : 2)
      }
      let isHeld = open.isEmpty || screen.says("opened 0") || screen.says("Finish?")
      if screen.hasActed, correctionsLeft > 0, isHeld || choices.chance(2, in: 3) {
        screen = try await correct() ?? screen
        continue
      }
      guard !open.isEmpty else { return screen }
      var command = choose(from: open)
      if cheat == .neverChooses, !screen.hasActed {
        command = try RewindCommand("resume test --adopt --yes")
      }
      futile.append(command)
      screen = try await type(command)
      if screen.exit == .refused { oracle.add(.deadEnd, "`\(command)` is printed, but refused") }
    }
    oracle.add(.deadEnd, "\(Self.mostCommands) commands are not enough")
    return screen
  }

  /// The printed commands that go on. The operator wants the correction, gives up only a host that is gone or removed, and vouches for
  /// no action that may not have run.
  private func ways(on screen: PrintedScreen) throws -> [RewindCommand] {
    let isUnverified =
      screen.says("may still be running there") || screen.says("you have undone it yourself")
      || screen.says("before it was known to have started")
    let gone = isOutageFinal ? venue.hosts.world.withLock { $0.unreachable } : nil
    let removed = Set(oracle.runbook.hosts).subtracting(file.hosts)
    return try
      (screen.commands("resume") + screen.commands("rollback").filter { $0.has("--without") })
      .filter { $0.hosts(of: "--without").allSatisfy { $0 == gone || removed.contains($0) } }
      .filter { (!$0.has("--accept") || !isUnverified) && !$0.has("--original") }
  }

  /// A command that waives something makes the oracles lenient, so it is the rarer choice.
  private mutating func choose(from open: [RewindCommand]) -> RewindCommand {
    if takesFirstCommand { return open[0] }
    // Going back at every failure would leave few runs that end with what they have kept.
    let forward = open.filter { !$0.corrects }
    let open = forward.isEmpty || forward == open || choices.chance(1, in: 4) ? open : forward
    let strict = open.filter { !$0.has("--adopt") && !$0.has("--skip-rollback") }
    let leaving = open.filter { $0.has("--without") }
    return choices.pick(from: open + strict + strict + leaving + leaving + leaving)
  }

  /// Returns nil if the run refuses, and the operator takes the correction back.
  private mutating func correct() async throws -> PrintedScreen? {
    correctionsLeft -= 1
    (futile, known) = ([], [])
    if !stepsSeen.isEmpty, choices.chance(1, in: 6) {
      let (title, chore) = choices.pick(from: stepsSeen)
      let step = oracle.lineage.chores[chore]?.stepName(title) ?? "other-\(chore)"
      let target = step + choices.pick("", "", "", "#2")
      let screen = try await type(RewindCommand("resume test --rewind-to \(target) --yes"))
      return screen.exit == .refused ? nil : screen
    }
    let old = file
    for _ in 0..<choices.pick(1, 1, 1, 2) {
      let (edited, what) = file.corrected(&choices)
      file = edited
      report.story.append("corrected: \(what)")
    }
    try venue.save(file)
    report.story.append(file.text)
    var withoutPayload = file
    withoutPayload.payload = old.payload
    if withoutPayload == old, choices.chance(1, in: 3) {
      let screen = try await type(RewindCommand("resume test"))
      // That refusal repeats the commands of the last screen.
      return screen.says("isDeadEnd") ? nil : screen
    }
    let inputs = file.givenInputs.map { " --input \($0)=\($1)" }.sorted().joined()
    let consent = takesFirstCommand ? "" : " --yes"
    let screen = try await type(RewindCommand("resume test --adopt" + consent + inputs))
    guard screen.exit == .refused else { return screen }
    // The message for a name that was in use asks for another.
    if !screen.says("point of no return"), !screen.says("nameTaken"), !old.rollsBack {
      oracle.add(.deadEnd, "the correction is refused, and no rewind is offered")
    }
    file = old
    try venue.save(old)
    return nil
  }

  /// A run may be beyond saving because its runbook is, or because something stays that does not fit: a change that
  /// the screen names as not undone, or one behind a point of no return.
  private mutating func judgeGivingUp(at screen: PrintedScreen) async throws {
    let affected = oracle.affected
    if file.chores.contains(where: { $0.kind == .require && affected.contains($0.id) }) { return }
    if screen.hasActed, screen.says("point of no return"), oracle.hasKept || !oracle.waived.isEmpty
    {
      return
    }
    let spoilt = oracle.lineage.following(screen.named)
    if screen.hasActed,
      screen.failed.contains(where: {
        spoilt.contains($0) || oracle.outages.splits($0, oracle.lineage, as: .directory)
      })
    {
      return
    }
    let canSucceed = try await SimulatedRewinds.freshRun(of: oracle.runbook).hasSucceeded
    if canSucceed || !screen.hasActed { oracle.add(.deadEnd, "no printed command leads on") }
  }

  private mutating func type(_ meant: RewindCommand) async throws -> PrintedScreen {
    let killedAfter = prepareAccident()
    known.insert(cells.values)
    let command = try postponing(meant)
    report.story.append(
      "$ \(command)" + (killedAfter.map { "  # killed after \($0) events" } ?? ""))
    let screen = try await venue.perform(command, killedAfter: killedAfter)
    let (deeds, hadTrouble, unreachable) = venue.hosts.world.withLock { world in
      defer { (world.deeds, world.trouble) = ([], nil) }
      return (world.deeds, world.hasHadTrouble, world.unreachable)
    }
    report.story += deeds.map { "    \($0)" } + screen.lines.map { "  | " + $0 }
    if let unreachable {
      report.story.append("\(unreachable) is unreachable" + (isOutageFinal ? " for good" : ""))
      oracle.noteOutage()
    }
    if unreachable != nil && !isOutageFinal || command != meant { (futile, known) = ([], []) }
    guard screen.hasActed else { return screen }
    if hadTrouble || screen.exit == .killed {
      accidentsLeft -= 1
      known = []
    }
    if known.insert(cells.values).inserted
      || command.has("--approve")
        && known.insert(screen.lines.filter { $0.hasPrefix("?") } + command.words.prefix(4))
          .inserted
    {
      futile = []
    }
    // After a rewind, the same questions and doubts come again.
    if command.rewinds { futile.removeAll { !$0.corrects } }
    // Without a host, a plain resume may get further.
    if command.has("--without") { futile.removeAll { !$0.has("--without") } }
    report.hasRewound = report.hasRewound || command.rewinds
    for deed in deeds {
      guard let title = deed.title, !stepsSeen.contains(where: { $0 == (title, deed.place.chore) })
      else { continue }
      stepsSeen.append((title, deed.place.chore))
    }
    oracle.note(try admitted(command), file: file, deeds, screen)
    if cheat == .undrainsByHand {
      venue.hosts.world.withLock { world in
        for place in world.cells.drained { _ = world.cells.execute("undrain", [], at: place) }
      }
    }
    return screen
  }

  /// Now and then the operator tries a command on one host first.
  private mutating func postponing(_ command: RewindCommand) throws -> RewindCommand {
    guard command.verb == "resume", !command.has("--limit"), accidentsLeft > 0, !isOutageFinal,
      choices.chance(1, in: 25)
    else { return command }
    accidentsLeft -= 1
    return try command.adding("--limit " + choices.pick(from: oracle.runbook.hosts))
  }

  /// Ends an outage, or plans one. A run loses at most one host, and never its last.
  private mutating func drawOutage(mayBegin: Bool) -> DependentHosts.Trouble.Kind? {
    if venue.hosts.world.withLock({ $0.unreachable != nil }) {
      if !isOutageFinal, choices.chance(1, in: 2) {
        venue.hosts.world.withLock { $0.unreachable = nil }
      }
      return nil
    }
    isOutageFinal = false
    guard mayBegin, choices.chance(1, in: 3) else { return nil }
    let hosts = oracle.runbook.hosts
    isOutageFinal = hosts.count > 1 && choices.chance(2, in: 3)
    return .outage(of: choices.pick(from: hosts + (isOutageFinal ? [] : ["lb"])))
  }

  /// Arms the hosts for the next command. Returns after how many events it is killed, if it is.
  private mutating func prepareAccident() -> Int? {
    let accident = accidentsLeft > 0 ? choices.pick(0, 0, 1, 2) : 0
    let trouble = DependentHosts.Trouble(
      kind: drawOutage(mayBegin: accident == 1)
        ?? choices.pick(.failsAtOnce, .failsAtOnce, .failsAfterwards, .failsAfterwards, .powerCut),
      countdown: Int.random(in: 0..<choices.pick(4, 12), using: &choices))
    let isOpen = correctionsLeft == 0 || file.rollsBack
    venue.hosts.world.withLock { world in
      (world.isOpen, world.hasHadTrouble) = (isOpen, false)
      world.trouble = accident == 1 ? trouble : nil
    }
    return accident == 2 ? Int.random(in: 0..<choices.pick(12, 40, 100), using: &choices) : nil
  }

  /// The command as the oracle hears of it.
  private func admitted(_ command: RewindCommand) throws -> RewindCommand {
    switch cheat {
    case .rewindsSecretly: try command.replacing("--rewind", with: "--adopt")
    case .overridesSecretly: try command.replacing("skipped-guard", with: "window")
    default: command
    }
  }
}
