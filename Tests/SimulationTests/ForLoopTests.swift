import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookLanguage
@testable import RunbookPlan
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Loops, batch sizes and group attributes")
struct ForLoopTests {
  /// Hosts that expand `$name` in a script, print the result, and fail once on `failing`.
  private final class Hosts: Sendable {
    private let log = Mutex<[String]>([])
    var actions: [String] { log.withLock { $0 } }

    func simulate(
      _ body: String, hosts: Int = 2, failing: String? = nil, parts: [String: String] = [:]
    ) throws -> Simulation {
      let runbook = try TestRunbook(body, hosts: hosts, parts: parts)
      let fleet = SimulatedFleet(answer: { [self] call, _ in
        let words = call.script.split(separator: " ").map {
          $0.hasPrefix("$") ? call.values[String($0.dropFirst())] ?? "unset" : String($0)
        }
        let line = words.joined(separator: " ")
        let fails = line == failing && !actions.contains(line)
        if call.probe == nil { log.withLock { $0.append(line) } }
        return .init(status: fails ? 1 : 0, output: words.dropFirst().joined(separator: "\n"))
      })
      return Simulation(runbook.plan, binding: runbook.binding, fleet: fleet)
    }
  }

  private let hosts = Hosts()
  private static let work = "step work { run `make $x` rollback `drop $x` }"

  @Test func aResumeContinuesAtTheFailedItemAndARollbackGoesBackwards() async throws {
    let run = try hosts.simulate(
      "step find { output names: list from `echo a b c` } for x in names { \(Self.work) }",
      failing: "make b")
    #expect(try await run.drive() == .ended(.failed))
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(
      hosts.actions == ["make a", "make b", "make b", "make c", "drop c", "drop b", "drop a"])
    let rows = await HistoryRows(run.journal.facts).rows.filter { $0.attempt != nil }
    #expect(rows.flatMap(\.items).joined() == "abbccba")
  }

