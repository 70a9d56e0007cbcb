import ArgumentParser
import Glibc
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem
import RunbookTransport

/// The command line. Every subcommand has a file in `Commands`.
struct Reprise: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reprise",
    abstract: "Run a runbook; resume it exactly where it stopped.",
    discussion: """
      reprise list               list the runbooks
      reprise run hello          run one of them
      reprise resume             resume the most recently active run
      reprise history            show what happened

      Exit codes: 0 success, 1 run failed, 64 usage error, 65 invalid runbook,
      69 host unreachable, 73 state unusable, 75 stopped early, 76 run or lock in use,
      77 not allowed by the server. After 69 or 75, continue with `reprise resume`.
      """,
    subcommands: groups.flatMap(\.commands))

  /// The subcommands by purpose, as the help lists them.
  static let groups: [(title: String, commands: [any ParsableCommand.Type])] = [
    (
      "Run and recover",
      [
        RunCommand.self, ExecCommand.self, ResumeCommand.self, RollbackCommand.self, ApproveCommand.self,
        StopCommand.self, CancelCommand.self, CloseCommand.self, UnlockCommand.self, ShellCommand.self,
      ]
    ),
    (
      "See what happened",
      [
        RunsCommand.self, ShowCommand.self, HistoryCommand.self, LogsCommand.self,
        ReportCommand.self, NoteCommand.self,
      ]
    ),
    (
      "Look before you run",
      [ListCommand.self, PlanCommand.self, DiffCommand.self, HostsCommand.self, GraphCommand.self]
    ),
    (
      "Write runbooks",
      [NewCommand.self, CheckCommand.self, FormatCommand.self, TestCommand.self, LspCommand.self]
    ),
    (
      "Work with others",
      [
        ServeCommand.self, LoginCommand.self, SchedulesCommand.self, InviteCommand.self, StandbyCommand.self,
        McpCommand.self, AllowCommand.self,
      ]
    ),
    (
      "Set up and tidy up",
      [
        DoctorCommand.self, CompletionCommand.self, GcCommand.self, StashCommand.self,
        ArchiveCommand.self, CopyCommand.self,
      ]
    ),
  ]
}

/// A subcommand that does something. Its work begins on the main thread, where it may block: the
/// engine, its journal and its hosts have threads of their own.
protocol Command: ParsableCommand {
  /// The options that every command has: state and colours.
  var common: CommonOptions { get }
  @MainActor func execute() async throws -> ExitStatus
  /// True for a command that is run for its output: it fails when that can't be written.
  static var isOutputOnly: Bool { get }
}

extension Command {
  static var isOutputOnly: Bool { true }
}

@main
enum Main {
  @MainActor static func main() async {
    Descriptors.openMissing()
    ProcessLimits.adjust()
    Heap.shareAmongThreads()
    Askpass.serveIfRequested()
    // A closed pipe must be an error from write(2), not a signal that would kill the engine.
    signal(SIGPIPE, SIG_IGN)
    CommandKeeper.keepIfRequested()
    if let caller = Caller.current { await serve(caller) }
    let words = CommandLine.arguments.dropFirst()
    // The overview is of this machine's runs.
    if words.isEmpty, Terminal.environment(ServerAddress.variable) != nil { tellHelp(.usage) }
    // Skip the parser when there is nothing to parse: it takes a third of the time needed to print help.
    if words.isEmpty {
      do { try ServiceConfiguration.load(for: nil) } catch { refuse(error) }
      let style = Terminal.style(.standard, color: .auto)
      Output.standard.write(await Overview.lines().rendered(style))
      leave(.usage)
    }
    if words.count == 1, ["--help", "-h", "help"].contains(words.first) { tellHelp(.done) }
    if words.first == "--version" {
      Output.standard.write("reprise \(BuiltInRunbooks.version)\n")
      leave(.done)
    }
    do {
      if words.first == "help", let error = misspelt { refuse(error) }
      var parsed = try Reprise.parseAsRoot()
      if parsed is Reprise { tellHelp(.usage) }
      guard let command = parsed as? any Command else {
        // A built-in command of the parser, such as help.
        refuseHelpInsteadOfCommand()
        try parsed.run()
        exit(ExitStatus.done.rawValue)
      }
      leave(await status(of: command))
    } catch {
      if let misspelt { refuse(misspelt) }
      if Reprise.exitCode(for: error).isSuccess { refuseHelpInsteadOfCommand() }
      let reason = Reprise.message(for: error)
      if let meant = OtherToolHints.meaning(of: Array(words), refused: reason) { refuse(meant) }
      Reprise.exit(withError: error)
    }
  }

