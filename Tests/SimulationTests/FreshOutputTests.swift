import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite("Fresh outputs")
struct FreshOutputTests {
  @Test func aLostHostIsNotWaitedFor() async throws {
    let body = """
      step look on db { output seen = "" from `look` fresh }
      step install on db { run `slow` rollback `-install` }
      """
    let state = try await ChangingWorld.losingAHost(body).1.state
    #expect(state.owner.stopReason == .hostUnreachable(["db2"]))
    let answers = Dictionary(state.owner.refreshed.map { ($0.key.host, $0.value.count) }) { $1 }
    #expect(answers == ["db1": 1, "db2": 0, "db3": 1])
  }
}
