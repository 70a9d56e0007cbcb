import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A large file is sent while it is hashed")
struct EarlyUploadTests {
  /// Its checksum is known only once the file has arrived.
  private final class Machines: LocalFiles, Transport {
    let fleet = SimulatedFleet()
    let transfers = Atomic(0)
    let finalSize: Int

    init(finalSize: Int) { self.finalSize = finalSize }

    func stamp(of path: String) async -> FileStamp? { FileStamp(size: 9_000_000, version: "1") }
    func digest(of path: String) async throws(LocalFileProblem) -> FileDigest {
      #expect(await waitUntil(.seconds(30)) { transfers.load(ordering: .relaxed) > 0 })
      #expect(fleet.started.isEmpty)
      return FileDigest(size: finalSize, sha256: "sum")
    }
    func read(_ path: String, at offset: Int, count: Int) -> [UInt8] { [] }
    func download(_ source: RemoteFile, to path: String) -> FileDigest {
      FileDigest(size: 0, sha256: "")
    }

    func connect(
      to host: Destination, handshake: Handshake, receive: @escaping @Sendable (HostReport) -> Void
    ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
      try await fleet.connect(to: host, handshake: handshake, receive: receive)
    }
    func bring(_ uploadData: UploadData, to host: Destination) {
      transfers.add(1, ordering: .relaxed)
    }
    func shutDown() {}
  }

  @Test(.timeLimit(.minutes(2)), arguments: [false, true])
  func theActionWaitsForTheChecksum(hasGrown: Bool) async throws {
    let machines = Machines(finalSize: hasGrown ? 9_000_001 : 9_000_000)
    let runbook = try TestRunbook(#"step put { upload "/a" to "/b" }"#)
    let clock = ManualClock()
    let description = RunDescription(
      id: "sim", runbook: "test", title: nil, operator: "test", machine: "here")
    let opener = RunOpening.Opener(process: 1, epoch: 1, operator: "test", now: clock.now())
    let end = await RunDriver(
      opening: RunOpening(
        beginning: description, plan: runbook.plan, binding: runbook.binding, by: opener),
      journal: MemoryJournal(), transport: machines, clock: clock, files: machines,
      commands: AsyncStream { $0.finish() }
    ).drive()
    #expect(end == .ended(hasGrown ? .failed : .succeeded))
    let transfers = machines.transfers.load(ordering: .relaxed)
    #expect(transfers == 1 && machines.fleet.started.count == (hasGrown ? 0 : 1))
  }
}
