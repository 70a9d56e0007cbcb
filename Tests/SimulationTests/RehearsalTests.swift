import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookLanguage
@testable import RunbookRehearsal

/// `reprise test`, over the runbooks of this repository: they pass, and faults planted into them are found.
@Suite("Rehearsals")
struct RehearsalTests {
  @Test(arguments: RehearsedRunbook.all)
  func theRunbooksOfThisRepositoryPass(_ runbook: RehearsedRunbook) async throws {
    let plan = try runbook.plan()
    var coverage = Coverage()
    for rehearsal in try runbook.rehearsals(plan) {
      let examination = try await Examination(rehearsal)
      let errors = examination.findings.filter(\.isError)
      #expect(errors.isEmpty, "\(rehearsal.test.name)")
      #expect(examination.interruptions > 5)
      coverage.formUnion(examination.coverage)
    }
    let missing = coverage.missing(in: plan)
    #expect(missing.steps.isEmpty && missing.alternatives.isEmpty && missing.rollbacks.isEmpty)
  }

  /// Only `make soak` interrupts them.
  @Test(arguments: RehearsedRunbook.long)
  func theLongRunbooksPass(_ runbook: RehearsedRunbook) async throws {
    for rehearsal in try runbook.rehearsals(runbook.plan()) {
      let examination = try await Examination(rehearsal, of: RehearsedRunbook.isSoak ? nil : "")
      #expect(examination.findings.filter(\.isError).isEmpty, "\(rehearsal.test.name)")
      #expect(examination.run.facts.count > 5)
    }
  }

  /// An interrupted run is followed only until it reaches a state that another run has had.
  @Test func theCostOfARehearsalGrowsLinearlyWithTheRunbook() async throws {
    func events(_ steps: Int) async throws -> Int {
      let lines = (0..<steps).map {
        "step s\($0) on db { run `s\($0)` check `c` rollback `undo \($0)` }"
      }
      let runbook = try TestRunbook(lines.joined(separator: "\n"), hosts: 1)
      let test = TestCase(name: "all", origin: runbook.plan.origin)
      let examination = try await Examination(
        Rehearsal(test, runbook.plan, runbook.binding))
      #expect(examination.findings.filter(\.isError).isEmpty)
      #expect(examination.interruptions > 5 * steps)
      return examination.events
    }
    let (short, long) = (try await events(5), try await events(20))
    #expect(long < 6 * short, "\(short) and \(long) events")
  }

  @Test func aFailingCheckIsInterruptedAtEveryTryButWaitedOutOnce() async throws {
    let runbook = try TestRunbook("step a on db { run `a` check `c` within 100s no rollback \"a test\" }", hosts: 1)
    let file = SourceFile(name: "test.test", text: "test t { step a { check fails } expect failed }")
    let test = try #require(TestCompiler.compile(file, for: runbook.plan, hosts: ["db1"]).0.first)
    let examination = try await Examination(Rehearsal(test, runbook.plan, runbook.binding))
    let polls = examination.run.facts.count { if case .polled = $0.event { true } else { false } }
    #expect(examination.findings == [] && polls > 20 && examination.interruptions > 2 * polls)
    #expect(examination.events < 15 * examination.interruptions)
  }

  @Test(arguments: ["db1", "db2"])
  func anExpectedCheckFailureIsNoFinding(on host: String) async throws {
    let runbook = try TestRunbook(
      "step a on db { run `a` check `c` rollback { run `undo` check `undone` } }", hosts: 2)
    let text = "test t { step a on \"\(host)\" { check fails } expect failed }"
    let (tests, _) = TestCompiler.compile(
      SourceFile(name: "test.test", text: text), for: runbook.plan, hosts: ["db1", "db2"])
    let test = try #require(tests.first)
    let examination = try await Examination(Rehearsal(test, runbook.plan, runbook.binding))
    #expect(examination.findings == [])
  }

  @Test func onlyARunIsAdvisedToRerunIfInterrupted() async throws {
    let runbook = try TestRunbook(
      """
      step a on db { run `a` no rollback "a test" }
      step b on db { write "/etc/b" { content "b" } }
      """, hosts: 1)
    let test = TestCase(name: "all", origin: runbook.plan.origin)
    let findings = try await Examination(Rehearsal(test, runbook.plan, runbook.binding)).findings
    #expect(findings.map(\.step) == ["a"])
    #expect(findings.map { $0.remedy?.contains("if interrupted rerun") } == [true])
  }

