import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise archive --older-than AGE --to DIR`
struct ArchiveCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "archive", abstract: "Move old runs to an archive and shrink the state.",
    discussion: """
      reprise archive --older-than 90d --to /srv/archive --dry-run
      reprise archive --older-than 90d --to /srv/archive
      reprise runs --state /srv/archive

      Moves runs that succeeded, were rolled back or were closed. Runs that can be resumed stay, \
      and so does the latest success of each runbook. A run is deleted only after its copy is on \
      disk and verified, so the command can be interrupted and repeated.

      With --clean-hosts, the runs' directories and file backups are first removed from their \
      hosts, which prevents their rollback. A run stays while a host has files that it set aside. \
      It waits for an unreachable host (exit 69) until it is twice as old.

      The archive is a state directory, and may already hold runs. Exits with 73 if a run stays \
      because it is damaged or differs from the archive's copy.
      """)

  static let isOutputOnly = false

  @Option(help: ArgumentHelp("Time since a run's end, such as 90d or 12h.", valueName: "age"))
  var olderThan: String
  @Option(help: ArgumentHelp("The archive; created if it is missing.", valueName: "dir"))
  var to: String
  @Flag(help: "Use an archive for each month of the runs' ends, such as DIR/2027-01.") var byMonth:
    Bool = false
  @Flag(help: "Remove what the runs have left on their hosts.") var cleanHosts: Bool = false
  @Flag(help: "Only show what would be moved.") var dryRun = false
  @Flag(help: "One JSON object per run of that age (\(Documents.json)).") var json = false
  @OptionGroup(title: "With --clean-hosts") var hosts: HostOptions
  @OptionGroup var common: CommonOptions

  /// In milliseconds. A plain number counts days, as it does for `gc`.
  private var age: Int? {
    guard let days = Int(olderThan.last == "d" ? String(olderThan.dropLast()) : olderThan) else {
      return Value.milliseconds(of: olderThan)
    }
    return (0...100_000).contains(days) ? days * 86_400_000 : nil
  }

  func validate() throws {
    if age == nil { throw ValidationError("--older-than takes an age, such as 90d or 12h") }
    if to.isEmpty || to.contains("://") || StateLocation.isDatabase(to) {
      throw ValidationError("--to takes a directory")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let directory = Path.whole(to)
    guard !store.isStored(in: directory) else {
      throw CommandError.usage("\(to) is the state itself", help: "choose another directory")
    }
    let (age, now) = (age ?? 0, SystemClock().now())
    let progress = Person.isServed ? nil : ProgressNotice()
    defer { progress?.end() }
    let candidates = try await ArchiveCandidates(in: store, olderThan: age, now: now)
    func archive(for run: RunSummary) -> String {
      byMonth ? Path.join(directory, String(run.lastEvent.rfc3339.prefix(7))) : directory
    }
    var archives = Archives(of: store)
    // An earlier release may have moved runs there that this state has no list of.
    if !dryRun, TextFile.exists(Path.join(directory, "reprise.sqlite")) {
      _ = try await archives.open(directory)
    }
    var runs = try await RunCursor(candidates.query, in: store, isOldestFirst: true)
    // An archive that can't be written must not cost any run its backups.
    var ahead = runs
    while cleanHosts, !dryRun, let run = try await ahead.next() {
      if candidates.isMovable(run) { _ = try await archives.open(archive(for: run)) }
    }
    let traces =
      cleanHosts ? ExpiredTraces(of: candidates, in: store, overdue: now + -2 * age) : nil
    var status = try await traces?.remove(isDryRun: dryRun, hosts, common, progress) ?? .done
    var (seen, moved) = (0, [String: Int]())
    while let run = try await runs.next() {
      if seen.isMultiple(of: 100) { progress?.begins("archiving run \(seen + 1) of \(runs.count)") }
      seen += 1
      let place = archive(for: run)
      var obstacle = candidates.obstacle(for: run)
      if obstacle == nil { obstacle = await traces?.obstacle(for: run) }
      if obstacle == nil, !dryRun { obstacle = try await archives.open(place).move(run) }
      write(run, obstacle)
      if obstacle == nil { moved[place, default: 0] += 1 }
      if [.damaged, .conflict].contains(obstacle) { status = .state }
    }
    try await archives.finish()
    progress?.end()
    if moved.isEmpty { say([Line("No runs to archive.")]) }
    for (place, count) in moved.sorted(by: <) { summarize(moved: count, to: place) }
    // The server has the state open.
    if !dryRun, !Person.isServed { try await shrink(store) }
    return status
  }

  @MainActor private func write(_ run: RunSummary, _ obstacle: ArchiveObstacle?) {
    guard !json else {
      return Output.standard.writeJSON {
        $0.fields(
          ("run", run.id), ("runbook", run.runbook), ("movable", obstacle == nil),
          ("moved", obstacle == nil && !dryRun), ("reason", obstacle?.rawValue))
      }
    }
    var line = Line()
    line.append((obstacle == nil ? ShownState.done : .toCome).glyph)
    line.append(" \(run.id) \(run.identity)", .strong)
    line.append(
      "  " + (obstacle.map { "kept: " + reason($0, run) } ?? (dryRun ? "would move" : "moved")))
    // A server reads only standard error.
    let isComplaint = Person.isServed && [.damaged, .conflict].contains(obstacle)
    (isComplaint ? Output.error : .standard).write([line].rendered(common.style))
  }

  private func reason(_ obstacle: ArchiveObstacle, _ run: RunSummary) -> String {
    switch obstacle {
    case .unfinished where run.isOver: "it holds a schedule"
    case .unfinished: "not finished (\(run.word)); resume, roll back or close it"
    case .copied: "it continues in another state"
    case .owned: "another process is using it"
    case .latestSuccess: "the runbook's latest success"
    case .notifying: "a notification is still to be sent"
    case .setAside: "it has set files aside; see `reprise stash \(run.id)`"
    case .hostUnreachable: "one of its hosts could not be cleaned up"
    case .damaged: "it is damaged; see `reprise doctor`"
    case .conflict: "the archive has a different copy of it"
    }
  }

  @MainActor private func summarize(moved: Int, to directory: String) {
    let runs = "\(Words.count(moved, "run")) to \(directory)."
    guard !dryRun else { return say([Line("Would move \(runs)")]) }
    let there = Commands(stateFlags: ["--state", directory])
    say(Line("Moved \(runs) To list its runs:  ").ending(with: there.runs()))
    if !cleanHosts { say(Line("To clean up their hosts:  ").ending(with: there.gc())) }
  }

  @MainActor private func shrink(_ store: any RunStore) async throws(JournalError) {
    switch try await store.shrink() {
    case .notNeeded: break
    case .shrunk(let bytes): say([Line("The state now takes \(Words.size(bytes)).")])
    case .postponed:
      let advice = "To free it, repeat this while no run and no `reprise serve` uses the state."
      say([Line("New runs will reuse the space. " + advice)])
    }
  }

  @MainActor private func say(_ lines: [Line]) {
    let (output, style): (Output, Style) =
      json ? (.error, common.errorStyle) : (.standard, common.style)
    output.write(lines.rendered(style))
  }
}

/// The archives that one command writes to. Each is created when it is first needed.
@MainActor private struct Archives {
  private let store: any RunStore
  private var opened: [String: any RunArchive] = [:]

  init(of store: any RunStore) { self.store = store }

  mutating func open(_ directory: String) async throws -> any RunArchive {
    if let archive = opened[directory] { return archive }
    _ = try await StateLocation.openStore(directory, forNewRun: true)
    let archive = try await store.archive(in: directory)
    opened[directory] = archive
    return archive
  }

  func finish() async throws(JournalError) {
    for archive in opened.values { try await archive.finish() }
  }
}
