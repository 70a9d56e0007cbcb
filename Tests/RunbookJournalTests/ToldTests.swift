import Testing

@testable import RunbookCore
@testable import RunbookStore

/// How far the receivers of messages are.
@Suite struct ToldTests {
  private let directory = TemporaryDirectory()

  @Test func aReceiverIsMovedByOneProcessAtATime() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    var source = sampleSource("aaa1")
    let origin = source.plan.origin
    source.plan.receivers = [1, 2].map { _ in
      ReceiverDeclaration(address: Template(text: "http://chat"), origin: origin)
    }
    let run = try await file.createRun(source)
    try await run.append(opening(source))
    let other = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let receivers = try await other.untold()
    #expect(receivers.map(\.number) == [0, 1])
    let first = try #require(receivers.first)
    #expect(first.event == 0 && first.last == opening(source).count)
    var claimed = first
    claimed.until = Timestamp(milliseconds: 5)
    #expect(try await file.move(first, to: claimed))
    #expect(try await !other.move(first, to: claimed))
    var told = claimed
    told.event = first.last
    #expect(try await file.move(claimed, to: told))
    // The other receiver does not wait for it.
    #expect(try await other.untold().map(\.number) == [1])
    // A run without any is asked for nothing.
    let quiet = try await file.createRun(sampleSource("bbb2"))
    try await quiet.append(opening(sampleSource("bbb2")))
    #expect(try await other.untold().map(\.run) == ["aaa1"])
  }
}
