import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// `reprise schedules`
struct SchedulesCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "schedules", abstract: "List the service's schedules, or pause one.",
    discussion: """
      reprise schedules
      reprise schedules --pause verify-staging
      reprise schedules --resume verify-staging

      A pause holds for all servers of the state. Nothing that was due meanwhile is made up for.
      """)

  static let isOutputOnly: Bool = false

  @Option(help: ArgumentHelp("Start no more runs of this schedule.", valueName: "name")) var pause:
    String?
  @Option(help: ArgumentHelp("End its pause.", valueName: "name")) var resume: String?
  @Flag(help: "One JSON object per schedule (\(Documents.json)).") var json: Bool = false
  @OptionGroup var common: CommonOptions

  func validate() throws {
    if pause != nil, resume != nil { throw ValidationError("give either --pause or --resume") }
  }

  @MainActor func execute() async throws -> ExitStatus {
    let schedules = try chosen()
    let store = try await common.location.openStore(forNewRun: true)
    if let schedule = schedules.first {
      let book = ScheduleBook(of: schedule, in: store)
      if pause != nil { try await book.pause(by: Person.current.name) }
      if resume != nil { try await book.resume(at: SystemClock.wall) }
    }
    let all = try await ScheduleStatus.all(of: schedules, at: SystemClock.wall, in: store)
    Output.standard.write(
      json
        ? all.map { $0.record.json + "\n" }.joined()
        : lines(all).rendered(common.style, width: common.tableWidth))
    return .done
  }

  private func chosen() throws(CommandError) -> [Schedule] {
    guard let configuration = ServiceConfiguration.current?.content else {
      throw .usage(
        "schedules are in the service's configuration",
        help:
          "add --config FILE, or work as the service's account: sudo -iu \(ServiceConfiguration.account)"
      )
    }
    guard let name = pause ?? resume else { return configuration.schedules }
    if let schedule = configuration.schedules.first(where: { $0.name == name }) {
      return [schedule]
    }
    let known = configuration.schedules.map(\.name)
    throw .usage(
      "\(configuration.path) has no schedule `\(name.prefix(64))`",
      help: known.isEmpty
        ? "add a section [schedule NAME]" : "it has " + Words.list(known, most: 12))
  }

  private func lines(_ all: [ScheduleStatus]) -> [Line] {
    if all.isEmpty { return ["There are no schedules."] }
    var table = TextTable(header: ["schedule", "runbook", "last run", "next run"])
    for status in all {
      var last = Line()
      if let run = status.last.first {
        last.append(run.shown.glyph)
        last.append(" \(run.word), \(ClockText.local.dateAndMinute(run.started))")
      }
      let next =
        status.pausedBy.map { Line("paused by " + $0, .attention) }
        ?? status.holder.map { Line("held by run " + $0.run.id, .attention) }
        ?? Line(ClockText.local.dateAndMinute(status.next))
      table.add([
        Line(status.schedule.name, .strong), Line(status.schedule.identity.description), last, next,
      ])
    }
    return table.lines
      + all.flatMap { status in
        status.holder.map {
          Line("\(status.schedule.name) is held: \($0.reason).  ").ending(
            with: common.commands.show($0.run.id))
        } ?? []
      }
  }
}
