import Testing

@testable import Harness

@Suite("A host that is still cleaning up after a run")
struct SlowCleanupTests {
  /// The run's `rm -rf` is deferred until the first of two rollbacks executes it.
  @Test func doesNotRemoveTheStateOfItsRollback() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
      step one { run `true` rollback `echo reverted-one` }
      step two { run `true` rollback `sh '\(place.directory)/deferred'` }
      """)
    try place.write(
      "rm",
      """
      #!/bin/sh
      [ "$1" = -rf ] || exec /bin/rm "$@"
      echo "rm $*" >>'\(place.directory)/deferred'
      """)
    let result = try await place.shell(
      """
      chmod +x rm && PATH=$PWD:$PATH "$reprise" run work || exit
      until [ -s deferred ]; do sleep 0.1; done
      "$reprise" rollback work --yes
      """)
    #expect(!result.text.contains("state directory"), "\(result.text)")
    #expect(result.status == 0 && result.text.contains("reverted-one"), "\(result.text)")
  }
}
