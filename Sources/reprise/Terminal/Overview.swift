import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// The output of `reprise` without arguments: waiting runs, available runbooks and first commands.
@MainActor enum Overview {
  /// The most entries per list. `reprise runs` and `reprise list` show the rest.
  private static let most = 12

  static func lines() async -> [Line] {
    let waiting = await waitingRuns()
    let runbooks = runbooks()
    var lines: [Line] = []
    for part in [waiting, runbooks] where !part.isEmpty { lines += part + [""] }
    var table = TextTable()
    if !runbooks.isEmpty { table.add(["  reprise run NAME", "run one of them"]) }
    table.add(["  reprise new NAME", "create one, optionally from your shell history"])
    table.add(["  reprise help", "all commands"])
    lines += table.lines
    return lines + ["", "Usage: reprise COMMAND"]
  }

  /// The runs that wait to be resumed or answered, each with the command to do so.
  private static func waitingRuns() async -> [Line] {
    let state = StateLocation(given: nil).state
    let commands = Commands()
    var table = TextTable()
    do {
      let store = try await StateLocation.openStore(state)
      var runs = try await RunCursor(RunQuery(limit: 1000) { !$0.isOver }, in: store)
      while let run = try await runs.next() {
        let row = try await store.detailed(run)
        var command = commands.resume(run.id, Commands.limit(row.limit))
        if run.owner != nil {
          let tasks = try await row.isWaiting ? store.state(of: run.id).questions : []
          guard let task = tasks.first else { continue }
          command = commands.approve(run.id, task.step.description)
        } else if !row.isResumable {
          continue
        } else if run.state == .ended(.failed), try await store.state(of: run.id).isFinishedDiagnosis {
          continue
        }
        table.add([Line("  " + run.identity.description), Line(row.word), Line(command, .strong)])
        if table.lines.count == most { break }
      }
    } catch CommandError.noRuns {
      return []
    } catch {
      let place = StateLocation.shown(state)
      return [Line("The runs in \(place) can't be read: `reprise doctor` says why.", .bad)]
    }
    return table.lines.isEmpty ? [] : ["Runs that need attention:"] + table.lines
  }

  private static func runbooks() -> [Line] {
    let directory = RunbookDirectory(path: DefaultPlaces.runbooks)
    let names = directory.sections.flatMap(\.names)
    if names.isEmpty { return [] }
    var table = TextTable()
    for name in names.prefix(most) {
      table.add([
        Line("  " + name, .strong), Line(directory.title(of: name)),
      ])
    }
    let place = directory.path == BuiltInRunbooks.directory ? "this program" : directory.path
    let rest = names.count > most ? [Line("  … `reprise list` shows all \(names.count)", .quiet)] : []
    return [Line("Runbooks in \(place):")] + table.lines + rest
  }
}
