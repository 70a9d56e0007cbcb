import FoundationEssentials
import Glibc
import HTTPTypes
import Hummingbird
import NIOCore
import NIOPosix
import RunbookApp
import RunbookCore
import RunbookSystem

/// What `reprise --server` talks to. These routes only carry bytes between a caller and the keeper of their command.
struct CommandAPI: Sendable {
  /// Closes a keeper's connection also if the response's body is never asked for.
  private final class Connection: Sendable {
    let socket: Int32

    init(_ socket: Int32) { self.socket = socket }
    deinit { close(socket) }
  }

  private static let unknown: HTTPError = HTTPError(.notFound, message: "There is no such command.")

  let commands: RemoteCommands
  let authenticator: Authenticator

  func register(on routes: RouterGroup<Visit>) {
    routes.post("commands") { request, visit in
      let asked: CommandRequest = try Self.body(of: visit)
      if let flaw = asked.flaw { throw JSONBody.invalid(flaw) }
      if !CommandRequest.reading.contains(asked.command) {
        try authenticator.countChange(by: visit.guest)
      }
      try await commands.start(asked, for: visit.guest)
      return try follow(asked.id, from: 0, request, visit)
    }
    routes.get("commands/:command") { request, visit in
      guard let position = Int(visit.query["from"] ?? "0"), position >= 0 else {
        throw JSONBody.invalid("`from` must be a number of bytes.")
      }
      return try follow(visit.parameter("command"), from: position, request, visit)
    }
    routes.post("commands/:command/input") { _, visit in
      let connection: Connection = try Self.connect(
        to: visit.parameter("command"), .input(Self.body(of: visit)), visit)
      guard
        await blocking({ Deadline(after: .seconds(5)).wait(for: POLLIN, on: connection.socket) })
      else { throw HTTPError(.serviceUnavailable, message: "The command has not taken it yet.") }
      return Response(status: .noContent)
    }
  }

  /// Unknown fields are passed over, so that a later release can talk to this one.
  private static func body<Body: Decodable>(of visit: Visit) throws -> Body {
    guard let body = try? JSONDecoder().decode(Body.self, from: Data(visit.body)) else {
      throw JSONBody.invalid("The body is not the object that /api/v1/openapi.yaml describes.")
    }
    return body
  }

  private static func connect(to id: String, _ request: KeeperSocket.Request, _ visit: Visit) throws
    -> Connection
  {
    guard let socket = try RemoteCommands.socket(of: id, for: visit.guest).send(request) else {
      throw unknown
    }
    return Connection(socket)
  }

  private func follow(_ id: String, from position: Int, _ request: Request, _ visit: Visit) throws
    -> Response
  {
    let connection: Connection = try Self.connect(to: id, .follow(from: position), visit)
    let body: ResponseBody = ResponseBody { writer in
      try await copy(from: connection, request, visit, to: &writer)
      try await writer.finish(nil)
    }
    var headers: HTTPFields = [.contentType: "application/octet-stream"]
    // Without this, nginx holds output back until its buffer is full.
    if let name = HTTPField.Name("X-Accel-Buffering") { headers[name] = "no" }
    return Response(status: .ok, headers: headers, body: body)
  }

  private func copy(
    from connection: Connection, _ request: Request, _ visit: Visit,
    to writer: inout any ResponseBodyWriter
  ) async throws {
    let channel: NIOAsyncChannel<ByteBuffer, Never> = try await ClientBootstrap(
      group: MultiThreadedEventLoopGroup.singleton
    ).withConnectedSocket(fcntl(connection.socket, F_DUPFD_CLOEXEC, 3)) { channel in
      channel.eventLoop.makeCompletedFuture {
        try NIOAsyncChannel(wrappingChannelSynchronously: channel)
      }
    }
    try await channel.executeThenClose { pieces in
      var trust: Deadline = Deadline(after: .seconds(1))
      for try await piece in pieces {
        // The invitation may have expired or been revoked since the stream began.
        if trust.hasPassed {
          let caller = try await authenticator.caller(of: request, from: visit.peer)
          guard caller?.guest == visit.guest else { return }
          trust = Deadline(after: .seconds(1))
        }
        try await writer.write(piece)
      }
    }
  }
}

extension Request {
  /// Whether it belongs to `CommandAPI`. The command itself says whether it changes something.
  var isForCommand: Bool { uri.path.split(separator: "/").starts(with: ["api", "v1", "commands"]) }
}
