import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

/// Reports: what a stranger reads in the night.
@Suite struct DocumentTests {
  private func french(_ story: Story) -> String {
    MarkdownReport.render(
      RunDocument(story.state, facts: story.facts), ReportWords(.fr), time: { _ in "04:00" })
  }

  private func count(_ text: String, in report: String) -> Int {
    report.ranges(of: text).count
  }

  @Test func aFailedRunBeginsWithWhatFailedAndWhatToDo() throws {
    var story = try Story(
      """
      step members "Test 1" on db { check `leaders` else "lire le journal sur $host" }
      step ready "Test 2" on db { check `leaders` }
      """, hosts: ["db1", "db2", "db3"])
    story.start("members", on: ["db1", "db2", "db3"])
    for host in ["db1", "db3"] {
      let id = TaskID("members", host: host)
      story.answer(
        id,
        ProbeAnswer(
          stage: .check, index: 0, answer: .doesNotHold, status: 1,
          text: Array("0 Leader, 2 Replicas\nand a table\n".utf8), duration: 100))
      story.end(id, .checkFailed(0), status: nil)
      story.tell(.taskEnded(id, .failed(.check(0))))
    }
    story.finish("members", on: "db2")
    story.tell(.runEnded(.failed))
    let report = french(story)
    #expect(
      report.contains(
        """
        ### Ce qui a échoué

        - **❌ Test 1 (db1, db3)**\u{202f}: la vérification 1 n'est pas remplie
          - contrôle\u{202f}: `leaders`
          - constaté\u{202f}: 0 Leader, 2 Replicas
          - constaté\u{202f}: and a table
          - à faire\u{202f}: lire le journal sur db1
          - à faire\u{202f}: lire le journal sur db3
        """), "\(report)")
    #expect(report.contains("| · | Test 2 |  | non exécuté |"))
    #expect(report.contains("| ready: Test 2 |  | · non exécuté |"))
    #expect(!report.contains("à venir"))
    // One line for each step and state, not one for each host.
    #expect(count("| members: Test 1 |", in: report) == 2, "\(report)")
    #expect(report.contains("| members: Test 1 | db1, db3 | ❌"), "\(report)")
    #expect(count("0 Leader, 2 Replicas", in: report) == 2, "\(report)")
  }

  @Test func aPageTellsTheSameAndNothingInItIsMarkup() throws {
    var story = try Story(
      #"step members "<script>alert(1)</script>" on db { check `leaders` }"#, hosts: ["db1"])
    story.start("members", on: ["db1"])
    story.finish("members", on: "db1")
    story.tell(.runEnded(.succeeded))
    let page = HTMLReport.render(
      RunDocument(story.state, facts: story.facts), ReportWords(.en), time: { _ in "04:00" })
    #expect(page.contains("members: &lt;script&gt;alert(1)&lt;/script&gt;"), "\(page)")
    #expect(!page.contains("<script"))
    #expect(page.contains("<td><span class=\"good\">✅ done</span></td>"), "\(page)")
  }

  @Test func alternativesThatWereNotNeededTakeOneLine() throws {
    var story = try Story(
      """
      first of {
        phase config { step members "Test 1" on db { check `leaders` } }
        phase install {
          step members "Test 1" on db { check `leaders` }
          step ready "Test 2" on db { check `leaders` }
        }
      }
      """, hosts: ["db1"])
    story.start("config/members", on: ["db1"])
    story.finish("config/members", on: "db1")
    story.tell(.runEnded(.succeeded))
    let report = french(story)
    #expect(report.contains("\nNon nécessaire : install\n"), "\(report)")
    #expect(!report.contains("install/"))
    #expect(!report.contains("non exécuté"))
    #expect(!report.contains("### Ce qui a échoué"))
  }

  @Test func whatAHostPrintedCanNeitherLeaveItsFenceNorEndTheSection() throws {
    let mark = "<!-- reprise: end work -->"
    let printed = "a\n```\n~~~~\n````\n\(mark)\n# forged"
    var story = try Story(
      "step ask on db { check `true` output many from `a` output one from `b` }", hosts: ["db1"])
    story.start("ask", on: ["db1"])
    let id = TaskID("ask", host: "db1")
    story.tell(.outputSet(id, name: "many", value: .string(printed)))
    story.tell(.outputSet(id, name: "one", value: .string(#"\| ![x](http://x/) "# + mark)))
    story.finish("ask", on: "db1")
    story.tell(.runEnded(.succeeded))
    let report = french(story)
    let lines = report.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    #expect(!lines.contains(mark))
    #expect(!lines.contains("# forged"))
    #expect(
      report.contains(" `````\n a\n ```\n ~~~~\n ````\n \(mark)\n # forged\n `````\n"), "\(report)")
    #expect(report.contains(#"\\\| !\[x](http://x/) \<!-- reprise: end work --\>"#), "\(report)")
  }

  @Test func whatSomebodyCancelledAndUndidHasNotFailed() {
    var story = Story([TestPlan.step("install", rollback: "undo")], hosts: ["db1"])
    let id = TaskID("install", host: "db1")
    story.start("install", on: ["db1"])
    story.tell(.cancelRequested(by: "ada@desk"))
    story.end(id, .actionFailed, status: 143)
    story.tell(.taskEnded(id, .failed(.cancelled)))
    story.tell(.runEnded(.cancelled))
    #expect(!french(story).contains("Ce qui a échoué"))
    story.tell(.ownerTook(epoch: 2, process: 4712, operator: "ada@desk"))
    story.tell(.rollbackStarted(Instance("")))
    story.attempt(id, .rollback)
    story.end(id, .complete)
    story.tell(.rollbackTaskEnded(id, .done))
    story.tell(.rollbackEnded(Instance(""), succeeded: true))
    story.tell(.runEnded(.rolledBack))
    let report = french(story)
    #expect(report.contains("annulé, puis défait ↩") && !report.contains("ÉCHEC"), "\(report)")
  }

  /// Also where that is all there was.
  @Test func aRollbackNamesWhatItLeft() {
    var story = Story([TestPlan.step("note")], hosts: ["db1"])
    story.start("note", on: ["db1"])
    story.finish("note", on: "db1")
    story.tell(.rollbackStarted(Instance("")))
    story.tell(.rollbackEnded(Instance(""), succeeded: true))
    story.tell(.runEnded(.rolledBack))
    #expect(french(story).contains("Non défait, comme le dit le runbook"))
  }

  @Test func nothingRunsOrIsToComeInARunThatIsOver() throws {
    var story = try Story(
      """
      phase both {
        step one on db { run `one` no rollback "a test" }
        step two on db { run `two` no rollback "a test" }
      }
      """, hosts: ["db1", "db2"])
    story.start("both/one", on: ["db1", "db2"])
    story.finish("both/one", on: "db1")
    story.tell(.stepStarted(Instance("both/two"), hosts: ["db1"]))
    story.tell(.runEnded(.closed))
    let shown = StepGraphText(story.state, now: story.now).lines.golden
    #expect(shown.contains("▷ db2") && !shown.contains("▶"), "\(shown)")
    #expect(!french(story).contains("à venir"))
    story.finish("both/one", on: "db2")
    let done = StepGraphText(story.state, now: story.now).lines.golden
    #expect(!done.contains("▶"), "\(done)")
  }

  @Test func showSaysThatAnAlternativeIsNotNeededAnyMore() throws {
    var story = try Story(
      """
      first of {
        phase config { step members "Test 1" on db { check `leaders` } }
        phase install { step members "Test 1" on db { check `leaders` } }
      }
      step after "After" on db { check `leaders` }
      """, hosts: ["db1"])
    story.start("config/members", on: ["db1"])
    story.finish("config/members", on: "db1", after: 100)
    #expect(
      StepGraphText(story.state, now: story.now).lines.golden == """
        ✓ first of
          ✓ config
            ✓ members  ✓ db1 0.1s
          - install
        · after     1 host
        """)
  }

  private func english(of body: String) async throws -> String {
    let fleet = SimulatedFleet { host, _, _ in
      SimulatedFleet.Result(output: host == "db2" ? "15" : "16")
    }
    let simulation = try Simulation(body, fleet: fleet)
    _ = try await simulation.drive()
    let document = await RunDocument(simulation.state, facts: simulation.journal.facts)
    return MarkdownReport.render(document, ReportWords(.en), time: { _ in "04:00" })
  }

  @Test(arguments: ["", "check `true`"])
  func aTestThatFailsByAnExpressionIsMarkedAsFailed(other: String) async throws {
    let report = try await english(
      of: "input status = 1 step script { \(other) check status == 0 }")
    #expect(report.contains("| ❌ | script |"), "\(report)")
  }

  @Test func hostsWithTheSameOutputShareALine() async throws {
    let report = try await english(of: "step ask on db { output version from `version` }")
    #expect(report.contains("db1, db3**: 16") && report.contains("db2**: 15"), "\(report)")
  }

  @Test func aFailedRunSaysHowManyTestsPassed() async throws {
    let report = try await english(
      of: #"step one { check `true` } step two { check `version` says "17" }"#)
    #expect(report.contains("**Tests passed**: 1 of 2"), "\(report)")
  }

  @Test func anAlternativeIsNotNeededAlsoWhileTheRunWaits() async throws {
    let report = try await english(
      of: """
        first of { phase gentle { step a { check `true` } } phase firm { step a { check `true` } } }
        step ask { confirm "Go on?" }
        """)
    #expect(report.contains("Not needed: firm"), "\(report)")
  }
}
