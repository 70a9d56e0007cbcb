import RunbookApp

/// The commands that a server carries out for a caller, and the options that each may have there.
///
/// The caller's machine checks it for a quick answer, and the server because it trusts nobody. An option is refused until it is
/// listed here, and it is listed only once the command checks the caller's rights to it.
enum RemoteOptions {
  private static let driving: [String] = [
    "--reconnect-for", "--output-limit", "--wait-for-answers", "--yes", "--ask-sudo-password",
  ]
  private static let choosing: [String] = [
    "--input", "--limit", "--environment", "--only", "--skip", "--start-at", "--override",
  ]

  private static let byCommand: [String: [String]] = [
    "list": [],
    "plan": choosing + driving + ["--full"],
    "run": choosing + driving + [
      "--queue", "--for", "--reason", "--pause", "--answer", "--at", "--key", "--wait",
    ],
    "resume": driving + [
      "--rerun", "--accept", "--skip-rollback", "--approve", "--adopt", "--rewind", "--original",
      "--rewind-to", "--seen", "--override", "--answer", "--limit", "--without", "--input",
      "--pause",
    ],
    "rollback": driving + [
      "--dry-run", "--past-point-of-no-return", "--copy-is-lost", "--override", "--without",
    ],
    "approve": ["--deny", "--original", "--comment", "--value", "--seen"],
    "stop": [],
    "cancel": driving,
    "close": driving + ["--copy-is-lost"],
    "runs": ["--environment", "--not-started", "--all"],
    "show": [],
    "history": ["--step", "--host", "--events"],
    "logs": ["--follow", "-f", "--checks"],
    "report": ["--format", "--language", "--output", "-o", "--head"],
    "diff": ["--ask-sudo-password"],
    "note": [],
  ]

  /// They read or change no run, so `REPRISE_SERVER` means nothing to them.
  static let ofThisMachine: Set<String> = [
    "new", "check", "format", "test", "lsp", "graph", "completion", "allow", "serve", "standby",
  ]

  static func check(_ command: String, _ arguments: [String]) throws(CommandError) {
    guard let own = byCommand[command] else {
      throw .usage(
        "`reprise \(command)` does not work through a server",
        help:
          "run it on the server itself. For this machine's own runs, unset \(ServerAddress.variable) "
          + "and leave out --server")
    }
    let allowed: [String] = own + ["--json", "--color", "--server"]
    let options: [String] = arguments.prefix { $0 != "--" }.filter { $0.utf8.first == 0x2D }
      .map { $0.pieces(between: "=", maxSplits: 1)[0] }
    guard let other = options.first(where: { !allowed.contains($0) }) else { return }
    throw .usage(
      "\(other) does not work through a server",
      help:
        "the server uses its own runbooks, inventories, logins and state. To use others, run the command there"
    )
  }

  /// Those that the server adds, as it does for the page.
  static func added(to command: String, for caller: Caller) -> [String] {
    switch command {
    case "list": ["--runbooks", caller.runbooks]
    case "plan", "run": ["--runbooks", caller.runbooks] + caller.hostFlags
    case "resume", "rollback", "cancel", "close", "diff": caller.hostFlags
    default: []
    }
  }
}