  @MainActor private static func serve(_ caller: Caller) async -> Never {
    CallerTerminal.connect(caller.request.terminal)
    do {
      leave(await status(of: try RemoteCommandLine.received(from: caller)))
    } catch let error as CommandError {
      refuse(error)
    } catch {
      Output.error.write(Reprise.fullMessage(for: error) + "\n")
      leave(.usage)
    }
  }

  private static func refuseHelpInsteadOfCommand() {
    let words: ArraySlice<String> = CommandLine.arguments.dropFirst()
    guard let start = words.firstIndex(of: "exec"), words.first == "exec" || words.first?.hasPrefix("-") == true,
      let error = ExecCommand.refusal(ofHelpIn: Array(words[(start + 1)...]))
    else { return }
    refuse(error)
  }

  /// Prints the top-level help, in the layout that the parser uses for subcommands.
  private static func tellHelp(_ status: ExitStatus) -> Never {
    let whole = Reprise.configuration
    let rows = Reprise.groups.flatMap { title, commands in
      [" " + title]
        + commands.map { command in
          let name = command.configuration.commandName ?? ""
          return "  " + name + String(repeating: " ", count: 24 - name.count)
            + command.configuration.abstract
        }
    }
    Output.standard.write(
      """
      OVERVIEW: \(whole.abstract)

      \(whole.discussion)

      USAGE: reprise <subcommand>

      OPTIONS:
        -h, --help              Show help information.
        --version               Show the version.

      ENVIRONMENT:
        REPRISE_STATE           The default for --state.
        REPRISE_CONFIG          The default for --config.
        REPRISE_SERVER          The default for --server.
        REPRISE_TOKEN           An invitation's link, to act under that name.
        REPRISE_SUDO_PASSWORD   Answers the prompt of --ask-sudo-password.
        REPRISE_SECRET_SECONDS  The time limit of a secret's command; default 60.
        REPRISE_LOGINS          The most SSH logins at a time; default 128.
        NO_COLOR                If not empty, --color auto means no colours.
        SSH_AUTH_SOCK           The SSH agent.
        XDG_STATE_HOME          Replaces ~/.local/state; each host has its own.

      SUBCOMMANDS:
      \(rows.joined(separator: "\n"))

        See 'reprise help <subcommand>' for detailed help.
        Getting started: \(Documents.guide)

      """)
    if let reason = Output.standard.failure { refuse(.output(reason: reason)) }
    leave(status)
  }

  private static func refuse(_ error: CommandError) -> Never {
    let style = Terminal.style(.error, color: .auto)
    Output.error.write(ErrorText(commands: Commands(), style: style).text(error))
    leave(ExitStatus(error))
  }

  /// Exits without running exit handlers: libcrypto's would free memory that transport threads still use to
  /// close their sessions. No output is lost, since `Output` is unbuffered.
  private static func leave(_ status: ExitStatus) -> Never { _exit(status.rawValue) }

  /// An error if the first word, or the one after `help`, is not a command.
  private static var misspelt: CommandError? {
    let names = Reprise.configuration.subcommands.compactMap { $0.configuration.commandName }
    var words = CommandLine.arguments.dropFirst()
    if words.first == "help" { words = words.dropFirst() }
    guard let word = words.first, !word.hasPrefix("-"), word != "help", !names.contains(word) else {
      return nil
    }
    return .usage(
      "reprise has no command `\(word)`",
      help: (OtherToolHints.commands[word] ?? Suggestion.nearest(to: word, among: names))
        .map { "did you mean `reprise \($0)`?" }
        ?? "usage: reprise COMMAND, one of " + Words.list(names, most: names.count))
  }

  @MainActor private static func status(of command: any Command) async -> ExitStatus {
    _ = HandedSecrets.received
    do {
      if let server = try RemoteCommandLine.server(for: command) { _exit(try RemoteCommandLine.send(command, to: server)) }
      try ServiceConfiguration.load(for: command)
      await Person.identify(in: command.common.location)
      let status = try await command.execute()
      if type(of: command).isOutputOnly, let reason = Output.standard.failure {
        throw CommandError.output(reason: reason)
      }
      return status
    } catch {
      let error = CommandError(error).forCaller
      let text = ErrorText(commands: command.common.commands, style: command.common.errorStyle)
      Output.error.write(text.text(error))
      return ExitStatus(error)
    }
  }
}
