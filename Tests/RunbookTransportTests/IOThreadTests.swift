import Glibc
import RunbookSystem
import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookTransport

@Suite struct IOThreadTests {
  /// How often a thread has called a member.
  private final class Calls: Sendable {
    let turns = Atomic(0)
    let questions = Atomic(0)

    func reach(turns count: Int) async -> Bool {
      await waitUntil(.seconds(10)) { self.turns.load(ordering: .relaxed) >= count }
    }
  }

  /// Discards what it reads. After its first turn, it asks for one more in `delay`.
  private final class Reader: IOMember {
    let descriptor: Int32
    let calls: Calls
    var delay: Duration?
    var wakeAt: Deadline?
    let hasBacklog = false

    init(_ descriptor: Int32, _ calls: Calls, delay: Duration? = nil) {
      (self.descriptor, self.calls, self.delay) = (descriptor, calls, delay)
    }

    func addInterests(to entries: inout [pollfd]) {
      calls.questions.add(1, ordering: .relaxed)
      entries.append(pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0))
    }

    func serve() -> IOProgress {
      var byte: UInt8 = 0
      recv(descriptor, &byte, 1, Int32(MSG_DONTWAIT))
      wakeAt = delay.take().map(Deadline.init(after:))
      calls.turns.add(1, ordering: .relaxed)
      return .open
    }

    func queue(_ bytes: [UInt8]) {}
    func dispose() { close(descriptor) }
  }

  @Test func anIdleMemberCostsNothingWhileAnotherIsBusy() async throws {
    let thread = try #require(IOThread())
    let (quiet, loud) = (try #require(DescriptorPair()), try #require(DescriptorPair()))
    defer { for pair in [quiet, loud] { close(pair.second) } }
    let (idle, busy) = (Calls(), Calls())
    _ = thread.adopt { Reader(quiet.first, idle) }
    _ = thread.adopt { Reader(loud.first, busy) }
    #expect(await busy.reach(turns: 1))
    #expect(write(loud.second, [UInt8](repeating: 0, count: 100), 100) == 100)
    #expect(await busy.reach(turns: 101))
    await thread.stop()
    #expect(idle.questions.load(ordering: .relaxed) == 1)
  }

  @Test func eachMemberIsServedAtItsOwnDeadline() async throws {
    let thread = try #require(IOThread())
    let delays: [Duration] = [.seconds(3600), .milliseconds(60), .milliseconds(20)]
    let pairs = try delays.map { _ in try #require(DescriptorPair()) }
    defer { for pair in pairs { close(pair.second) } }
    let calls = zip(pairs, delays).map { pair, delay in
      let calls = Calls()
      _ = thread.adopt { Reader(pair.first, calls, delay: delay) }
      return calls
    }
    for due in calls.dropFirst() { #expect(await due.reach(turns: 2)) }
    await thread.stop()
    #expect(calls.map { $0.turns.load(ordering: .relaxed) } == [1, 2, 2])
  }

  @Test func aDescriptorThatEpollRefusesIsStillServed() async throws {
    let thread = try #require(IOThread())
    let calls = Calls()
    _ = thread.adopt { Reader(open("/dev/null", O_RDONLY | O_CLOEXEC), calls) }
    #expect(await calls.reach(turns: 3))
    await thread.stop()
  }
}
