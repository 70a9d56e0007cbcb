import Testing

@testable import Harness

@Suite struct SecretFileTests {
  @Test func secretsFromWindowsAreReadWholeAndMasked() async throws {
    let place = try Workplace()
    try place.write("runbooks/app.env", "\u{FEFF}KEY=\"hidden1\r\nhidden2\"\r\nODD=hidden$x\r\n")
    _ = try await place.shell("printf 'hidden3\\r\\n' | iconv -t UTF-16 > runbooks/token")
    try place.writeRunbook(
      "r",
      """
      secret pem from file "app.env" key "KEY"
      secret odd from file "app.env" key "ODD"
      secret token from file "token"
      step s { run `echo "$pem $odd $token" | tee '\(place.directory)/out'` no rollback "a test" }
      """)
    let ran = try await place.reprise("run", "r")
    #expect(ran.status == 0 && !ran.errorText.contains("warning"), "\(ran.errorText)")
    #expect(try await place.shell("cat out").text == "hidden1\nhidden2 hidden$x hidden3\n")
    let log = try await place.reprise("logs", "r", "s").text
    #expect(log.contains("****") && !(log + ran.text + ran.errorText).contains("hidden"))
  }
}
