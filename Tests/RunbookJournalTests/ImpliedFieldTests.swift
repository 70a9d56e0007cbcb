import RunbookCore
import RunbookStore
import Testing

@Suite("Facts that older journals kept in names and messages")
struct ImpliedFieldTests {
  static let stored: [(String, Event)] = [
    (
      #"{"event":"ownerTook","epoch":2,"process":1,"operator":"standby@a"}"#,
      .ownerTook(epoch: 2, process: 1, operator: "standby@a", isStandby: true)
    ),
    (
      #"{"event":"ownerTook","epoch":2,"process":1,"operator":"standby@a","standby":false}"#,
      .ownerTook(epoch: 2, process: 1, operator: "standby@a")
    ),
    (
      #"{"event":"hostGivenUp","reason":"its host key is not known: x"}"#,
      .hostGivenUp(host: .local, reason: "its host key is not known: x", cause: .unknownHostKey)
    ),
    (
      #"{"event":"hostGivenUp","reason":"it has nothing left of this run"}"#,
      .hostGivenUp(host: .local, reason: "it has nothing left of this run", cause: .stateMissing)
    ),
    (
      #"{"event":"hostGivenUp","reason":"reworded","cause":"unknownHostKey"}"#,
      .hostGivenUp(host: .local, reason: "reworded", cause: .unknownHostKey)
    ),
    (
      #"{"event":"stepFailed","step":{"path":"a"},"failure":{"failure":"notStarted","reason":"the file can't be downloaded: x"}}"#,
      .stepFailed(Instance("a"), .download("x"))
    ),
  ]

  @Test(arguments: stored)
  func areReadAndWrittenAlike(_ json: String, _ event: Event) throws {
    #expect(try EventCoding.decode(json.utf8) == event)
    #expect(EventCoding.encode(event) == Array(json.utf8))
  }
}
