@testable import RunbookCore
@testable import RunbookRehearsal

/// Takes one run through drawn changes, and then to its end as a sensible person would. It tells the
/// auditor what it asked for.
struct Operator {
  private(set) var auditor: Auditor
  private(set) var story: [Story.Entry] = []
  private let venue: any Venue
  private var choices: Choices
  private var editor: Editor
  private var last: Reply = .stopped("")
  /// Hosts whose machine is lost, or is no longer the one that the run knows.
  private var doomed: Set<Int> = []
  private var lost: Set<Machine> = []
  private var leader = RunbookModel.head
  /// Every question that somebody has seen, and may still have on a screen.
  private var views: [QuestionView] = []
  /// Counts started scripts and new answers: a command that adds none has made no progress.
  private var progress = 0
  private var answered: Set<String> = []

  private var model: RunbookModel { auditor.model }
  private var isOver: Bool {
    if case .ended(let outcome) = last, outcome.isFinal { return true }
    return !auditor.findings.isEmpty
  }

  init(_ model: RunbookModel, seed: UInt64, venue: any Venue) {
    self.venue = venue
    choices = Choices(scrambling: ~seed)
    editor = Editor(model)
    var limit: [String] = []
    if choices.chance(1, in: 6) {
      limit = choices.some(of: model.members.map(\.name))
      if (try? model.compile(venue.setting, limit: limit)) == nil { limit = [] }
    }
    auditor = Auditor(model, limit: limit)
  }

  mutating func work() async throws {
    story.append(.runbook(model))
    var run = Command(verb: .run, sources: try sources(model))
    run.limit = auditor.limit
    // The program refuses such a limit otherwise.
    if let compiled = run.sources?.compiled,
      HostlessSteps(RunState(plan: compiled.plan, binding: compiled.binding)).foreseen != nil
    {
      run.overrides = [.skippedGuard]
    }
    try await perform(disturbed(run))
    for _ in 0..<choices.pick(1, 2, 3, 4) where !isOver { try await move() }
    try await finish()
    guard last == .ended(.succeeded), auditor.findings.isEmpty, choices.chance(1, in: 5) else {
      return
    }
    if let loss = drawLoss(), choices.chance(1, in: 2) { try await apply(loss) }
    try await rollBack()
    try await finish()
  }

  // MARK: - Changes

  private mutating func move() async throws {
    if choices.chance(1, in: 2), let change = drawChange() { try await apply(change) }
    if choices.chance(2, in: 3), let view = choices.chance(1, in: 2) ? views.last : views.first {
      try await approve(view)
    }
    let state = try await venue.state()
    var command = Command(verb: choices.chance(1, in: 15) ? .rollback : .resume)
    if choices.chance(1, in: 2) { command.without = hostsToLeave(in: state) }
    // A host that only seemed to be lost must not be contacted again either.
    if choices.chance(1, in: 10), healthy.count > 1 {
      let name = choices.pick(from: healthy).name
      if state.binding.host(name) != nil { command.without.append(name) }
    }
    if command.verb == .resume {
      switch choices.pick(0, 1, 1, 1, 1, 2, 2) {
      case 0:
        command.limit = choices.some(of: healthy.map(\.name))
        if (try? state.hosts(named: command.limit)) == nil { command.limit = [] }
      case 1: addEdit(to: &command, in: state)
      default: break
      }
    }
    try await perform(disturbed(command))
  }

  /// Hosts that are in the run and answer.
  private var healthy: [RunbookModel.Member] {
    model.members.filter { auditor.isSelected($0) && !doomed.contains($0.id) }
  }

  private mutating func drawChange() -> WorldChange? {
    guard model.steps.contains(where: \.isLasting), choices.chance(2, in: 3) else {
      return choices.chance(2, in: 3) ? drawLoss() : nil
    }
    return model.members.filter { $0.name != leader }.randomElement(using: &choices)
      .map { .elect($0.name) }
  }

  private mutating func drawLoss() -> WorldChange? {
    let candidates = Set(auditor.members.values).filter { member in
      !doomed.contains(member.id) && healthy.contains { $0.id != member.id }
    }
    return candidates.sorted { $0.name < $1.name }.randomElement(using: &choices)
      .map { .lose($0.machine) }
  }

  private mutating func disturbed(_ plain: Command) -> Command {
    var command = plain
    if choices.chance(4, in: 5) {
      command.killedAfter = Int.random(in: 0...choices.pick(8, 20, 50), using: &choices)
    }
    if command.without.isEmpty, command.verb == .run || command.sources == nil,
      choices.chance(1, in: 5)
    {
      command.change = drawChange().map { (Int.random(in: 1...30, using: &choices), $0) }
    }
    if choices.chance(1, in: 3) { command.staleViews = views }
    return command
  }

  /// Edits the files until they compile, reads the difference, and decides about each step in it.
  private mutating func addEdit(to command: inout Command, in state: RunState) {
    editor.leftBehind = auditor.leftBehind.union(
      command.without.compactMap { auditor.members[$0]?.id })
    for _ in 0..<5 where command.sources == nil {
      var edited = model
      let summary = editor.edit(&edited, &choices)
      let left = command.without
      let hasHost = healthy.contains { edited.members.contains($0) && !left.contains($0.name) }
      guard edited != model, edited.isWellFormed, hasHost else { continue }
      command.sources = try? sources(edited)
      if command.sources != nil { story.append(.edit(summary, edited)) }
    }
    for open in command.review(in: state)?.undecided ?? [] {
      if open.isGone || choices.chance(4, in: 5) {
        // The step's bare name would also declare its tasks in doubt done, which nobody has checked.
        let hasDoubt = !open.isGone && state.doubts.contains { $0.task.step == open.step }
        command.accepted += hasDoubt ? open.tasks.map(\.description) : [open.step]
      } else {
        command.rerun.append(open.step)
      }
    }
  }

