import Testing

@testable import Harness

@Suite("line, validate, rollback checks and directory uploads", .serialized)
struct FileEditTests {
  @Test(arguments: [
    ("a\n#max = 1\nz", "a\nmax = \\1&\nz"), ("#max=1\nmax=2\n", "#max=1\nmax = \\1&\n"),
    ("a", "a\nmax = \\1&\n"), ("", "max = \\1&\n"),
  ])
  func aLineIsPlannedSetOnceAndUndone(_ before: String, _ after: String) async throws {
    let place = try Workplace()
    try place.write("conf", before)
    let write = #"write "\#(place.directory)/conf" { line "max = \\1&" matching "^#?max *=" }"#
    try place.writeRunbook("work", "step one { \(write) }\nstep two { \(write) }")
    let plan = try await place.reprise("plan", "work")
    #expect(plan.text.contains(/\+ ?max = \\1&/), "\(plan.bothStreams)")
    for (command, content) in [("run", after), ("rollback --yes", before)] {
      let result = try await place.shell("\"$reprise\" \(command) work")
      #expect(try await place.shell("cat conf").text == content, "\(result.text)")
    }
  }

  @Test(arguments: [#"write "PATH" { content "bad""#, #"upload "../bad" to "PATH" {"#])
  func aRejectedFileIsNotInstalled(_ action: String) async throws {
    let place = try Workplace()
    try place.write("bad", "bad")
    let path = place.directory + "/conf"
    try place.writeRunbook(
      "work",
      """
      step good { write "\(path)" { content "good" validate ```
        #!/bin/bash
        [[ $(<"$1") == good ]]
      ```
      } }
      step bad { \(action.replacing("PATH", with: path)) validate `grep good "$1"; true` } apply `true` }
      """)
    let run = try await place.reprise("run", "work")
    #expect(run.status == 1 && run.text.contains("rejected the new content"), "\(run.bothStreams)")
    #expect(!run.text.contains("Files changed"), "\(run.text)")
    #expect(try await place.shell("cat conf; ls -A | grep '^.reprise-'").text == "good")
  }

  @Test func aFailedRollbackCheckCanBeResumed() async throws {
    let place = try Workplace()
    try place.write("conf", "old")
    try place.writeRunbook(
      "work",
      """
      step conf {
        write "\(place.directory)/conf" { content "new" }
        rollback { check `test -e ../healthy` within 100ms }
      }
      """)
    #expect(try await place.reprise("run", "work").status == 0)
    let failed = try await place.reprise("rollback", "work", "--yes")
    #expect(failed.text.contains("the check failed"), "\(failed.bothStreams)")
    try place.write("healthy", "")
    let resumed = try await place.reprise("resume", "work")
    #expect(try await place.reprise("runs").text.contains("rolled back"), "\(resumed.bothStreams)")
    #expect(try await place.shell("cat conf").text == "old")
  }

  @Test func aDirectoryIsMergedAndUndone() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", #"step put { upload "../new/" to "\#(place.directory)/live/" }"#)
    let result = try await place.shell(
      """
      set -ex; umask 022
      mkdir -p new/sub/empty live
      head -c 600000 /dev/urandom > 'new/sub/ a $b*'; : > new/.hidden; echo new > new/conf
      chmod 750 new/.hidden; echo old > live/conf; chmod 600 live/conf; echo mine > live/other
      cp -a live before
      "$reprise" run work
      test "$(diff -r new live)" = 'Only in live: other'
      test "$(stat -c %a live/conf live/.hidden live/sub | xargs)" = '600 750 755'
      "$reprise" rollback work --yes || :
      diff -r before live
      mkfifo new/pipe
      "$reprise" run work | grep 'special file'
      diff -r before live
      """)
    #expect(result.status == 0, "\(result.text)")
  }
}
