import FoundationEssentials
import Glibc
import RunbookCore
import RunbookReport
import RunbookSystem
import SystemPackage

/// Requests to the API of `reprise serve`, through curl. A redirect is never followed. Each call blocks its thread.
package struct ServerConnection: Sendable {
  enum End {
    /// The response was 200, and has ended or been cut off.
    case read
    /// Nothing says whether the request has arrived.
    case lost(String)
    /// The request has not reached Reprise.
    case unsent(String)
    case refused(status: Int, message: String)
  }

  private struct Failure: Decodable {
    let message: String
  }

  /// Three heartbeats.
  private static let silence: Duration = .seconds(15)

  package let address: ServerAddress
  private let token: String

  package init(_ address: ServerAddress, token: String) {
    (self.address, self.token) = (address, token)
  }

  /// Throws unless the server accepts the token.
  package func verify() throws(CommandError) {
    let end: End = try request("runs?limit=1") { _ in true }
    if let error = error(for: end, mayHaveStarted: false) { throw error }
  }

  /// - Parameter take: gets the body of a 200 piece by piece, and returns false to end the request.
  func request(_ path: String, body: String? = nil, take: ([UInt8]) -> Bool) throws(CommandError)
    -> End
  {
    let (curl, socket) = try start(path, body: body)
    defer { close(socket) }
    var (status, rest): (Int?, [UInt8]) = (nil, [])
    var isOver: Bool = false
    while rest.count <= Limits.bodyBytes,
      Deadline(after: Self.silence).wait(for: POLLIN, on: socket)
    {
      let bytes: [UInt8] = (try? FileDescriptor(rawValue: socket).read(upTo: 1 << 16)) ?? []
      isOver = bytes.isEmpty
      if isOver { break }
      rest += bytes
      while status ?? 0 < 200, let gap = rest.firstRange(of: "\r\n\r\n".utf8) {
        status =
          WebhookResponse(headers: Array(rest[..<gap.lowerBound]), now: SystemClock.wall)?.status
        rest.removeFirst(gap.upperBound)
      }
      guard status == 200 else { continue }
      guard take(rest) else { break }
      rest = []
    }
    if !isOver { curl.end() }
    let exit: Int32 = curl.reap(by: Deadline(after: .seconds(1))) ?? 28
    guard let status else {
      return [6, 7, 35, 60].contains(exit)
        ? .unsent(Curl.problem(exit))
        : .lost(isOver ? "has closed the connection" : Curl.problem(28))
    }
    if (200..<300).contains(status) { return .read }
    let failure: Failure? = try? JSONDecoder().decode(Failure.self, from: Data(rest))
    // A proxy may have passed the request on before it gave up.
    if failure == nil, status >= 500 { return .lost("has answered with status \(status)") }
    return .refused(status: status, message: failure?.message ?? "")
  }

  /// Does not wait for the answer, and outlives this process.
  func post(_ path: String, body: String) {
    if let (_, socket) = try? start(path, body: body) { close(socket) }
  }

  /// Nil if the request has succeeded.
  func error(for end: End, mayHaveStarted: Bool) -> CommandError? {
    let next: String =
      mayHaveStarted
      ? "the command may have gone on there. To see what it has done: `reprise runs --server \(address)`"
      : "nothing was started"
    func error(_ what: String, _ help: String = "") -> CommandError {
      .server("\(address) \(what)", help: next + help, mayHaveStarted: mayHaveStarted)
    }
    switch end {
    case .read: return nil
    case .lost(let why), .unsent(let why): return error(why)
    case .refused(401, _):
      return .forbidden(
        "\(address) does not accept your token",
        help: (mayHaveStarted ? "the command may go on there. The token" : "it")
          + " has expired or was revoked: ask for a new invitation, and give it to `reprise login`")
    case .refused(300..<400, _):
      return error(
        "redirects to another address, which does not get your token",
        ". Use the server's own address; its proxy must pass bearer tokens on")
    case .refused(404, _) where mayHaveStarted: return error("no longer has the command's output")
    case .refused(404, _), .refused(405, _):
      return error(
        "takes no commands", ". Check the address, and that it runs Reprise 2.0 or later")
    case .refused(let status, let message):
      return error(message.isEmpty ? "has answered with status \(status)" : "says: " + message)
    }
  }

  private func start(_ path: String, body: String?) throws(CommandError) -> (ChildProcess, Int32) {
    var curl: Curl = Curl(
      url: "\(address)/api/v1/\(path)", protocols: "http,https", seconds: 600, keepsBody: true)
    curl.set("no-buffer")
    curl.set("suppress-connect-headers")
    curl.set("header", "Authorization: Bearer " + token)
    // A proxy of the environment would read the token.
    if address.isLoopback { curl.set("noproxy", "*") }
    if let body {
      curl.set("header", "Content-Type: application/json")
      curl.set("data-raw", body)
    }
    func failure(_ code: Int32) -> CommandError {
      .server(
        "curl can't be started: \(systemMessage(code))", help: "--server needs it: install curl",
        mayHaveStarted: false)
    }
    guard let input = DescriptorPair(), let output = DescriptorPair() else { throw failure(errno) }
    let nowhere: Int32 = open("/dev/null", O_WRONLY | O_CLOEXEC)
    defer {
      for descriptor in [input.first, input.second, output.second, nowhere] { close(descriptor) }
    }
    switch ChildProcess.spawn(
      "curl", Curl.arguments, input: input.second, output: output.second, errors: nowhere)
    {
    case .failure(.system(let code)):
      close(output.first)
      throw failure(code)
    case .success(let process):
      _ = try? FileDescriptor(rawValue: input.first).writeAll(curl.input)
      return (process, output.first)
    }
  }
}