  private func sources(_ model: RunbookModel) throws -> Command.Sources {
    let compiled = try model.compile(venue.setting, limit: auditor.limit)
    return Command.Sources(model: model, compiled: compiled, limit: auditor.limit)
  }

  // MARK: - The way to the end

  private mutating func finish() async throws {
    if !isOver, !healthy.contains(where: { $0.name == leader }), let next = healthy.first {
      try await apply(.elect(next.name))
    }
    var idleCommands = 0
    for _ in 0..<60 {
      if isOver { return }
      let before = progress
      var state = try await venue.state()
      if let view = QuestionView(of: state) {
        try await approve(view)
        state = try await venue.state()
      }
      var command = Command(verb: .resume, without: hostsToLeave(in: state), staleViews: [])
      // A failure may pass by itself, and the auditor is lenient after an override.
      if idleCommands > 0 {
        command.overrides = state.neededOverrides.filter {
          $0 == .missedStep || $0 == .skippedGuard
        }
      }
      if idleCommands == 1 {
        // A temporary change may be impossible to make again, for lack of a host or a value.
        let unmade = state.reinstated.filter { state.tasks[$0]?.hasFailed == true }
        command.skippedRollbacks = Set(unmade.map(\.step)).sorted()
      }
      if idleCommands == 2 {
        // A run may be unable to go forward, but it can always go back.
        guard auditor.lacksValue || !state.rollbacks.isEmpty else { break }
        command.verb = .rollback
      }
      try await perform(command)
      // An item that is tried again starts scripts, but a lost value stops it in the same place.
      state = try await venue.state()
      let readers: [TaskState] = state.tasks {
        if case .failed(.output)? = $0.outcome { true } else { false }
      }
      let isFutile = state.lacksOnlyLostValues || auditor.lacksValue && !readers.isEmpty
      idleCommands = progress == before || isFutile ? idleCommands + 1 : 0
      if !command.overrides.isEmpty { idleCommands = 0 }
      if idleCommands > 3 { break }
    }
    if !isOver { auditor.report(.endless, "the last command: \(last)") }
  }

  private mutating func rollBack() async throws {
    let without = hostsToLeave(in: try await venue.state())
    try await perform(disturbed(Command(verb: .rollback, without: without)))
  }

  private func hostsToLeave(in state: RunState) -> [String] {
    state.binding.hosts.map(\.name).filter { name in
      !Participation(of: .host(name), in: state).isLeftBehind
        && auditor.members[name].map { doomed.contains($0.id) } ?? false
    }
  }

  // MARK: - Acting

  private mutating func apply(_ change: WorldChange) async throws {
    story.append(.change(change))
    try await venue.apply(change)
    note(change)
  }

  private mutating func note(_ change: WorldChange) {
    switch change {
    case .elect(let name): leader = name
    case .lose(let machine):
      lost.insert(machine)
      doomed.formUnion(auditor.members.values.filter { $0.machine == machine }.map(\.id))
      auditor.noteOutage()
    }
  }

  private mutating func approve(_ view: QuestionView) async throws {
    try await venue.approve(view)
    audit([.approved(view.text)])
  }

  private mutating func perform(_ command: Command) async throws {
    audit(try venue.observations())
    story.append(.command(command))
    let events = try await venue.eventCount()
    let isUndoing: Bool =
      command.without.isEmpty
      ? false : try await !venue.state().tasks(where: \.isBeingUndone).isEmpty
    let reply = try await venue.perform(command)
    if let (_, change) = command.change { note(change) }
    if case .refused = reply {
      if try await venue.eventCount() != events {
        auditor.report(.refusal, "it was refused, but the journal has grown")
      }
    } else {
      noteAccepted(command, amidRollback: isUndoing)
    }
    audit(try venue.observations())
    story.append(.reply(reply))
    last = reply
    if case .ended(let outcome) = reply { auditor.checkEnd(outcome) }
    if let view = QuestionView(of: try await venue.state()), view != views.last {
      views.append(view)
    }
  }

  private mutating func noteAccepted(_ command: Command, amidRollback: Bool) {
    auditor.resumeLimit = command.verb == .resume ? command.limit : []
    for host in command.without { auditor.leaveBehind(host, amidRollback: amidRollback) }
    if !command.overrides.isEmpty { auditor.overrideMissedSteps() }
    guard command.verb == .resume, let edited = command.sources?.model else { return }
    for member in edited.members
    where auditor.members.values.contains(where: {
      $0.id == member.id && $0.machine != member.machine
    }) {
      doomed.insert(member.id)
    }
    doomed.formUnion(edited.members.filter { lost.contains($0.machine) }.map(\.id))
    let names = command.rerun.compactMap { $0.split(separator: "/").last.map(String.init) }
    let rerun = (model.steps + edited.steps).filter { names.contains($0.name) }
    auditor.adopt(edited, rerun: Set(rerun.map(\.id)))
  }

  private mutating func audit(_ observations: [Observation]) {
    for observation in observations {
      auditor.take(observation)
      story.append(.observation(observation))
      switch observation {
      case .began: progress += 1
      case .approved(let text): if answered.insert(text).inserted { progress += 1 }
      case .ended, .told: break
      }
    }
  }
}
