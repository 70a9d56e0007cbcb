import ArgumentParser
import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise diff RUN`
struct DiffCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "diff", abstract: "Show the file changes that a run has yet to make.",
    discussion: """
      reprise diff 7f3c     before you approve it

      Like `reprise plan`, but only for the `write` and `upload` steps that are still to come, and with the run's own \
      runbook, inputs and outputs. It compares with the files as they are now, and changes nothing. Exits with 69 if \
      a host can't be reached.
      """)

  @Argument(help: "A run id, id prefix or runbook name.") var run: String?
  @Flag(help: "One JSON object per task (\(Documents.json)).") var json: Bool = false
  /// For `reprise serve`: print a `ForecastTable`.
  @Flag(help: .private) var asTable: Bool = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let state = try await store.state(of: store.lookUp(run).id)
    if !Caller.has(.start, on: state) {
      try Caller.require(.approve, on: state, for: "seeing the diffs")
    }
    let (clock, hosts) = (SystemClock(), hosts.completed(by: state.description?.connection ?? []))
    let transport = SessionTransport(hosts.access, hiding: state.plan.secretVariables)
    let changes = PendingChanges(
      of: state, name: "plan-\(clock.now().milliseconds)-\(getpid())", transport: transport,
      clock: clock,
      secrets: SecretReading(
        state.plan, state.binding, directory: state.description?.directory ?? ""),
      files: LocalFileReading())
    let forecast: Forecast
    do throws(SecretProblem) {
      try await SudoLogin.prepare(state, asks: hosts.askSudoPassword)
      forecast = try await changes.forecast()
    } catch {
      await transport.shutDown()
      throw CommandError.secret(error)
    }
    await transport.shutDown()
    let text = ForecastText(
      plan: state.plan, binding: state.binding, forecast.items,
      away: forecast.unreachable.map { ($0, $1.reason, $1.remedy) }, isFull: true)
    if asTable, !forecast.items.isEmpty {
      Output.standard.write(text.table.json)
    } else if json {
      for line in text.json { Output.standard.write(line + "\n") }
    } else {
      let nothing = [Line("Run \(state.runID) has no `write` or `upload` left.")]
      Output.standard.write((forecast.items.isEmpty ? nothing : text.lines).rendered(common.style))
    }
    return forecast.unreachable.isEmpty ? .done : .unreachable
  }
}
