import Testing

@testable import Harness

@Suite("What people see of file changes")
struct ChangeDisplayTests {
  @Test func anUnchangedHostLooksDifferentEverywhere() async throws {
    try await Site.run(hosts: 2) { site in
      try site.write("marks/h1", "new")
      try site.writeRunbook(
        "work",
        #"step put on all { write "$marks/$host" { content "new" } apply `true` check `echo yes > "$marks/$host.checked"` }"#
      )
      let run = try await site.reprise("run", "work")
      #expect(run.text.hasSuffix("files changed on 1, unchanged on 1\n"), "\(run.bothStreams)")
      #expect(
        run.text.contains(/= put on h1 .*unchanged/) && site.mark("h1.checked") != nil,
        "\(run.text)")
      #expect(try await site.reprise("history").text.contains(/h1 +. unchanged .* 0/))
      #expect(try await site.reprise("show").text.contains("= h1"))
      for command in ["show", "history"] {
        let tasks = try await site.objects(command, "work", "--json").filter {
          $0["step"] as? String == "put"
        }
        #expect(tasks.map { $0["state"] as? String } == ["done", "done"])
        #expect(
          tasks.filter { $0["isUnchanged"] as? Bool == true }.map { $0["host"] as? String } == [
            "h1"
          ])
      }
      #expect(
        try await site.reprise("report", "work", "--format", "json").text.matches(
          of: /"isUnchanged":true/
        ).count == 1)
    }
  }

  @Test func aFileThatAnEarlierAttemptChangedIsChanged() async throws {
    try await Workplace().expect(
      #"step put { write "HERE/f" { content "new" } apply `true` check not `mkdir HERE/asked` retry 2 every 1ms }"#,
      "ends 0 run work; if grep 'unchanged\\|no file changed' said; then exit 1; fi")
  }

  @Test(arguments: [
    "content `exit 198` }", #"content "x" validate `test -s "$1"; exit 198` }"#,
    #"content "x" } apply `exit 198`"#,
  ])
  func theRunbooksOwnCodeCannotPassForUnchanged(_ block: String) async throws {
    try await Workplace().expect("step put { write \"HERE/f\" { \(block) }", "ends 1 run work")
  }

  @Test(arguments: [
    #"write "HERE/live/f" { line "n 2" matching "^n " }"#, #"upload "../new/" to "HERE/live/""#,
  ])
  func planShowsNoDeclaredSecret(_ action: String) async throws {
    try await Workplace().expect(
      #"secret pass from env "PASS" step put { \#(action) } step use { check `test -n "$pass"` }"#,
      #"""
      mkdir new live; printf 'pass hunter22\nn 1\n' > live/f; printf 'pass hunter22\nn 2\n' > new/f
      ends 0 plan work; grep '+n 2' said; grep "the secret pass can't be read" said; cp said all
      export PASS=hunter22; ends 0 plan work; grep '+n 2' said; grep 'pass \*\*\*' said
      if grep hunter22 all said; then exit 1; fi
      """#)
  }
}
