import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookDrafting
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `reprise exec HOSTS COMMAND`
struct ExecCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "exec", abstract: "Run one command on some hosts, without a runbook.",
    discussion: """
      reprise exec web uptime
      reprise exec 'web:!web-2' 'df -h / | tail -1'
      reprise exec db --environment prod-eu uptime
      reprise exec web --by 2 --as root -- systemctl restart nginx
      reprise exec root@db-1,db-2:2222 uptime
      reprise exec web tee /etc/motd < motd
      reprise exec all --inventory hosts.ini -- grep -c 'Failed password' /var/log/auth.log

      One word is a script for sh; several are a program and its arguments. Hosts with the same \
      output are shown together. It is an ordinary run: the command and its output are journaled, \
      and `reprise resume` reattaches, or retries the hosts that failed. \
      `reprise new NAME --from-run RUN` makes a runbook of it. \
      Piped input goes to every host, and is not journaled. Without an inventory, \
      list the hosts as for ssh.
      """)
  static let isOutputOnly: Bool = false

  @Argument(help: ArgumentHelp("Hosts, groups or a pattern, as for --limit.", valueName: "hosts"))
  var pattern: String
  @Argument(help: "The command. Put -- before it if it has options.") var command: [String]
  @Option(
    help: ArgumentHelp(
      "This many hosts at a time, such as 2 or 25%. A failure stops the rest.", valueName: "count"))
  var by: String?
  @Option(
    name: .customLong("as"),
    help: ArgumentHelp("Run it as this user, through sudo.", valueName: "user"))
  var user: String?
  @Option(help: ArgumentHelp("End it after this time, such as 30s.", valueName: "duration"))
  var timeout: String?
  @Flag(help: "One JSON object per event (\(Documents.json)).") var json: Bool = false
  @Option(help: ArgumentHelp("Override the site's inventory.", valueName: "file")) var inventory:
    String?
  @OptionGroup var standardInput: StandardInputOptions
  @OptionGroup var environment: EnvironmentOption
  @OptionGroup var override: OverrideOption
  @OptionGroup var hosts: HostOptions
  @OptionGroup var place: RunbookOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup var common: CommonOptions

  func validate() throws {
    if command.joined().allSatisfy(\.isWhitespace) { throw ValidationError("the command is empty") }
    if let by, by.wholeMatch(of: /[1-9][0-9]{0,5}|([1-9][0-9]?|100)%/) == nil {
      throw ValidationError("--by takes a number of hosts, or a percentage")
    }
    if let timeout, timeout.wholeMatch(of: /[1-9][0-9]{0,6}(ms|s|m|h)/) == nil {
      throw ValidationError("--timeout takes a number with a unit: 500ms, 30s, 5m or 2h")
    }
    if let user, user.wholeMatch(of: /[\w#][\w.@$\\-]*/) == nil {
      throw ValidationError("--as takes the name of a user")
    }
    // In `exec web tar --verbose x`, the option would silently be ours.
    let after = CommandLine.arguments.reversed().prefix { $0 != command.last }
    let isAmbiguous =
      command.count > 1
      || !command[0].contains(" ")
        && after.contains { $0.contains(/^--(verbose|json|timeout|config|color|stdin|no-stdin)/) }
    if isAmbiguous, Array(CommandLine.arguments.suffix(command.count)) != command {
      throw ValidationError("put the options of reprise first, then -- and the command")
    }
  }

  /// An error if the parser has found a request for help in the command, as in `exec web df -h`.
  static func refusal(ofHelpIn words: [String]) -> CommandError? {
    let rest: [String] = words.filter { !["-h", "-help", "--help", "--help-hidden"].contains($0) }
    do {
      _ = try parse(rest)
    } catch {
      if message(for: error).hasPrefix("Missing ") { return nil }
    }
    return .usage(
      "an option after the command asks reprise for help; nothing was run",
      help: "put -- before a command that has options: `reprise exec HOSTS -- df -h`")
  }

  @MainActor func execute() async throws -> ExitStatus {
    let words = try LimitOption.words(of: [pattern])
    let asked = AdHocCommand(
      hosts: words.joined(separator: ","),
      code: command.count == 1 ? command[0] : command.map(ShellQuoting.word).joined(separator: " "),
      batchSize: by, user: user, timeout: timeout)
    if let found = UncheckedPipeline(in: asked.code, ShellCode(asked.code)) {
      throw CommandError.usage(found.summary + "; nothing was run", help: found.help)
    }
    if HandedScript(in: asked.code) != nil {
      throw CommandError.usage(HandedScript.summary + "; nothing was run", help: HandedScript.help)
    }
    if asked.spellsPassword {
      throw CommandError.usage(
        "the command spells out a password, which would be stored with the run; nothing was run",
        help:
          "pipe the password in, begin the command with `IFS= read -r value;`, and use \"$value\"")
    }
    let (overrides, hosts) = (
      try override.safeguards(of: "exec"), self.environment.completing(self.hosts)
    )
    let environment = try self.environment.name.map(Environment.named)
    let runbook = try CommandRunbook(
      asked, on: words, in: place.site, inventory: self.inventory, environment: environment,
      input: standardInput.input(for: asked.code),
      needsInventory: environment != nil || !TextFile.exists(place.site.path))
    if !runbook.warnings.isEmpty {
      Output.error.write(
        DiagnosticRenderer.render(runbook.warnings, color: common.errorStyle.isColored) + "\n")
    }
    let inventory = self.inventory ?? environment?.inventory
    let admission = await Admission(
      of: runbook.loaded.plan, runbook.binding,
      as: RunIdentity(AdHocCommand.listedName, in: environment?.name),
      inventory: inventory
    ).recalling(common.location)
    try admission.admit(overriding: overrides)
    let manner = WatchedRun.Manner(
      common: common, hosts: hosts, driving: driving, confirmsAll: false, isJSON: json)
    let session = try await RunSession.begin(
      common.location.openStore(forNewRun: true), plan: runbook.loaded.plan,
      sources: runbook.loaded.texts, binding: HostPlaces.resolve(runbook.binding, hosts.access),
      inventory: inventory, connection: hosts.kept, listedName: AdHocCommand.listedName,
      overrides: overrides, environment: environment, admission: admission,
      options: manner.driveOptions)
    return try await WatchedRun(session: session, expected: [:]).drive(manner)
  }
}

extension RunbookOptions {
  /// Where a command without a runbook finds its hosts. The built-in site has another cluster's.
  var site: RunbookDirectory {
    RunbookDirectory(
      path: directory == BuiltInRunbooks.directory
        ? (TextFile.exists("runbooks") ? "runbooks" : ".") : directory)
  }
}
