import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A dial that waits for its turn")
struct QueuedDialTests {
  /// db2 knows that the run has ended, but is dialled a minute late.
  private struct QueuingTransport: Transport {
    let run: Simulation

    func connect(
      to host: Destination, handshake: Handshake, receive: @escaping @Sendable (HostReport) -> Void
    ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
      guard host.target == "db2" else {
        return try await run.fleet.connect(to: host, handshake: handshake, receive: receive)
      }
      DialTimer.current?.markQueued()
      let turn = run.clock.now() + 60_000
      while run.clock.now() < turn, !Task.isCancelled { await Task.yield() }
      DialTimer.current?.markStarted()
      throw .ended
    }

    func bring(_ uploadData: UploadData, to host: Destination) {}
    func shutDown() {}
  }

  @Test(.timeLimit(.minutes(1))) func stillFindsAnOldJournalBeforeAnythingStarts() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      step look on db { check `up` }
      step go { confirm "Go?" }
      step pay { run `pay` no rollback "a test" }
      """)
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    let opening = try RunOpening(
      resuming: await run.state, ResumeOptions(approving: ["go"]),
      by: .init(process: 1, epoch: 2, operator: "test", now: run.clock.now()))
    let driver = RunDriver(
      opening: opening, journal: run.journal, transport: QueuingTransport(run: run),
      clock: run.clock,
      commands: AsyncStream { $0.finish() })
    let end = try await OneThread.run { await driver.drive() }
    #expect(end == .journalFailed(.outdated(run: "sim", detail: "db2 has recorded that it ended")))
    #expect(world.log.isEmpty)
  }
}
