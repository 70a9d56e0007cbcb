import RunbookCore
import RunbookEngine
import Synchronization

/// Shows each commit to a round first. The engine acts only after a commit, so it waits meanwhile.
struct TappedJournal: Journal {
  let journal: any Journal
  /// Returns how many of the entries to commit before the engine is stopped, as by a kill; nil if it goes on.
  let tap: @Sendable ([JournalEntry]) async -> Int?

  static let stop: JournalError = .other("the test has stopped the run")

  func append(_ entries: [JournalEntry]) async throws(JournalError) {
    guard let count = await tap(entries) else { return try await journal.append(entries) }
    if count > 0 { try await journal.append(Array(entries.prefix(count))) }
    throw Self.stop
  }

  func output(of key: AttemptKey, _ stream: OutputStream, limit: Int) async throws(JournalError)
    -> [UInt8]
  {
    try await journal.output(of: key, stream, limit: limit)
  }

  func requests() async throws(JournalError) -> [OperatorRequest] { try await journal.requests() }
  func refuse(_ requests: [Int]) async throws(JournalError) { try await journal.refuse(requests) }
  func release() async { await journal.release() }
}

/// Remembers what was sent to the hosts, so that an action can be repeated with the same values.
final class TappedTransport: Transport {
  private let transport: any Transport
  private let sent: Mutex<[AttemptKey: (Destination, Exchange)]> = Mutex([:])

  init(_ transport: any Transport) { self.transport = transport }

  subscript(key: AttemptKey) -> (Destination, Exchange)? { sent.withLock { $0[key] } }

  func connect(
    to destination: Destination, handshake: Handshake,
    receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    let (link, facts) = try await transport.connect(
      to: destination, handshake: handshake, receive: receive)
    let tapped = Link(link: link) { [self] exchange in
      sent.withLock { $0[exchange.key] = (destination, exchange) }
    }
    return (tapped, facts)
  }

  func bring(_ uploadData: UploadData, to destination: Destination) async throws(UploadProblem) {
    try await transport.bring(uploadData, to: destination)
  }

  func shutDown() async { await transport.shutDown() }

  private struct Link: HostLink {
    let link: any HostLink
    let tap: @Sendable (Exchange) -> Void

    var timeUntilLoss: Int? { link.timeUntilLoss }

    func send(_ frame: HostFrame) {
      if case .exchange(let exchange) = frame { tap(exchange) }
      link.send(frame)
    }

    func close() async { await link.close() }
    func abort() { link.abort() }
  }
}

/// Tells a round that a report is about to be written. No rollback removes one.
struct TappedReporter: Reporter {
  let reporter: any Reporter
  let tap: @Sendable () async -> Void

  func render(_ report: ReportDeclaration, of state: RunState, last: Fact?) async -> String? {
    await tap()
    return await reporter.render(report, of: state, last: last)
  }
}
