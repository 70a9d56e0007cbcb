import GeneratedRuns
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

@Suite struct SnapshotTests {
  /// Every stored property, found by reflection, so that one which a snapshot leaves out is noticed.
  private static func dump(_ value: Any) -> String {
    if let text = value as? String { return "\(Array(text.utf8))" }
    if let bytes = value as? [UInt8] { return "\(bytes)" }
    let mirror = Mirror(reflecting: value)
    if mirror.children.isEmpty { return "\(value)" }
    var parts = mirror.children.filter { !computed.contains($0.label ?? "") }
      .map { "\($0.label ?? ""): \(dump($0.value))" }
    if mirror.displayStyle == .dictionary || mirror.displayStyle == .set { parts.sort() }
    return "(" + parts.joined(separator: ", ") + ")"
  }

  /// `init` makes these from the plan and the binding.
  private static let computed: Set = ["index", "hostIndex", "cache"]

  private func restored(_ state: RunState) throws -> RunState {
    let bytes = try #require(state.snapshot)
    return try #require(RunState(snapshot: bytes))
  }

  @Test(arguments: 0..<4 as Range<UInt64>)
  func withTheLaterEventsItGivesTheStateThatAllEventsGive(part: UInt64) async throws {
    for seed in Sample.of((part * 20)..<(part * 20 + 20), 5, for: "snapshots \(part)") {
      let report = try await Trial(GeneratedRunbook(seed: seed)).run(.drawn(seed))
      var source = Choices(seed: seed)
      var whole = RunState(plan: report.state.plan, binding: report.state.binding)
      var fromSnapshots = whole
      for fact in report.facts {
        whole.apply(fact)
        fromSnapshots.apply(fact)
        guard Int.random(in: 0..<60, using: &source) == 0 else { continue }
        fromSnapshots = try restored(fromSnapshots)
        try #require(Self.dump(fromSnapshots) == Self.dump(whole), "seed \(seed)")
      }
      try #require(Self.dump(restored(fromSnapshots)) == Self.dump(whole), "seed \(seed)")
    }
  }

  /// Tasks with their own output, answers, values and rollback, as in a real run.
  private func busy(
    hosts count: Int, outcome: (Int) -> TaskOutcome = { _ in .done }
  ) -> RunState {
    let binding = TestPlan.binding(hosts: count)
    var state = RunState(plan: TestPlan.make([TestPlan.step("work")]), binding: binding)
    var events: [Event] = [
      .stepStarted(Instance("work"), hosts: binding.hosts.map { .host($0.name) })
    ]
    for (number, host) in binding.hosts.enumerated() {
      let (id, key) = (TaskID("work", host: host.name), "\(number).1")
      let answer = ProbeAnswer(
        stage: .check, index: 0, answer: .holds, status: 0, text: Array("pid \(number)".utf8),
        duration: number)
      let end = ExchangeEnd(verdict: .complete, status: 0, outputSize: number, logSize: number)
      let value = number.isMultiple(of: 2) ? "/srv/sauvegarde/\u{e9}" : "/srv/sauvegarde/e\u{301}"
      events += [
        .attemptStarted(id, Attempt(key: key, number: 1, purpose: .forward)),
        .outputReceived(key: key, .output, generation: 0, offset: 0, length: number),
        .probeAnswered(key: key, answer, logOffset: number),
        .exchangeEnded(key: key, end, mayLackOutput: false), .polled(id, end, answers: [answer]),
        .outputSet(id, name: "path", value: .list([value, "\(-number)"])),
        .outputSet(id, name: "number", value: .int(.min + number)), .taskEnded(id, outcome(number)),
        .rollbackTaskEnded(id, .done),
      ]
    }
    for (time, event) in events.enumerated() {
      state.apply(Fact(time: Timestamp(milliseconds: 1_700_000_000_000 + time), event: event))
    }
    return state
  }

  @Test func tasksThatDifferInTimesSizesAndTextsShareTheirShape() throws {
    let (few, many) = (busy(hosts: 100), busy(hosts: 1500))
    let growth = try #require(many.snapshot).count - #require(few.snapshot).count
    #expect(growth / 1400 < 300)
    #expect(try Self.dump(restored(few)) == Self.dump(few))
  }

  @Test func thereIsNoneIfEachTaskIsUnlikeTheOthers() {
    #expect(busy(hosts: 1500) { .failed(.notStarted("reason \($0)")) }.snapshot == nil)
  }

  @Test func brokenBytesNeverCrash() throws {
    let bytes = try #require(busy(hosts: 3).snapshot)
    var source = Choices(seed: 35)
    #expect(RunState(snapshot: bytes + [0]) == nil)
    for _ in 0..<200 {
      #expect(
        RunState(snapshot: bytes.dropLast(.random(in: 1...bytes.count, using: &source))) == nil)
      var changed = bytes
      changed[.random(in: bytes.indices, using: &source)] = .random(in: 128...255, using: &source)
      if let state = RunState(snapshot: changed) { #expect(state.tasks.count <= 3) }
    }
  }
}
