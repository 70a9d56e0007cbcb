import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite struct SummaryTests {
  private func summary(of body: String, output: String = "stale lock") async throws -> String {
    let fleet = SimulatedFleet { _, _, _ in SimulatedFleet.Result(output: output) }
    let simulation = try Simulation(body, fleet: fleet)
    _ = try await simulation.drive()
    let state = await simulation.state
    return await MarkdownReport.render(
      state.plan.reports[0], of: state, facts: simulation.journal.facts, time: { _ in "04:00" })
  }

  @Test func showsCauseActionsTestsAndWhatRemains() async throws {
    let text = try await summary(
      of: """
        report "/srv/docs/all.md" section "s" summary "cause", "ready", "proxy", "failover"
        report "/srv/runs/last run.md"
        step look on db { output cause from `why` output log from `log` }
        first of {
          phase b "Option B" {
            step fix "Edit" on db { run `edit` rollback `undo` }
            step ready "Test 1" { check `ready` says "never" else "superseded" }
          }
          phase a "Option A" {
            step fix "Reinstall" on db { run `install` rollback `undo` }
            step ready "Test 1" { check `ready` }
          }
        }
        phase proxy "Test 2" {
          step port { check `port` }
          step login "Log in" { check `login` says "ok" else "create the user" }
        }
        step failover "Test 3" { check `failover` }
        """)
    let expected = """
      ### Diagnosis

      - **cause**: stale lock

      ### What was done

      - **Option B · ✅ done, then undone ↩ (db1, db2, db3)**: Edit
      - **Option A · ✅ done (db1, db2, db3)**: Reinstall

      ### Tests

      - **Test 1**: ✅ stale lock
      - **Test 2**: ❌ check 1 failed
      - **Test 3**: \(ReportWords(.en).state(.notReached))

      ### What remains

      - **❌ Log in**: stale lock
        - to do: create the user
      """
    #expect(text.contains(expected), "\(text)")
    #expect(text.contains("[`/srv/runs/last run.md`](../runs/last%20run.md)"), "\(text)")
  }

  @Test func aWarningOfAPassedTestRemains() async throws {
    let text = try await summary(
      of: """
        report "r.md" summary "login"
        step login "Log in" on db { check `login` within 30s }
        """, output: "⚠ create the database")
    let item = "\n\n- **Log in**: ⚠ create the database\n"
    #expect(text.contains("Tests" + item) && text.contains("What remains" + item), "\(text)")
  }

  @Test func aLargeRunFitsOneScreenWithWholeLines() async throws {
    let line = String(repeating: "word ", count: 150) + "CRITICAL"
    let phases = (1...20).map { "phase p\($0) \"P\($0)\" { step s { run `a` rollback `b` } }\n" }
    let text = try await summary(
      of: """
        report "r.md" summary "log", "look"
        step look { check `look` output log from `log` }
        \(phases.joined())
        """, output: String(repeating: line + "\n", count: 20))
    #expect(text.count { $0 == "\n" } <= 40, "\(text)")
    #expect(text.contains("**look**: ✅ \(line)\n") && text.contains("and 14 more"), "\(text)")
  }
}
