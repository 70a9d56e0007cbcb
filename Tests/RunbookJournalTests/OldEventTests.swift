import RunbookCore
import RunbookStore
import Testing

@Suite("Events as earlier releases stored them")
struct OldEventTests {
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
    (
      #"{"event":"hostGivenUp","reason":"it lied","distrusted":true}"#,
      .hostGivenUp(host: .local, reason: "it lied", cause: .distrusted)
    ),
    (#"{"event":"ownerLeft","reason":"detached","answered":true}"#, .ownerLeft(.answered)),
    (
      #"{"event":"ownerLeft","reason":"stateUnusable","detail":"a has nothing left of the run"}"#,
      .ownerLeft(.stateUnusable("a has nothing left of the run", isForgotten: true))
    ),
    (
      #"{"event":"ownerLeft","reason":"stateUnusable","detail":"the disk is full"}"#,
      .ownerLeft(.stateUnusable("the disk is full"))
    ),
  ]

  @Test(arguments: stored)
  func keepTheirMeaning(_ json: String, _ event: Event) throws {
    #expect(try EventCoding.decode(json.utf8) == event)
    #expect(try EventCoding.decode(EventCoding.encode(event)) == event)
  }

  @Test(arguments: [
    #"{"event":"featureUsed","feature":"taggedNames"}"#, #"{"event":"driftIgnored","by":"ada"}"#,
  ])
  func aRetiredEventIsListedAsItWasStored(_ json: String) throws {
    #expect(try EventCoding.encode(EventCoding.decode(json.utf8)) == Array(json.utf8))
  }

  @Test func ignoredDriftOverridesTheSafeguardsThatItDidThen() throws {
    var state = RunState(plan: sampleSource("run").plan, binding: Binding())
    let event = try EventCoding.decode(#"{"event":"driftIgnored","by":"ada"}"#.utf8)
    state.apply(Fact(time: Timestamp(milliseconds: 1), event: event))
    #expect(
      state.owner.overrides == [
        .lastingCheck, .movedRole, .missedStep, .reinstalledHost, .replacedHost, .rollbackLock,
        .lostCopy,
      ])
  }
}