  /// A power cut also hits the parallel step, and a failed attempt leaves nothing for a check to see.
  @Test func aCheckIsNotBlamedForAnActionThatNeverTookEffect() async throws {
    let runbook = try TestRunbook(
      """
      parallel {
        step a on db { run `a` check `c` rollback { run `undo` check `undone` } retry 2 }
        step b on db { run `b` check `c` rollback { run `undo` check `undone` } retry 2 }
      }
      """, hosts: 1)
    var test = TestCase(name: "all", origin: runbook.plan.origin)
    test.answers = [.init(step: "a")]
    test.answers[0].actions = [.bad(status: 1), .good(after: 0)]
    let examination = try await Examination(Rehearsal(test, runbook.plan, runbook.binding))
    #expect(examination.findings == [])
  }

  /// A mistake that somebody might make, and the finding that reports it. It is planted into the
  /// compiled plan: the text of a shipped runbook can't be changed step by step.
  private struct Fault {
    var isPossible: (Step) -> Bool
    var make: (inout Step) -> Void
    var found: String
    /// It is also planted into the steps of the `rollback` block that undoes the step.
    var reachesBlock = false
  }

  /// The fault is planted into each rollback that is code.
  @Test(arguments: RehearsedRunbook.some)
  func aRehearsalFindsARollbackThatUndoesNothing(_ runbook: RehearsedRunbook) async throws {
    let fault = Fault(
      isPossible: { step in
        guard case .code = step.rollback else { return false }
        return step.changesHost && !(step.isApply ?? false)
      }, make: { $0.rollback = .code(Code(text: "true", origin: $0.origin), checks: []) },
      found: "its changes remain", reachesBlock: true)
    _ = try await plant(fault, in: runbook)
  }

  @Test(arguments: RehearsedRunbook.some)
  func aRehearsalFindsACheckThatAlwaysHolds(_ runbook: RehearsedRunbook) async throws {
    let fault = Fault(
      isPossible: { step in
        // A step that starts again by itself asks no check.
        guard case .run? = step.action, !(step.isApply ?? false) else { return false }
        return !step.rerunIfInterrupted
          && step.outputs.allSatisfy { $0.source != nil || $0.defaultValue != nil }
      },
      make: { step in
        let code = Code(text: "true", origin: step.origin)
        step.checks = [Check(subject: .code(code, says: nil), text: "`true`", origin: step.origin)]
      }, found: "misleads the operator")
    _ = try await plant(fault, in: runbook)
  }

  @Test func aRehearsalFindsAStepThatNeverRuns() async throws {
    let runbook = try TestRunbook(
      #"step a on db { unless `grep x y || true` run `a` check `c` no rollback "a test" }"#,
      hosts: 1)
    let test = TestCase(name: "all", origin: runbook.plan.origin)
    let examination = try await Examination(Rehearsal(test, runbook.plan, runbook.binding))
    #expect(examination.findings == [.neverRuns("a")])
  }

  /// The fault is planted into each step of which a test says `run once`.
  @Test(arguments: ["if interrupted rerun", "retry"])
  func aRehearsalFindsARepeatOfAStepThatMustRunOnce(_ cause: String) async throws {
    var planted = 0
    for runbook in RehearsedRunbook.some {
      let plan = try runbook.plan()
      let once = Set(
        try runbook.rehearsals(plan).flatMap { $0.test.answers.filter(\.runsOnce).map(\.step) })
      let fault = Fault(
        isPossible: { once.contains($0.path) },
        make: { step in
          if cause == "retry" {
            step.retry = Retry(attempts: .literal(2))
          } else {
            step.rerunIfInterrupted = true
          }
        }, found: "must not run twice, but `\(cause)`")
      planted += try await plant(fault, in: runbook)
    }
    #expect(planted >= 2)
  }

  /// Plants a fault into one step after the other, and expects it to be found there.
  private func plant(_ fault: Fault, in runbook: RehearsedRunbook) async throws -> Int {
    let plan = try runbook.plan()
    var steps: [StepPath] = []
    plan.forEachStep { if fault.isPossible($0) { steps.append($0.path) } }
    for step in steps {
      var isFound = false
      var faulty = plan.changing(step, fault.make)
      if fault.reachesBlock, let block = PlanIndex(plan).step(step)?.undoneBy {
        plan.forEachStep { if $0.rollbackBlock == block { faulty = faulty.changing($0.path, fault.make) } }
      }
      for rehearsal in try runbook.rehearsals(faulty) where !isFound {
        let examination = try await Examination(rehearsal, of: step)
        isFound = examination.findings.contains {
          $0.isError && $0.step == step && $0.text.contains(fault.found)
        }
      }
      #expect(isFound, "\(step)")
    }
    return steps.count
  }
}
