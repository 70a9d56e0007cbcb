import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem

/// `reprise standby`
struct StandbyCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "standby",
    abstract: "Go on with runs that lost their machine.",
    discussion: """
      reprise standby --state postgres://reprise@db/reprise
      reprise standby --serves dc2 --at-most 4      also runs of `run --queue --for dc2`

      Any number of machines may stand by; each run goes on with one of them, exactly where it stopped. \
      What failed, asks, is in doubt or was stopped by somebody waits for a person. Where this machine \
      lacks something for a run, such as a secret's file, the run says so and waits for another one.

      SIGTERM or Ctrl-C gives the runs back, for other machines; what runs on hosts goes on. With a \
      state directory in the place of a database it goes on with runs that died on this machine.
      """)

  static let isOutputOnly = false

  @Option(help: ArgumentHelp("How many runs it drives at the same time.", valueName: "n"))
  var atMost = 8
  @Option(
    help: ArgumentHelp(
      "A place whose runs this machine can drive, as `run --for` names it; may be repeated.",
      valueName: "place"))
  var serves: [String] = []
  @OptionGroup var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if atMost < 1 { throw ValidationError("--at-most takes a number from 1 on") }
  }

  @MainActor func execute() async throws -> ExitStatus {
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
    try await standby.stand()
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
            Output.error.write(text + "It is tried again until it answers.\n")
          }
          isTold = true
        }
        try await Task.sleep(for: .seconds(2))
      }
    }
  }
}
