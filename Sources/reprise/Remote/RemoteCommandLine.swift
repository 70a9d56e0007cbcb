import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookSystem

/// The one place where a command line leaves this machine for a server, and where it arrives there.
enum RemoteCommandLine {
  /// Nil if the command is for this machine. A state that is named on the command line counts for more than the variable.
  static func server(for command: any Command) throws(CommandError) -> ServerAddress? {
    let common: CommonOptions = command.common
    if command is LoginCommand || Person.isServed || Person.isStandby { return nil }
    if let given = common.server { return try ServerAddress(given) }
    guard common.stateOption == nil, common.config == nil,
      !RemoteOptions.ofThisMachine.contains(name(of: command))
    else { return nil }
    return try Terminal.environment(ServerAddress.variable).map(ServerAddress.init)
  }

  /// Returns the exit status that the command has there.
  static func send(_ command: any Command, to server: ServerAddress) throws(CommandError) -> Int32 {
    let name: String = name(of: command)
    var arguments: [String] = Array(CommandLine.arguments.dropFirst())
    if let position = arguments.firstIndex(of: name) { arguments.remove(at: position) }
    try RemoteOptions.check(name, arguments)
    let request: CommandRequest = CommandRequest(
      command: name, arguments: arguments, files: try files(in: arguments),
      serverOption: command.common.server)
    let isOutputOnly: Bool = type(of: command).isOutputOnly
    var call: RemoteCall = RemoteCall(
      request, through: ServerConnection(server, token: try Tokens.token(for: server)),
      isOutputOnly: isOutputOnly)
    let file: String? = (command as? ReportCommand)?.output
    if file != nil { call.captured = [] }
    let status: Int32 = try call.follow()
    if isOutputOnly, let reason = Output.standard.failure { throw .output(reason: reason) }
    if let file, let bytes = call.captured, status == ExitStatus.done.rawValue {
      try TextFile.write(String(decoding: bytes, as: UTF8.self), to: file)
    }
    return status
  }

  /// The command that this process is to carry out on the server.
  static func received(from caller: Caller) throws -> any Command {
    let request: CommandRequest = caller.request
    try RemoteOptions.check(request.command, request.arguments)
    let words: [String] =
      [request.command] + RemoteOptions.added(to: request.command, for: caller) + request.arguments
    guard let command = try Reprise.parseAsRoot(words) as? any Command else {
      throw CommandError.usage("that is no command", help: "`reprise help` lists them")
    }
    return command
  }

  private static func name(of command: any Command) -> String {
    type(of: command).configuration.commandName ?? ""
  }

  /// The files of `--input @FILE` and `--limit @FILE` are on this machine.
  private static func files(in arguments: [String]) throws(CommandError) -> [String: String] {
    var files: [String: String] = [:]
    for (word, next) in zip(arguments, arguments.dropFirst() + [""]) {
      let parts: [String] = word.pieces(between: "=", maxSplits: 1) + [next]
      let values: [String] =
        switch parts[0] {
        case "--input" where !parts[1].contains("="): [parts[1]]
        case "--limit": parts[1].pieces(between: ",")
        default: []
        }
      for value in values {
        guard let file = try ArgumentFile.read(value) else { continue }
        files[String(value.dropFirst())] = String(decoding: file.bytes, as: UTF8.self)
      }
    }
    return files
  }
}