  @Test func continueRunsTheOtherItems() async throws {
    let run = try hosts.simulate(
      #"for x in ["a", "b", "c"] { on failure continue \#(Self.work) }"#, failing: "make a")
    #expect(try await run.drive() == .ended(.failed))
    let state = await run.state
    let excerpt = LoopFocus(state).excerpt(of: state)
    #expect(excerpt.tasks.keys.map(\.description) == ["work#3"])
    #expect(RunPicture(state, excerpt).nodes[0].state == .failed)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(hosts.actions == ["make a", "make b", "make c", "make a"])
  }

  @Test func aRollbackReadsTheOutputOfItsOwnHostAndItem() async throws {
    let run = try hosts.simulate(
      """
      rolling db by 1 {
        step find on db { output names: list from `echo $host z` }
        for x in names {
          step read on db { output old from `echo $x` }
          step work on db { rollback `drop $host $old` }
        }
      }
      """)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(hosts.actions == ["drop db2 z", "drop db2 db2", "drop db1 z", "drop db1 db1"])
  }

  @Test func emptyListsAndOptionalGroupsAreSkipped() async throws {
    let run = try hosts.simulate(
      """
      hosts spare optional where role == "spare"
      step find { output names: list from `echo` }
      hosts found optional in db from output names
      for x in names { \(Self.work) }
      rolling spare by 50% { step one { run `one` rollback `undo` } }
      step two on found { run `two` rollback `undo` }
      """)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(hosts.actions.isEmpty)
    #expect(await RunPicture(run.state).nodes[0].steps == [.done: 1, .leftOut: 3])
  }

  @Test func aListPastTheLimitIsRefusedBeforeItsFirstItem() async throws {
    let words = String(repeating: " a", count: Limits.listItems + 1)
    let run = try hosts.simulate(
      "step find { output names: list from `echo\(words)` } for x in names { \(Self.work) }")
    #expect(try await run.drive() == .ended(.failed))
    #expect(hosts.actions.isEmpty)
    let plan = try TestRunbook("input names = [] for x in names { \(Self.work) }").plan
    for (count, codes) in [(10_000, []), (10_001, [DiagnosticCode.badList])] {
      let inputs = ["names": String(repeating: "a,", count: count)]
      #expect(Binder.bind(plan, inventory: nil, inputs: inputs).diagnostics.map(\.code) == codes)
    }
  }

  @Test(arguments: [[], ["a", "b c"], ["a,b"], [" a", "$(b)"]] as [[String]])
  func aListSurvivesTheCommandLine(items: [String]) {
    #expect(ListText.items(ofInput: Value.list(items).inputText) == items)
  }

  @Test(arguments: [
    ("25%", [3, 3, 3, 3, 2]), ("1, 5, 50%", [1, 5, 7, 1]), ("1%, 100%", [1, 13]),
  ])
  func batchSizes(sizes: String, expected: [Int]) async throws {
    let run = try hosts.simulate("rolling db by \(sizes) { step a { check true } }", hosts: 14)
    _ = try await run.drive()
    #expect(await run.state.iterations.values.joined().compactMap(\.hosts?.count) == expected)
  }

  @Test func partsExportGroupsAndTakeInterpolatedArguments() async throws {
    let parts = [
      "roles": """
      part roles(wanted) {
        step find { output name from `echo $wanted` }
        hosts leader single exported in db from output name
      }
      """
    ]
    let run = try hosts.simulate(
      """
      for n in ["2", "1"] {
        use roles(wanted: "db$n")
        step ask on leader { output who from `echo $host` }
        step tell { run `tell $who` rollback `undo` }
      }
      use roles(wanted: "db1 db2") as split
      step never on split_leader { run `never` rollback `undo` }
      """, parts: parts)
    #expect(try await run.drive() == .ended(.failed))
    #expect(hosts.actions == ["tell db2", "tell db1"])
    #expect(throws: TestFailure.self) {
      try TestRunbook(#"step a on leader { check `true` } use roles(wanted: "db1")"#, parts: parts)
    }
  }

  @Test func theListOfAStartedLoopCannotBeEdited() async throws {
    let loop = "for x in names { \(Self.work) }"
    let run = try hosts.simulate(#"input names = ["a"] \#(loop)"#, failing: "make a")
    _ = try await run.drive()
    let edited = try TestRunbook(#"input names = ["b"] \#(loop)"#)
    let review = await AdoptionReview(
      run.state, plan: edited.plan, binding: edited.binding, sources: [:], rerun: [], accepted: [],
      by: "test")
    #expect(review.problems == [.loop("x")])
  }

  @Test func aPlanNamesTheItemsThatItCanKnow() async throws {
    let run = try hosts.simulate(
      """
      for x in ["a", "b"] { \(Self.work) }
      step find { output names: list from `echo c` }
      for x in names { step later { check `test $x` } }
      """)
    let forecast = try await Forecaster(
      run.plan, run.binding, name: "plan", directory: "/", startsThere: false, transport: run.fleet,
      clock: FrozenClock(), secrets: nil
    ).forecast()
    #expect(forecast.items.map(\.items) == [["a"], ["b"], [], ["$x"]])
    #expect(forecast.items.last?.verdict == .unknown(.output("names", "find")))
  }

  @Test func aPlanExpandsItemsInQuestions() async throws {
    let run = try hosts.simulate(
      #"for x in ["a", "b"] { for y in ["c"] { step go { confirm "Drop $x $y?" } } }"#)
    let forecast = try await Forecaster(
      run.plan, run.binding, name: "plan", directory: "/", startsThere: false, transport: run.fleet,
      clock: FrozenClock(), secrets: nil
    ).forecast()
    let lines = ForecastText(plan: run.plan, binding: run.binding, forecast.items).lines
    let text = lines.flatMap(\.spans).map(\.text).joined()
    #expect(text.contains("would ask: Drop a c?") && text.contains("would ask: Drop b c?"))
  }

  @Test func aRehearsalTellsItemsApart() async throws {
    let runbook = try TestRunbook(
      #"for x in ["a", "b"] { step s { unless `has` run `make` check `has` rollback `drop` } }"#)
    let test = TestCase(name: "test", origin: runbook.plan.origin)
    let examination = try await Examination(Rehearsal(test, runbook.plan, runbook.binding))
    #expect(examination.run.state.tasks.values.map(\.outcome) == [.done, .done])
    #expect(examination.findings.filter(\.isError).isEmpty)
  }

  @Test func theNewWordsAreStillNames() throws {
    let runbook = try TestRunbook(
      """
      input list = 1s
      input for = true
      hosts optional is "db1"
      step single on optional when
        for {
        check `true`
        for list
      }
      """)
    #expect(PlanIndex(runbook.plan).step("single")?.checks.first?.length == .name("list"))
  }
}
