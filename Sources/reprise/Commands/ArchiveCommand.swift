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

      The archive is a state directory, and may already hold runs. Exits with 73 if a run stays \
      because it is damaged or differs from the archive's copy.
      """)

  static let isOutputOnly = false

  @Option(help: ArgumentHelp("Time since a run's end, such as 90d or 12h.", valueName: "age"))
  var olderThan: String
  @Option(help: ArgumentHelp("The archive; created if it is missing.", valueName: "dir"))
  var to: String
  @Flag(help: "Only show what would be moved.") var dryRun = false
  @Flag(help: "One JSON object per run of that age (\(Documents.json)).") var json = false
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
    var runs = try await store.archiveCandidates(olderThan: age ?? 0, now: SystemClock().now())
    var archive: (any RunArchive)?
    let exists = TextFile.exists(Path.join(directory, "reprise.sqlite"))
    if !dryRun, exists || runs.contains(where: { $0.obstacle == nil }) {
      _ = try await StateLocation.openStore(directory, forNewRun: true)
      archive = try await store.archive(in: directory)
    }
    for (index, (run, obstacle)) in runs.enumerated() {
      if obstacle == nil { runs[index].obstacle = try await archive?.move(run) }
      write(run, runs[index].obstacle)
    }
    try await archive?.finish()
    summarize(moved: runs.count { $0.obstacle == nil }, to: directory)
    if !dryRun { try await shrink(store) }
    return runs.contains { [.damaged, .conflict].contains($0.obstacle) } ? .state : .done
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
    Output.standard.write([line].rendered(common.style))
  }

  private func reason(_ obstacle: ArchiveObstacle, _ run: RunSummary) -> String {
    switch obstacle {
    case .unfinished: "not finished (\(run.word)); resume, roll back or close it"
    case .copied: "it continues in another state"
    case .owned: "another process is using it"
    case .latestSuccess: "the runbook's latest success"
    case .notifying: "a notification is still to be sent"
    case .damaged: "it is damaged; see `reprise doctor`"
    case .conflict: "the archive has a different copy of it"
    }
  }

  @MainActor private func summarize(moved: Int, to directory: String) {
    guard moved > 0 else { return say([Line("No runs to archive.")]) }
    let runs = "\(Words.count(moved, "run")) to \(directory)."
    guard !dryRun else { return say([Line("Would move \(runs)")]) }
    let there = Commands(stateFlags: ["--state", directory])
    say(Line("Moved \(runs) To list its runs:  ").ending(with: there.runs()))
    say(Line("To clean up their hosts:  ").ending(with: there.gc()))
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
