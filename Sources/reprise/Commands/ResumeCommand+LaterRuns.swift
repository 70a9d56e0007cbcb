import RunbookApp
import RunbookCore
import RunbookReport

extension ResumeCommand {
  @MainActor func agrees(despite later: [LaterRun], to run: String, _ manner: WatchedRun.Manner)
    -> Bool
  {
    let wish =
      decisions.map { " " + Commands.quoted($0) }.joined() + otherOptions
      + Safeguard.flag([.laterRuns])
    let lead = Line(
      "Nothing was started. Close run \(run) if it is outdated. To resume it anyway:  ")
    return LaterRunsQuestion(
      runs: later,
      heading: "Later runs have made changes since. Resuming can overwrite their work:",
      manner: manner
    ).isAgreed(
      "Resume run \(run) anyway?",
      isOverridden: (try? override.safeguards(of: "resume"))?.contains(.laterRuns) == true,
      refusal: lead.ending(with: manner.commands.resume(run, wish)))
  }

  /// The options that `otherOptions` leaves out.
  var decisions: [String] {
    let flags: [(String, Bool)] = [
      ("--adopt", edits.adopt), ("--rewind", edits.rewind), ("--original", edits.original),
      ("--yes", consent.confirmsAll),
    ]
    let options: [(String, [String])] = [
      ("--rewind-to", edits.rewindTo.map { [$0] } ?? []), ("--rerun", decided.rerun),
      ("--accept", decided.accept),
      ("--approve", decided.approve), ("--seen", seen.map { [$0] } ?? []),
    ]
    return flags.filter(\.1).map(\.0)
      + options.flatMap { name, values in values.flatMap { [name, $0] } }
  }
}
