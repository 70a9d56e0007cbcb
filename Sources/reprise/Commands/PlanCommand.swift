import ArgumentParser
import Glibc
import Runbook
import RunbookApp
import RunbookSystem

/// `reprise plan NAME`
struct PlanCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "plan", abstract: "What a run would do, host by host; nothing is changed.",
    discussion: """
      reprise plan precheck --inventory runbooks/servers.tsv
      reprise plan hello --json | jq 'select(.verdict == "wouldRun")'

      Every host that has a task is connected to, and asked what only looks: `require`, `unless`, and the checks of steps without an \
      action. Of a `write` or `upload` it is shown, line by line, what would change in the file as it is now, with secrets masked. What depends on a step that would run first is said to be unknown, never guessed. \
      For that the code of these checks, and code that makes the content of files, runs on the hosts, and the commands that give secrets run here: \
      plan only what somebody has read. `reprise check` and `reprise graph` run nothing of a runbook. \
      Ends with 1 where a run would stop at a check that does not hold now, and with 69 where a host \
      can't be reached.
      """)

  @Flag(help: "One JSON object a task (\(Documents.json)).") var json = false
  @Flag(help: "Every line of a file that would change, not only the first 40.") var full = false
  /// For `reprise mcp`.
  @Flag(help: .hidden) var onlyAllowed = false
  @OptionGroup var chosen: ChosenRunbook
  @OptionGroup(visibility: .hidden) var driving: DrivingOptions
  @OptionGroup(visibility: .hidden) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    let (loaded, binding) = try chosen.load(
      common.errorStyle, onlyAllowed: onlyAllowed)
    let clock = SystemClock()
    let transport = SessionTransport(chosen.hosts.access, hiding: loaded.plan.secretVariables)
    let directory = Path.absolute(Path.directory(of: loaded.plan.origin.file))
    let forecaster = Forecaster(
      loaded.plan, binding, name: "plan-\(clock.now().milliseconds)-\(getpid())",
      directory: directory, startsThere: BuiltInRunbooks.file(loaded.plan.origin.file) == nil,
      transport: transport, clock: clock,
      secrets: SecretReading(loaded.plan, binding, directory: directory), files: LocalFileReading())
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
      away: forecast.unreachable.map { ($0, $1.reason, $1.remedy) }, isFull: full)
    if json {
      for line in text.json { Output.standard.write(line + "\n") }
    } else {
      Output.standard.write(text.lines.rendered(common.style))
    }
    if !forecast.unreachable.isEmpty { return .unreachable }
    return forecast.stop == nil ? .done : .failed
  }
}
