import ArgumentParser
import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise plan NAME`
struct PlanCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "plan", abstract: "Preview a run on each host without changing anything.",
    discussion: """
      reprise plan precheck --inventory runbooks/servers.tsv
      reprise plan hello --json | jq 'select(.verdict == "wouldRun")'

      Connects to every host that has a task and runs only read-only code: `require`, `unless`, \
      and the checks of steps without an action. For `write` and `upload` it shows a diff, with \
      secrets masked. Anything that depends on an earlier action is reported as unknown, never \
      guessed. Checks and code that generates file content do run on the hosts, and secret \
      commands run locally, so plan only runbooks that have been reviewed. `reprise check` and \
      `reprise graph` run no runbook code. Exits with 1 if a run would stop at a failing check, or \
      69 if a host can't be reached.
      """)

  @Flag(help: "One JSON object per task (\(Documents.json)).") var json = false
  @Flag(help: "Show each step of a long runbook, all code, and complete diffs.") var full = false
  /// For `reprise mcp`.
  @Flag(help: .hidden) var onlyAllowed = false
  /// For `reprise serve`: the first line of the output is the `PreviewDigest`.
  @Flag(help: .private) var withDigest: Bool = false
  /// For `reprise serve`: print a `ForecastTable`.
  @Flag(help: .private) var asTable: Bool = false
  @OptionGroup var chosen: ChosenRunbook
  @OptionGroup(visibility: .hidden) var driving: DrivingOptions
  @OptionGroup(visibility: .hidden) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    let chosen = try chosen.forCaller(driving)
    let placed = try chosen.compile(isRecorded: false).placed
    let (loaded, bound) = (placed.loaded, try chosen.bind(placed, common.errorStyle, onlyAllowed: onlyAllowed))
    let binding = try await HostPlaces.resolve(bound, chosen.hosts.access)
    let admission = await placed.admission(binding, runsAnsible: !onlyAllowed).recalling(common.location)
    // The page says by itself that the chosen environment is closed.
    let blackout = asTable && placed.environment != nil ? nil : admission.blackout()
    admission.warn(further: placed.strayValues(in: chosen.place.directory) + [blackout?.reason].compactMap(\.self))
    if withDigest { Output.standard.write("\(try await PreviewDigest(of: loaded.plan, binding))\n") }
    let clock = SystemClock()
    let transport = SessionTransport(chosen.hosts.access, hiding: loaded.plan.secretVariables)
    let directory = Path.absolute(Path.directory(of: loaded.plan.origin.file))
    let forecaster = Forecaster(
      loaded.plan, binding, name: "plan-\(clock.now().milliseconds)-\(getpid())",
      directory: directory, startsThere: BuiltInRunbooks.file(loaded.plan.origin.file) == nil,
      transport: transport, clock: clock,
      secrets: SecretReading(loaded.plan, binding, directory: directory), files: LocalFileReading(),
      operator: Person.current.name, environment: placed.identity.environment)
    let forecast: Forecast
    do throws(SecretProblem) {
      try await SudoLogin.prepare(
        RunState(plan: loaded.plan, binding: binding), directory: directory,
        asks: chosen.hosts.askSudoPassword)
      forecast = try await forecaster.forecast()
    } catch {
      await transport.shutDown()
      throw .secret(error)
    }
    await transport.shutDown()
    let text = ForecastText(
      plan: loaded.plan, binding: binding, forecast.items,
      away: forecast.unreachable.map { ($0, $1.reason, $1.remedy) }, isFull: full || asTable)
    if asTable {
      Output.standard.write(text.table.json)
    } else if json {
      for line in text.json { Output.standard.write(line + "\n") }
    } else {
      Output.standard.write(text.lines.rendered(common.style))
    }
    if !forecast.unreachable.isEmpty { return .unreachable }
    return forecast.stop == nil ? .done : .failed
  }
}
