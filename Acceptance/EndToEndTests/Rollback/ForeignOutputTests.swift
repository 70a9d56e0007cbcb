import Testing

@testable import Harness

@Suite("The rollback of a failed action gets no output that another action has set")
struct ForeignOutputTests {
  @Test func notThatOfAnEarlierAlternative() async throws {
    try await Workplace().expect(
      """
      first of {
        phase x {
          step a { run `echo made` output id = "none" rollback anytime `echo "a $id" >> HERE/log` }
          step verify { check `false` }
        }
        phase y { step b { run `false` output id = "none" rollback anytime `echo "b $id" >> HERE/log` } }
      }
      """,
      #"ends 1 run work; ends 0 rollback work; has log 'a made\nb none\n'"#)
  }

  @Test func butTheDefaultOfAnotherAlternative() async throws {
    try await Workplace().expect(
      """
      first of {
        phase x { step a { run `false` output id rollback anytime `echo "a $id" >> HERE/log` } }
        phase y { step b { run `echo made` output id = "none" rollback anytime `echo "b $id" >> HERE/log` } }
      }
      """,
      #"ends 0 run work; has log 'a none\n'"#)
  }

  @Test func itsOwnSecretOutputBeatsAFallbackInTheCode() async throws {
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      step add { run `true` output id from `: "$token"; echo its-own-id` rollback `echo "${id:-none}" > HERE/log` }
      step verify { check `false` }
      """,
      #"export TOKEN='a long token'; ends 1 run work; ends 0 rollback work; has log 'its-own-id\n'"#
    )
  }

  @Test func alsoAFallbackInAFunction() async throws {
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      shell `remove() { echo "${id:-none}" > HERE/log; }`
      step add { run `true` output id from `: "$token"; echo its-own-id` rollback `remove` }
      step verify { check `false` }
      """,
      #"export TOKEN='a long token'; ends 1 run work; ends 0 rollback work; has log 'its-own-id\n'"#
    )
  }

  @Test func theSecretOutputOfAnUndoneAlternativeBlocksNothing() async throws {
    func step(_ name: String, _ action: String) -> String {
      #"step \#(name) { run `\#(action)` output id = "none" from `: "$token"; echo secret-of-\#(name)` rollback anytime `echo "$id" >> HERE/log` }"#
    }
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      step gate { run `true` point of no return "it stays" }
      phase work {
        on failure rollback
        first of { phase x { \(step("a", "test -e HERE/second")) } phase y { \(step("b", "true")) } }
        step verify { check `false` }
      }
      """,
      #"""
      export TOKEN='a long token'; ends 1 run work --yes; touch second; ends 1 resume --yes
      has log 'none\nsecret-of-b\nsecret-of-a\n'
      """#)
  }

  @Test func butTheSecretOneThatALaterAttemptHasFoundOfItsWork() async throws {
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      input wanted = "a"
      step add {
        unless `test -e HERE/made`
        run `touch HERE/made; false`
        output id from `: "$token"; echo its-own-id`
        rollback `echo "$id" >> HERE/log`
      }
      step verify { check `test -z "$wanted"` }
      """,
      #"""
      export TOKEN='a long token'; ends 1 run work; ends 1 resume --adopt --input wanted=b --yes
      ends 0 rollback work; has log 'its-own-id\n'
      """#)
  }

  @Test func butTheSecretOneThatARetryHasReadBeforeItsCheckFailed() async throws {
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      step add {
        unless `test -e HERE/made`
        run `touch HERE/made; false`
        output id = "none" from `: "$token"; echo its-own-id`
        check `false`
        rollback `echo "$id" >> HERE/log`
        retry 2 every 100ms
        on failure rollback
      }
      """,
      #"export TOKEN='a long token'; ends 1 run work; has log 'its-own-id\n'"#)
  }

  @Test func notTheSecretOneThatASkippedAttemptHasRead() async throws {
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      step add {
        unless `true`
        run `false`
        output id = "none" from `: "$token"; echo somebody-elses`
        rollback `echo "$id" >> HERE/log`
      }
      step verify { check `false` }
      """,
      #"""
      export TOKEN='a long token'; ends 1 run work
      sed -i 's/unless `true`/unless `false`/' runbooks/work.runbook
      ends 1 resume --adopt --rerun add --yes; ends 0 rollback work; has log 'none\n'
      """#)
  }
}
