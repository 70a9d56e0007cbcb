import Glibc
import RunbookCore
import RunbookReport
import RunbookSystem

/// The caller's side of `--server`: it has the server run a command line, and shows what that prints.
///
/// It knows nothing of any command. After a lost connection it asks for the frames from the last one that it has shown.
package struct RemoteCall {
  /// For a request that may have arrived to be confirmed.
  private static let startPatience: Duration = .seconds(120)
  /// For a server that is not there to come up, as it does after a restart.
  private static let absentPatience: Duration = .seconds(5)

  private let connection: ServerConnection
  private let request: CommandRequest
  private let keyboard: RemoteKeyboard
  private let isOutputOnly: Bool
  private var position: Int = 0
  private var isAccepted: Bool = false
  private var isLost: Bool = false
  private var patience: Deadline = Deadline(after: absentPatience)
  private var status: Int32?

  /// Set it to an empty array to get standard output there.
  package var captured: [UInt8]?

  /// - Parameter isOutputOnly: the command changes nothing, so it ends when nobody reads it.
  package init(_ request: CommandRequest, through connection: ServerConnection, isOutputOnly: Bool)
  {
    (self.request, self.connection, self.isOutputOnly) = (request, connection, isOutputOnly)
    keyboard = RemoteKeyboard(for: request.id, through: connection)
  }

  /// Returns the command's exit status. Blocks the calling thread.
  package mutating func follow() throws(CommandError) -> Int32 {
    let body: String = request.compactJSON
    guard body.utf8.count <= Limits.bodyBytes else {
      throw .usage(
        "the command and its files have more than the \(Limits.bodyBytes >> 10) KiB that a server takes",
        help: "keep long values in files beside the runbook")
    }
    keyboard.passSignals(isOutputOnly: isOutputOnly)
    defer { keyboard.showTyping() }
    var mayHaveStarted: Bool = false
    while true {
      var (buffer, hasHeard): ([UInt8], Bool) = ([], false)
      let path: String = isAccepted ? "commands/\(request.id)?from=\(position)" : "commands"
      let end: ServerConnection.End = try connection.request(path, body: isAccepted ? nil : body) {
        buffer += $0
        for frame in Frame.take(from: &buffer) where status == nil {
          hasHeard = true
          show(frame)
        }
        return status == nil
      }
      if let status {
        keyboard.leave()
        return status
      }
      switch end {
      case .read where hasHeard: continue
      case .read, .lost:
        if !mayHaveStarted, !isAccepted { patience = Deadline(after: Self.startPatience) }
        mayHaveStarted = true
      case .unsent, .refused(429, _), .refused(503, _): break
      case .refused: patience = Deadline(after: .zero)
      }
      try pause(after: end, mayHaveStarted: mayHaveStarted || isAccepted)
    }
  }

  private mutating func pause(after end: ServerConnection.End, mayHaveStarted: Bool)
    throws(CommandError)
  {
    guard !patience.hasPassed else {
      let silence: CommandError = .server(
        "\(connection.address) does not answer as `reprise serve` does", help: "check the address",
        mayHaveStarted: mayHaveStarted)
      throw connection.error(for: end, mayHaveStarted: mayHaveStarted) ?? silence
    }
    if mayHaveStarted, !isLost {
      Output.error.write(
        "The connection to \(connection.address) is lost. The command goes on there; trying again.\n"
      )
    }
    isLost = mayHaveStarted
    poll(nil, 0, 500)
  }

  private mutating func show(_ frame: Frame) {
    if !isAccepted { keyboard.commandHasStarted() }
    (isAccepted, isLost) = (true, false)
    patience = Deadline(after: .seconds(Limits.absenceSeconds))
    position += frame.length
    switch frame.kind {
    case .output? where captured != nil: captured? += frame.bytes
    case .output?: Output.standard.write(frame.bytes)
    case .error?: Output.error.write(frame.bytes)
    case .prompt?: keyboard.prompt()
    case .hideTyping?: keyboard.hideTyping()
    case .showTyping?: keyboard.showTyping()
    case .rollCall?: keyboard.send(CallerInput(.present))
    case .exit?: status = Int32(frame.bytes.first ?? 1)
    case .heartbeat?, nil: break
    }
    if isOutputOnly, !Output.standard.isOpen { status = status ?? 0 }
  }
}
