import ArgumentParser
import RunbookApp
import RunbookCore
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
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    var rows: [RunSummary] = []
    do {
      let store = try await common.location.openStore()
      let all = try await store.runs(limit: environment == nil && !notStarted ? 1000 : .max).filter { run in
        environment ?? run.environment == run.environment && (run.notStarted == nil ? !notStarted : notStarted || !json)
      }
      for run in all.prefix(1000) { rows.append(try await store.detailed(run)) }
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
    }
    return .done
  }
}
