import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// A fleet that tells what it is sent, and that takes no bytes of an upload.
private struct WatchedTransport: Transport {
  private struct Link: HostLink {
    let link: any HostLink
    let sees: @Sendable (HostFrame) -> Void

    func send(_ frame: HostFrame) {
      sees(frame)
      link.send(frame)
    }
    func close() async { await link.close() }
  }
  let fleet = SimulatedFleet()
  var meets: @Sendable (Destination) async -> Void = { _ in }
  var sees: @Sendable (HostFrame) -> Void = { _ in }

  func connect(
    to host: Destination, handshake: Handshake, receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    await meets(host)
    let made = try await fleet.connect(to: host, handshake: handshake, receive: receive)
    return (Link(link: made.link, sees: sees), made.facts)
  }

  /// The bytes leave this machine and never arrive.
  func bring(_ uploadData: UploadData, to host: Destination) async throws(UploadProblem) {
    uploadData.begins(0)
    _ = uploadData.progress(uploadData.size)
    throw .interrupted("the host stopped accepting data")
  }

  func shutDown() async {}
}

private struct OneFile: LocalFiles {
  /// Simulated hosts have only empty files.
  func download(_ source: RemoteFile, to path: String) -> FileDigest {
    FileDigest(size: 0, sha256: "")
  }

  func digest(of path: String) async throws(LocalFileProblem) -> FileDigest {
    FileDigest(size: 1, sha256: String(repeating: "0", count: 64))
  }
  func read(
    _ path: String, at offset: Int, count: Int
  ) async throws(LocalFileProblem) -> [UInt8] { [0] }
}

private struct OneReport: Reporter {
  func render(_ report: ReportDeclaration, of state: RunState, last: Fact?) async -> String? {
    "text"
  }
}

@Suite("Stalled uploads, slow hosts, and cleaning up on hosts")
struct SilenceTests {
  private func drive(_ body: String, _ transport: WatchedTransport) async throws -> DriveEnd {
    let runbook = try TestRunbook(body)
    let clock = ManualClock()
    let opening = RunOpening(
      beginning: RunDescription(
        id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
      plan: runbook.plan, binding: runbook.binding,
      by: RunOpening.Opener(process: 1, epoch: 1, operator: "test", now: clock.now()))
    let driver = RunDriver(
      opening: opening, journal: MemoryJournal(), transport: transport, clock: clock,
      reporter: OneReport(), files: OneFile(), commands: AsyncStream { $0.finish() })
    return await driver.drive()
  }

  @Test(.timeLimit(.minutes(1))) func anUploadOfWhichNothingArrivesIsGivenUp() async throws {
    let runbook = #"step put on db { upload "/a" to "/b" }"#
    #expect(try await drive(runbook, WatchedTransport()) == .ended(.failed))
  }

  @Test(.timeLimit(.minutes(1))) func hostsAreReachedForReportsSideBySide() async throws {
    let runbook = """
      report "/r" on db
      step act { run `act` no rollback "a test" }
      """
    let begun = Atomic(0)
    let together = Atomic(0)
    var transport = WatchedTransport()
    transport.meets = { host in
      guard host != .local else { return }
      begun.add(1, ordering: .relaxed)
      if await waitUntil(.seconds(5), { begun.load(ordering: .relaxed) == 3 }) {
        together.add(1, ordering: .relaxed)
      }
    }
    #expect(try await drive(runbook, transport) == .ended(.succeeded))
    #expect(together.load(ordering: .relaxed) == 3)
  }

  @Test func aHostDiscardsFinishedAttemptsWhileTheRunGoesOn() async throws {
    let discarded = Mutex<[Int]>([])
    var transport = WatchedTransport()
    transport.sees = { frame in
      if case .discard(let keys) = frame { discarded.withLock { $0.append(keys.count) } }
    }
    let runbook = (1...101).map { #"step s\#($0) { run `s\#($0)` no rollback "a test" }"# }
      .joined(separator: "\n")
    #expect(try await drive(runbook, transport) == .ended(.succeeded))
    #expect(discarded.withLock { $0 } == [100])
  }

  /// Otherwise a rollback that waits for its check would be ended as overdue.
  @Test func theChecksOfARollbackHaveTheirOwnTimeLimit() throws {
    let runbook = try TestRunbook(
      "step act on db { run `act` rollback { run `undo` check `look` within 2m } }", hosts: 1)
    let state = runbook.initialState
    let builder = ExchangeBuilder(state, SecretVault([], reader: nil))
    let id = TaskID("act", host: "db1")
    #expect(builder.limitOfQuestions(of: id, .rollback) == 120_000)
    #expect(builder.limitOfQuestions(of: id, .forward) == 0)
  }
}
