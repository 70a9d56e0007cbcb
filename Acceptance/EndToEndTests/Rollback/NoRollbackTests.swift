import Glibc
import Testing

@testable import Harness

@Suite("A rollback asks before it takes away what a step with no rollback wrote")
struct NoRollbackTests {
  @Test(arguments: [
    "run `echo new > HERE/keys/app`", #"write "HERE/keys/app" { content "new\n" }"#,
    "run `echo new > HERE/keys/app` keep nothing",
  ])
  func inThePlaceOfAStash(_ action: String) async throws {
    try await Workplace().expect(
      """
      step clear { stash "HERE/keys/*" }
      step rotate { \(action) no rollback "the old key is revoked" }
      step later { run `true` rollback `true` }
      """,
      """
      mkdir keys; echo old > keys/app; ends 0 run work; ends 75 rollback work --yes; has keys/app 'new\\n'
      ends 0 resume --accept clear; grep 'is partly rolled back' said; has keys/app 'new\\n'
      """)
  }

  @Test func inAFileThatAnotherStepHasMadeThere() async throws {
    try await Workplace().expect(
      """
      step clear { stash "HERE/keys/*" }
      step make { run `: > HERE/keys/app` rollback `true` }
      step rotate { run `echo new >> HERE/keys/app` no rollback "the old key is revoked" }
      """,
      "mkdir keys; echo old > keys/app; ends 0 run work; ends 75 rollback work; has keys/app 'new\\n'"
    )
  }

  @Test func alsoIfALaterStepHasChangedTheFileAgain() async throws {
    try await Workplace().expect(
      #"""
      step conf { write "HERE/conf" { content "new\n" } }
      step rotate { run `echo password >> HERE/conf` no rollback "the old password is revoked" }
      step work { run `sleep 0.5` rollback `true` }
      step tune { run `echo tuned >> HERE/conf` rollback `sed -i /tuned/d HERE/conf` }
      """#,
      "echo old > conf; ends 0 run work; ends 75 rollback work; grep -x password conf")
  }

  @Test(arguments: ["gnu", "busybox"])
  func butNotAboutWhatTheStepsAroundItMade(tools: String) async throws {
    try await Workplace().expect(
      """
      on failure rollback
      step clear { stash "HERE/data/*" }
      step before { run `echo new > HERE/data/one` rollback `true` }
      step notify { run `true` no rollback "a message" }
      step after { run `echo new > HERE/data/two` rollback `true` }
      step verify { check `false` }
      """,
      """
      mkdir bin data; echo old > data/one; echo old > data/two; PATH=$PWD/bin:$PATH
      if [ \(tools) = busybox ]; then ln -s "$(command -v busybox)" bin/stat; ln -s "$(command -v busybox)" bin/date; fi
      ends 1 run work; has data/one 'old\\n'; has data/two 'old\\n'
      """)
  }

  @Test func norAboutAnEditJustBeforeIt() async throws {
    try await Workplace().expect(
      #"""
      on failure rollback
      step conf { write "HERE/conf" { content "new\n" } }
      step tune { run `echo tuned >> HERE/conf` rollback `echo untuned >> HERE/conf` }
      step notify { run `true` no rollback "a message" }
      step verify { check `false` }
      """#,
      "echo old > conf; ends 1 run work; has conf 'old\\n'")
  }

  @Test(.enabled(if: geteuid() == 0, "it needs root"))
  func aStepThatCanNotStartStillSaysWhy() async throws {
    try await Workplace().expect(
      #"""
      step conf { write "HERE/conf" { content "new\n" } }
      step notify { run `true` as "no-such-user" no rollback "a message" }
      """#,
      "ends 1 run work; grep 'not started.*no-such-user' said; if grep requirement said; then exit 1; fi"
    )
  }
}
