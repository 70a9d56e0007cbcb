import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Values that don't exist")
struct AbsentValueTests {
  private static let writer = #"hosts one is "db1" step find on one { output old from `old` } "#
  private let world = ChangingWorld()

  private func failures(of run: Simulation) async -> Set<Failure> {
    let state = await run.state
    return Set(RunSituation(asJournaled: state).failureRows(state).map(\.failure))
  }

  @Test(arguments: [
    #"step s on db { stash "/rel/$old/*" }"#,
    #"step s on db { write "/etc/a" { content "$old" } }"#,
    #"step s { confirm "Remove $old?" }"#,
    #"step s on db { as "$old" run `a` no rollback "a test" }"#,
    #"step s on db { check http "http://localhost/$old" }"#,
    #"step s on db { require old != "" run `a` no rollback "a test" }"#,
    #"step s on db { run `a` check old != "" no rollback "a test" }"#,
    #"step s on db { run `rm -r "/rel/${old}"` no rollback "a test" }"#,
    #"step s on db { run `perl -e 'print $ENV{old}'` no rollback "a test" }"#,
    #"step s on db { run `a` rollback `ln -s "$old" current` }"#,
  ])
  func aReaderFailsBeforeItStartsAndSaysWhy(_ reader: String) async throws {
    let run = try world.simulate(Self.writer + reader, limit: ["db2"])
    #expect(try await run.drive() == .ended(.failed))
    #expect(await run.state.attempts.count == 0)
    #expect(
      await failures(of: run) == [
        .output("old", "it has no value, because --limit excludes the hosts of `find`")
      ])
  }

  @Test(arguments: ["echo old", #"echo "${old:-none}""#, "older=1; echo $older"])
  func codeThatDoesNotNeedTheValueRuns(_ code: String) async throws {
    let body = #"step s on db { run `\#(code)` no rollback "a test" }"#
    let run = try world.simulate(Self.writer + body, limit: ["db2"])
    #expect(try await run.drive() == .ended(.failed))
    #expect(try await run.drive(ResumeOptions(overriding: [.skippedGuard])) == .ended(.succeeded))
  }

  @Test(arguments: [writer, writer.replacing("old from", with: #"old = "" from"#)])
  func aLostHostsOutputIsAbsent(_ writer: String) async throws {
    let run = try world.simulate(writer + #"step s { run `a $old` no rollback "a test" }"#)
    run.fleet.setReachable("db1", false)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .ended(.failed))
    #expect(
      await failures(of: run) == [
        .output(
          "old", "it has no value, because the run continues without db1, where `find` sets it")
      ])
    #expect(world.log == [])
  }

  @Test func aDefaultDoesNotReplaceALastingValueThatCannotBeReadAgain() async throws {
    world.answer("old", "v1")
    let run = try world.simulate(
      """
      hosts one is "db1"
      step find on one { output old = "" from `old` lasting }
      step go { confirm "Go?" }
      step s { run `a $old` no rollback "a test" }
      """)
    _ = try await run.drive()
    let end = try await run.drive(ResumeOptions(without: ["db1"], approving: ["go"]))
    #expect(end == .ended(.failed))
    #expect(world.log == [])
  }

  @Test func anOpenQuestionIsWithdrawnWhenItsValueIsLost() async throws {
    let run = try world.simulate(
      Self.writer.replacing("`old`", with: "`old` lasting") + #"step go { confirm "Wipe $old?" }"#)
    _ = try await run.drive()
    #expect(await run.state.questions.count == 1)
    #expect(await run.state.assuming([.hostAbandoned(host: "db1", by: "test")]).questions == [])
  }

  /// A run that was approved, and has failed before its change.
  private func approved(_ steps: String) async throws -> Simulation {
    world.fail("open@local")
    let run = try world.simulate(
      """
      \(steps)
      step wipe { require `open` run `wipe` no rollback "a test" }
      """)
    _ = try await run.drive()
    try #require(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.failed))
    world.fail()
    return run
  }

  @Test(arguments: ["", "on failure continue"])
  func aLapsedApprovalIsNeitherAskedNorSkippedWithoutItsValue(_ policy: String) async throws {
    let run = try await approved(
      """
      hosts one single is "db1"
      step find on one { output old from `old` lasting }
      step go { \(policy) confirm "Wipe $old?" by "dba" }
      """)
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .ended(.failed))
    #expect(await run.state.questions == [])
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log == [])
    _ = try await run.drive(ResumeOptions(overriding: [.skippedGuard]))
    #expect(world.log == (policy.isEmpty ? [] : ["wipe@local"]))
  }

  @Test func aLapsedApprovalIsAskedForOnTheHostsThatRemain() async throws {
    let run = try await approved(
      #"step find on db { output old from `old` lasting } step go on db { confirm "$old?" by "dba" }"#
    )
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .stopped(.waitingForPerson))
    #expect(await run.state.questions.map(\.host) == ["db2", "db3"])
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(world.log == ["wipe@local"])
  }

  @Test(arguments: [
    #"step s { run `a $found` no rollback "a test" }"#,
    #"step s on found { run `a` no rollback "a test" }"#,
  ])
  func anOptionalGroupIsNotEmptyBecauseNobodyLooked(_ reader: String) async throws {
    let body = Self.writer + "hosts found optional in db from output old " + reader
    let run = try world.simulate(body, limit: ["db2"])
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log == [])
  }
}
