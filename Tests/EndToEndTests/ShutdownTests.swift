import RunbookTestSupport
import Testing

@Suite("An action that a shutdown ends")
struct ShutdownTests {
  @Test(arguments: [("check `true`", 0), ("check `false`", 75)])
  func isNotStartedAgainAfterTheReboot(_ check: String, _ status: Int) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work", "step boot { run `echo x >> starts; kill -TERM $$` \(check) no rollback \"a test\" }")
    let result = try await place.shell(
      """
      export REPRISE_BOOT_ID_FILE=$PWD/boot
      echo first > boot; "$reprise" run work
      echo second > boot; "$reprise" resume work
      """)
    #expect(result.status == status, "\(result.text)")
    #expect(try await place.shell("cat runbooks/starts").text == "x\n")
    #expect(try await place.reprise("history", "work").text.ranges(of: "rebooted").count == 1)
  }
}
