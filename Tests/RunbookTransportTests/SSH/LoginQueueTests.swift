import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookTransport

@Suite("Logins that share a bottleneck")
struct LoginQueueTests {
  /// Logins that hang until they are cancelled.
  private final class Silent: Sendable {
    let count = Mutex(0)

    func start(_ number: Int, _ queue: LoginQueue, _ way: LoginQueue.Bottleneck) -> [Task<
      Void, Never
    >] {
      (0..<number).map { _ in
        Task {
          await queue.run(through: [way]) {
            count.withLock { $0 += 1 }
            let (stream, end) = AsyncStream.makeStream(of: Void.self)
            for await _ in stream {}
            end.finish()
          }
        }
      }
    }

    func reach(_ number: Int) async -> Bool {
      await waitUntil(.seconds(20)) { count.withLock { $0 } >= number }
    }
  }

  @Test(.timeLimit(.minutes(1))) func oneServerGetsEightAndHoldsUpNoOther() async {
    let (queue, silent) = (LoginQueue(prompter: nil, proxyTime: .zero), Silent())
    let logins = silent.start(30, queue, .server(address: "a", port: 22))
    #expect(await silent.reach(8))
    let seen = await queue.run(through: [.server(address: "b", port: 22)]) {
      silent.count.withLock { $0 }
    }
    #expect(seen == 8)
    for login in logins { login.cancel() }
    #expect(await silent.reach(30))
  }

  @Test(.timeLimit(.minutes(1))) func silentHostsMakeRoomAtTheirJumpHost() async {
    let (queue, silent) = (LoginQueue(prompter: nil, proxyTime: .milliseconds(10)), Silent())
    let logins = silent.start(30, queue, .proxy("bastion"))
    #expect(await silent.reach(30))
    for login in logins { login.cancel() }
  }
}
