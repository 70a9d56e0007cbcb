import GeneratedRuns
import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookLanguage
@testable import RunbookRehearsal
@testable import RunbookReport

/// The engine is killed after one event, and its successor after another. `make soak` tries every pair,
/// `make test-all` a sample.
@Suite("A run that is killed twice ends like one that nobody interrupted")
struct CrashPairTests {
  /// On the simulated hosts `slow` takes a while, `flaky` fails once, `bad` fails on db2 and `no` everywhere.
  static let runbooks: [(outcome: RunOutcome, body: String)] = [
    (
      .succeeded,
      """
      input careful = true
      lock "cluster" on db
      step ask when careful { confirm "Go on?" }
      step never when not careful { run `never` no rollback "a test" }
      step work on db { require `ready` unless `no` run `slow` check `works` lasting rollback `undo` }
      step done on db { unless `yes` run `never` rollback `undo` }
      """
    ),
    (
      .succeeded,
      """
      step again on db { run `flaky` retry 2 every 1s timeout 1h as "root" rollback `undo` }
      step held on db { run `start` check tcp "$host:80" for 2s within 1h rollback `undo` if interrupted rerun }
      """
    ),
    (
      .succeeded,
      """
      step find { run `db2` output leader no rollback "a test" }
      hosts primary in db from output leader
      step promote on primary { run `promote` check http "http://$host/" rollback `demote` }
      step ask on db { check `up` output state from `replica` output lag = "" from `0` }
      step follow on db where state == "replica" { run `follow` rollback `undo` }
      """
    ),
    (
      .succeeded,
      """
      secret token from env "TOKEN"
      shell `login() { curl -u "$1" localhost; }`
      report "/srv/report.md"
      notify "http://localhost/chat"
      step login on db { run `login "$token"` output session from `session` keep nothing rollback `logout` }
      step call on db { run `call "$session"` no rollback "a test" }
      """
    ),
    (
      .rolledBack,
      """
      on failure rollback
      phase files {
        step conf on db { write "/srv/app/conf" { content "new" mode "0640" owner "app" parents } }
        step image on db { upload "app.tar" to "/srv/app/app.tar" }
        step data on db { stash "/srv/app/data/*" to "/srv/stash" }
        apply `reload`
      }
      step check on db { check `bad` }
      """
    ),
    (
      .succeeded,
      """
      parallel {
        step left on db { run `slow` rollback `undo` }
        step right { run `right` rollback `undo` }
        step last on db after left, right { run `last` rollback `undo` }
      }
      """
    ),
    (
      .failed,
      """
      rolling db by 1 {
        on failure continue up to 1
        use drained(group: db)
        step restart on db { run `bad` no rollback "a test" }
      }
      """
    ),
    (
      .succeeded,
      """
      first of {
        phase gentle { step try on db { run `bad` rollback anytime { run `slow` check `undone` } } }
        phase firm { step try on db { run `firm` rollback `undo` } }
      }
      """
    ),
    (
      .rolledBack,
      """
      on failure rollback
      step page { write "/srv/www/maintenance" { content "Back soon" } rollback at end }
      rolling db by 1 {
        step release on db { run `release` check `bad` rollback `slow` }
      }
      """
    ),
    (
      .succeeded,
      """
      step login on db { reconnect }
      step dump on db { download "/srv/dump" to "$host.dump" }
      rolling db by 1 { step boot on db { reboot within 5m check `up` } }
      """
    ),
    (
      .rolledBack,
      """
      on failure rollback
      step conf on db { write "/srv/conf" { line "a=1" validate `valid "$1"` } rollback { check `up` } }
      step site on db { upload "site/" to "/srv/site/" check `bad` }
      """
    ),
    (
      .failed,
      """
      on failure continue
      step one on db { run `bad` rollback anytime `undo` }
      step two on db { run `two` rollback `undo` }
      step look on db { check `look` }
      """
    ),
    (
      .failed,
      """
      on failure rollback
      step find { output leader from `db2` lasting }
      hosts primary in db from output leader
      step size { ask jobs: int "How many jobs?" }
      step stop on db { run `stop` rollback `start` }
      step link on primary when jobs > 0 { run `slow` point of no return "a test" }
      step start on db { run `bad` rollback anytime `stop` }
      """
    ),
    (
      .rolledBack,
      """
      on failure rollback
      step find { output names: list from `app` }
      for name in names {
        for part in ["a", "b"] { step load { run `load` rollback `undo` } }
      }
      step check on db { check `bad` }
      """
    ),
    (
      .failed,
      """
      rolling db by 1, 50% {
        for name in ["a", "b"] {
          on failure continue
          step load on db { run `bad` rollback anytime `undo` }
        }
      }
      """
    ),
    (
      .succeeded,
      """
      input version = 2
      hosts spare optional where role == "spare"
      use roles(tag: "v$version")
      step skipped on spare { run `no` rollback `undo` }
      step ask on leader { output lag from `0` }
      step switch when lag == "0" { run `switch` rollback `undo` }
      """
    ),
    (
      .rolledBack,
      """
      on failure rollback
      secret token from env "TOKEN"
      step look on db { output version from `15` agreed output state from `up $token` not secret }
      hosts ready in db where state != "" and host != "db1" and version == "15"
      step create on any ready { run `slow` output id check `inspect $id` for 2s within 1h rollback `remove $id` }
      step keep { confirm "Keep it?" timeout 100h }
      step wait on db { output lag: int from `0` check `test $lag` within 1h check lag < 5 within 1h check `bad` }
      """
    ),
    (
      .failed,
      """
      input sizes = "1,50%"
      rolling db by sizes in parallel {
        on failure continue up to 50%
        step find on db { output name from `app` }
        use drained(group: db)
        step load on db { run `bad` rollback anytime `undo` }
      }
      """
    ),
  ]
  static let parts = [
    "roles": """
    part roles(tag) {
      step find { check tag == "v2" output name from `db2` }
      hosts leader single exported in db from output name
    }
    """,
    "drained":
      "part drained(group: hosts) { step out on group { run `out` rollback at end `in` } }",
  ]

