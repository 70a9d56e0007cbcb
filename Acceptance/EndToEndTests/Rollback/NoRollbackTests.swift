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
      ends 0 resume --accept clear; grep 'is partly rolled back' said; grep 'reprise stash' said; has keys/app 'new\\n'
      """)
  }

  @Test(arguments: [
    (": > keys/app", "echo new >> keys/app"), ("echo new > next", "mv next keys/app"),
    ("mkdir keys/app; : > keys/app/key", "echo new > keys/app/key"),
  ])
  func inAFileThatAnotherStepHasMade(_ making: String, _ rotating: String) async throws {
    try await Workplace().expect(
      """
      step clear { stash "HERE/keys/*" }
      step make { run `cd HERE; \(making)` rollback `true` }
      step rotate { run `cd HERE; \(rotating)` no rollback "the old key is revoked" }
      """,
      "mkdir keys; echo old > keys/app; ends 0 run work; ends 75 rollback work; grep -rx new keys")
  }

  @Test(arguments: [
    "run `mv HERE/next HERE/app/conf`", #"upload "../site/" to "HERE/app/""#,
    #"write "HERE/secret" { content "password\n" } apply `cat HERE/secret >> HERE/app/conf`"#,
  ])
  func inAWrittenFile(_ action: String) async throws {
    try await Workplace().expect(
      #"""
      step conf { write "HERE/app/conf" { content "new\n" } }
      step prepare { run `echo password > HERE/next` rollback `true` }
      step rotate { \#(action) no rollback "the old password is revoked" }
      step later { run `true` rollback `true` }
      """#,
      """
      mkdir app site; echo old > app/conf; echo password > site/conf
      ends 0 run work; ends 75 rollback work; grep -x password app/conf
      """)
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
      input extra = false
      step clear { stash "HERE/data/*" }
      step before { run `echo new > HERE/data/one` rollback `true` }
      step notify { run `true` no rollback "a message" }
      step skipped when extra { run `true` rollback `true` }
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

  @Test func norAboutAFileOfWhichItOnlySetTheMode() async throws {
    try await Workplace().expect(
      """
      on failure rollback
      step clear { stash "HERE/app/*" }
      step unpack { run `mkdir HERE/app/etc; echo new > HERE/app/etc/conf` rollback `true` }
      step restrict { run `chmod -R go-r HERE/app` no rollback "only modes" }
      step verify { check `false` }
      """,
      "mkdir -p app/etc; printf old > app/etc/conf; ends 1 run work; has app/etc/conf old")
  }

  @Test func norAboutAnEarlierIterationsApply() async throws {
    try await Workplace().expect(
      #"""
      on failure rollback
      for name in ["a", "b"] {
        step note { run `true` no rollback "only a log" }
        step conf { write "HERE/$name" { content "new\n" } apply `test "$(cat HERE/$name)" = old || echo tidied >> HERE/$name` }
      }
      step verify { check `false` }
      """#,
      "echo old | tee a > b; ends 1 run work; has a 'old\\n'; has b 'old\\n'")
  }

  @Test func norAtTheEndOfATemporaryStash() async throws {
    try await Workplace().expect(
      """
      step hide { stash "HERE/app/*" rollback at end }
      step measure { run `echo cold > HERE/app/cache` no rollback "only a benchmark" }
      """,
      "mkdir app; echo warm > app/cache; ends 0 run work; has app/cache 'warm\\n'")
  }

  @Test func theHostsTimeIsNotTakenForAPendingApply() async throws {
    try await Workplace().expect(
      #"""
      step clear { stash "HERE/app/*" }
      step note { run `true` no rollback "only a log" }
      step conf { unless `true` write "HERE/conf" { content "new" } apply `true` }
      step verify { check `test -e HERE/conf` }
      """#,
      """
      ends 1 run work; sed -i 's/unless `true`/require `true` unless `false`/' runbooks/work.runbook
      ends 0 resume --adopt --rerun conf --yes; has conf new
      """)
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
