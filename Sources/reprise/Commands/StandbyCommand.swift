import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookSystem

/// `reprise standby`
struct StandbyCommand: ServiceCommand {
  static let configuration = CommandConfiguration(
    commandName: "standby",
    abstract: "Take over runs whose machine has failed.",
    discussion: """
      reprise standby --state postgres://reprise@db/reprise
      reprise standby --serves dc2 --at-most 4      also runs of `run --queue --for dc2`

      Any number of machines can stand by; one of them resumes each run exactly where it stopped. \
      Runs that failed, need approval, are in doubt or were stopped deliberately wait for an \
      operator. If this machine is missing something, such as a secret's file, the run records \
      that and waits for another standby.

      SIGTERM or Ctrl-C releases the runs to other machines; actions on the hosts keep running. \
      With a state directory instead of a database, it resumes runs whose process died on this \
      machine.
      """)

  static let isOutputOnly = false
  static let section: ConfigurationFile.Section.Kind = .standby

  @Option(help: ArgumentHelp("The maximum number of concurrent runs.", valueName: "n"))
  var atMost = 8
  @Option(
    help: ArgumentHelp(
      "A location that this machine serves, as passed to `run --for`; may be repeated.",
      valueName: "place"))
  var serves: [String] = []
  @Flag(help: "On SIGTERM, let the runs continue here instead of releasing them.") var leaveRunning: Bool = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if atMost < 1 { throw ValidationError("--at-most must be at least 1") }
  }

  @MainActor func serve() async throws -> ExitStatus {
    var words = hosts.flags
    if hosts.acceptNewHostKeys { words.append("--accept-new-host-keys") }
    if let patience = driving.reconnectFor { words += ["--reconnect-for", patience] }
    words += ["--output-limit", driving.outputLimit]
    let standby = Standby(
      store: try await state, options: words, place: common.location.state, atMost: atMost,
      serves: Set(serves), style: common.style)
    let messenger = Messenger(standby.store, state: common.location.state) {
      Output.error.write($0 + "\n")
    }
    messenger.start(isUrgent: true)
    ConfigurationWatch(location: common.location, runbooks: nil).start()
    try await standby.stand(leavesRunning: leaveRunning)
    return .done
  }

  /// Opens the store, retrying while it is unreachable: this machine may start before its database.
  @MainActor private var state: any RunStore {
    get async throws {
      var isTold = false
      while true {
        do throws(CommandError) {
          return try await common.location.openStore(forNewRun: true)
        } catch {
          guard case .journal(.away) = error else { throw error }
          if !isTold {
            let text = ErrorText(commands: common.commands, style: common.errorStyle).text(error)
            Output.error.write(text + "Retrying until it responds.\n")
          }
          isTold = true
        }
        try await Task.sleep(for: .seconds(2))
      }
    }
  }
}
