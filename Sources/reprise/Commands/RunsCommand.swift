import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise runs`
struct RunsCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "runs", abstract: "List runs, newest first.",
    discussion: """
      reprise runs                                        what was run, by whom, and what is waiting
      reprise runs --json | jq 'select(.isResumable)'     for a script
      """)

  @Flag(help: "One JSON object per line (\(Documents.json)).") var json = false
  @Option(help: ArgumentHelp("Only those of this environment.", valueName: "environment")) var environment: String?
  @Flag(help: "Only the starts that were refused or missed, which --json otherwise leaves out.") var notStarted: Bool = false
  @Flag(help: "Also list the earlier runs of schedules, as --json does.") var all: Bool = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    var rows: [RunSummary] = []
    var folded = FoldedRuns()
    do {
      let store = try await common.location.openStore()
      let (environment, notStarted, json) = (environment, notStarted, json)
      @Sendable func isListed(_ kind: RunKind) -> Bool {
        environment ?? kind.identity.environment == kind.identity.environment
          && (kind.hasStarted ? !notStarted : notStarted || !json) && Caller.sees(kind)
      }
      let folds = !json && !all && !notStarted
      if folds { folded = try await FoldedRuns(among: store.census().filter { isListed($0.key) }, in: store) }
      let found = try await store.runs(RunQuery(limit: 1000) { isListed($0) && !(folds && FoldedRuns.folds($0)) })
      for run in FoldedRuns.merge(folded.newest, into: found) { rows.append(try await store.detailed(run)) }
    } catch CommandError.noRuns(let directory) {
      if !json {
        Output.error.write(
          "There are no runs in \(directory) yet; `reprise run NAME` starts one. For runs started elsewhere, "
            + "change to that directory or pass \(DefaultPlaces.whereOtherRunsAre(than: directory)).\n"
        )
      }
      return .done
    }
    if json {
      for row in rows { Output.standard.write(RunRow(row).json + "\n") }
    } else {
      let lines = RunsTable.lines(rows, now: SystemClock().now(), clock: .local)
      Output.standard.write(lines.rendered(common.style, width: common.tableWidth))
      let hidden = folded.earlier.values.reduce(0, +)
      if hidden > 0 { Output.standard.write("Not shown: \(Words.count(hidden, "earlier run")) of schedules. Add --all for the latest 1,000.\n") }
    }
    return .done
  }
}