  @Test func theRunbooksHoldEveryForm() {
    let words = Set(Self.runbooks.flatMap { $0.body.split(whereSeparator: \.isWhitespace) })
    let missing = Keyword.allCases.filter { !words.contains("\($0.word)") }
    #expect(missing == [.inventory], "the site of `TestRunbook` has the inventory")
  }

  @Test func whereverTheKillsFall() async throws {
    var pairs = 0
    for (outcome, body) in Self.runbooks {
      let runbook = try TestRunbook(body, hosts: 2, parts: Self.parts)
      let whole = try await run(runbook, killedAfter: [])
      #expect(whole.result.outcome == outcome, "\(body)")
      for first in Sample.of(1..<whole.events, 1, for: body) {
        for second in first + 1...3 * whole.events {
          let broken = try await run(runbook, killedAfter: [first, second])
          try #require(
            broken.result == whole.result, "killed after events \(first) and \(second):\n\(body)")
          // The run was over before the second kill.
          if broken.events <= second { break }
          pairs += 1
        }
      }
    }
    print("\(pairs) pairs of kills")
    #expect(pairs >= (Sample.isWhole ? 10_000 : 100))
  }

  private struct Result: Equatable {
    var outcome: RunOutcome?
    /// The steps whose action or rollback each host started, in order.
    var started: [String: [String]]
    var tasks: [TaskID: ShownState]
    var outputs: [OutputSlot: Value]
    var printed: [TaskID: [UInt8]] = [:]
  }

  private func run(_ runbook: TestRunbook, killedAfter kills: [Int]) async throws -> (
    result: Result, events: Int
  ) {
    let started = Mutex<[String: [String]]>([:])
    let fleet = SimulatedFleet(answer: Self.answer) { call in
      started.withLock { $0[call.host, default: []].append(call.values["reprise_step"] ?? "") }
    }
    var simulation = Simulation(runbook.plan, binding: runbook.binding, fleet: fleet)
    simulation.files = SimulatedFiles()
    simulation.secrets = FixedSecret()
    simulation.answerEverything()
    await simulation.journal.setKills { fleet.setEngineDead(true) }
    var state = runbook.initialState
    for kill in kills + [.max] where state.outcome == nil {
      fleet.setEngineDead(false)
      await simulation.journal.crash(at: kill)
      _ = try await OneThread.run { [simulation] in try await simulation.drive() }
      state = await simulation.state
    }
    var result = Result(
      outcome: state.outcome, started: started.withLock { $0 },
      tasks: Dictionary(uniqueKeysWithValues: state.tasks.map { ($0, state.shown($1)) }),
      outputs: state.outputs)
    for task in state.tasks.values {
      for key in task.attempts {
        result.printed[task.id, default: []] += try await simulation.journal.output(
          of: key, .output, limit: 1000)
      }
    }
    return (result, await simulation.journal.facts.count)
  }

  /// Each script prints its last line.
  private static func answer(_ call: SimulatedFleet.Call, startedBefore: Int)
    -> SimulatedFleet.Result
  {
    let line = String(call.script.suffix(40).split(separator: "\n").last ?? "")
    let fails =
      line == "no" || line == "bad" && call.host == "db2" || line == "flaky" && startedBefore == 0
    return SimulatedFleet.Result(status: fails ? 1 : 0, output: line, looks: line == "slow" ? 2 : 0)
  }

  private struct FixedSecret: SecretReader {
    func read(_ secret: SecretDeclaration) -> [UInt8] { Array("correct horse".utf8) }
  }
}
