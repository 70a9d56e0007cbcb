import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A `rolling` tells the transport which hosts come next")
struct ComingHostTests {
  private final class Listening: Transport {
    let fleet: SimulatedFleet
    /// `+HOST` for a host that is expected, and `HOST` for a connection.
    private let calls: Mutex<[String]> = Mutex([])

    init(_ fleet: SimulatedFleet) { self.fleet = fleet }

    var log: [String] { calls.withLock { $0 } }
    var expected: [String] { log.filter { $0.hasPrefix("+") }.map { String($0.dropFirst()) } }

    func expect(_ hosts: [Host]) { calls.withLock { $0 += hosts.map { "+" + $0.name } } }

    func connect(
      to host: Destination, handshake: Handshake, receive: @escaping @Sendable (HostReport) -> Void
    ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
      if let name = host.host?.name { calls.withLock { $0.append(name) } }
      return try await fleet.connect(to: host, handshake: handshake, receive: receive)
    }

    func bring(_ uploadData: UploadData, to host: Destination) {}
    func shutDown() {}
  }

  private static let work: String = "step work on db { run `work` rollback `-work` }"
  private let world: ChangingWorld = ChangingWorld()

  private func drive(_ run: Simulation) async throws -> (end: DriveEnd, transport: Listening) {
    let transport = Listening(run.fleet)
    let opening = RunOpening(
      beginning: RunDescription(
        id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
      in: await run.state, by: .init(process: 1, epoch: 1, operator: "test", now: run.clock.now()))
    let driver = RunDriver(
      opening: opening, journal: run.journal, transport: transport, clock: run.clock,
      commands: AsyncStream { $0.finish() })
    return (try await OneThread.run { await driver.drive() }, transport)
  }

  private func names(_ numbers: ClosedRange<Int>) -> [String] { numbers.map { "db\($0)" } }

  @Test(arguments: [
    ("by 1", 2...9), ("by 3", 4...12), ("by 20", 21...40), ("by 1 in parallel up to 10", 11...20),
  ])
  func onlyTheNextBatchesAreExpectedAndNoneIsJournaled(batches: String, next: ClosedRange<Int>)
    async throws
  {
    let run = try world.simulate("rolling db \(batches) { \(Self.work) }", hosts: 60)
    world.fail(names(1...60).map { "work@" + $0 })
    let (end, transport) = try await drive(run)
    #expect(end == .ended(.failed))
    #expect(transport.expected == names(next))
    #expect(
      Set(await run.state.hosts.keys.compactMap(\.name)) == Set(names(1...(next.lowerBound - 1))))
  }

  @Test func eachHostIsExpectedOnceBeforeItsTurn() async throws {
    let (end, transport) = try await drive(
      try world.simulate("rolling db by 1 { \(Self.work) }", hosts: 20))
    #expect(end == .ended(.succeeded) && transport.expected == names(2...20))
    for name in names(2...20) {
      #expect(transport.log.filter { $0.hasSuffix(name) } == ["+" + name, name])
    }
  }

  @Test func aHostThatIsDownStopsTheRunOnlyAtItsTurn() async throws {
    let run = try world.simulate("rolling db by 1 { \(Self.work) }", hosts: 4)
    run.fleet.setReachable("db3", false)
    let (end, transport) = try await drive(run)
    #expect(end != .ended(.succeeded) && transport.expected == names(2...4))
    #expect(world.log == ["work@db1", "work@db2"])
  }

  @Test(arguments: [
    "step look on db { check `up` } rolling db by 1 { \(work) }",
    "rolling db by 1 { step tell { run `tell` rollback `-tell` } }",
  ])
  func noHostIsExpectedThatNeedsNoLogin(body: String) async throws {
    let (end, transport) = try await drive(try world.simulate(body))
    #expect(end == .ended(.succeeded) && transport.expected.isEmpty)
  }
}
