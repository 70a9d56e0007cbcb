import FoundationEssentials
import RunbookCore
import RunbookReport
import RunbookSystem

/// A command line as it was typed on another machine, with what the server needs to know of that machine.
package struct CommandRequest: Codable, Sendable {
  /// Those that a guest who may only read can have, and that count as reads for the rate limit.
  package static let reading: Set<String> = ["list", "runs", "show", "history", "logs", "report"]

  /// A random word. A request that is sent twice starts one command.
  package let id: String
  package let command: String
  package let arguments: [String]
  /// The texts of the arguments `@FILE`, by their paths.
  package private(set) var files: [String: String]?
  package private(set) var terminal: CallerTerminal.Description?
  /// The value of `--server`, which suggested commands repeat.
  package private(set) var serverOption: String?
  private(set) var sudoPassword: String?
  private var zone: String?
  /// In seconds. It stands in for a zone that the server does not know.
  private var offset: Int32?

  /// From this process.
  package init(
    command: String, arguments: [String], files: [String: String], serverOption: String?
  ) {
    id = (0..<4).map { _ in String(UInt32.random(in: 1 << 28 ... .max), radix: 16) }.joined()
    (self.command, self.arguments, self.files) = (command, arguments, files)
    (self.serverOption, terminal) = (serverOption, .own)
    if arguments.contains(SudoLogin.flag) {
      sudoPassword = Terminal.environment(SudoLogin.variable)
    }
    zone = (Terminal.environment("TZ") ?? Path.absolute("/etc/localtime"))
      .split(separator: "zoneinfo/").last.map(String.init)
    offset = Int32(clamping: ClockText.local.offset(SystemClock.wall) / 1000)
  }

  /// Nil if it can be started.
  package var flaw: String? {
    if id.wholeMatch(of: /[0-9A-Za-z\-]{16,64}/) == nil {
      return "`id` must have 16 to 64 letters, digits or hyphens."
    }
    // An argument would silently end at the NUL.
    return ([command] + arguments).contains { $0.utf8.contains(0) }
      ? "An argument must not contain a NUL character." : nil
  }

  var clock: ClockText? {
    if let zone = zone.flatMap(Zone.init(named:)) { return ClockText { zone.offset(at: $0) } }
    return offset.map { seconds in ClockText { _ in Int(seconds) % 86_400 * 1000 } }
  }
}

extension Encodable {
  var compactJSON: String {
    let encoder: JSONEncoder = JSONEncoder()
    encoder.outputFormatting = .withoutEscapingSlashes
    return String(decoding: (try? encoder.encode(self)) ?? Data(), as: UTF8.self)
  }
}
