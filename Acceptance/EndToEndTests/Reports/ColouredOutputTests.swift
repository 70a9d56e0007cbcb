import Testing

@testable import Harness

@Suite struct ColouredOutputTests {
  @Test func viewsDropColoursWithoutJoiningASecret() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "r",
      #"""
      secret token from env "TOKEN"
      step a { run `printf '\033[0;32mok\033[0m \033[2J\n'; echo "is $token" | grep --color=always nte` no rollback "a test" }
      step b { run `echo b` no rollback "a test" }
      """#)
    for command in [
      #"TOKEN=hunter22 "$reprise" run r"#, #""$reprise" logs r"#,
      #"script -qec "$reprise logs r a" /dev/null"#,
    ] {
      let shown = try await place.shell(command)
      #expect(
        shown.text.contains("ok ^[[2J") && shown.text.contains("is ********"),
        "\(command): \(shown.text)")
      #expect(!shown.text.contains(/32m(?!s)/))
    }
    #expect(try await place.reprise("logs", "r", "a").text.hasPrefix("\u{1B}[0;32mok"))
  }
}
