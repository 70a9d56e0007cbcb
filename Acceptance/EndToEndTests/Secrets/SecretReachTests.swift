import Foundation
import Testing

@testable import Harness

/// A secret reaches the code that mentions it, and no other process.
@Suite("Who gets a secret")
struct SecretReachTests {
  @Test(.timeLimit(.minutes(1)))
  func onlyCodeThatCanReachTheMentionGetsIt() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
      input to = "\(place.directory)"
      secret token from env "APP_TOKEN"
      shell ```
        login() { test "$token" = s3cret-value; }
        ask() { login && echo asked; }
        plain() { echo plain; }
      ```
      step called { run `env > "$to/called.env"; ask` no rollback "a test" }
      step mentioned { run `env > "$to/mentioned.env"; test -n "$token"` no rollback "a test" }
      step other { run `env > "$to/other.env"; plain` no rollback "a test" }
      step python {
        run ```
          #!/usr/bin/env python3
          import os
          open(os.environ["to"] + "/python.env", "w").write("ask " + str(os.environ))
        ```
        no rollback "a test"
      }
      """)
    let ran = try await place.shell("APP_TOKEN=s3cret-value $reprise run work")
    #expect(ran.status == 0, "\(ran.text)")
    let files = try await place.shell("ls *.env | wc -l; grep -l s3cret-value *.env")
    #expect(files.text == "4\ncalled.env\nmentioned.env\n")
  }

  @Test(.timeLimit(.minutes(1)))
  func aStepMayKeepNothingOfWhatItPrints() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
      step make {
        run `echo x$((1234567 * 8))x; echo x$((1234567 * 8))x >&2`
        check `echo x$((1234567 * 8))x; exit 3`
        output length from `echo 18`
        no rollback "a test"
        keep nothing
      }
      """)
    let ran = try await place.shell(
      "$reprise run work; $reprise logs work make; $reprise show work")
    #expect(ran.text.contains("the step has `keep nothing`"), "\(ran.text)")
    let traces = try await place.shell("grep -rl x9876536x state; ls state")
    #expect(!ran.text.contains("x9876536x"), "\(ran.text)")
    #expect(traces.text.hasPrefix("reprise.sqlite"), "\(traces.text)")
  }
}
