import Foundation
import Testing

@testable import Harness

@Suite("A rollback says what it cannot do before it does anything", .timeLimit(.minutes(3)))
struct LostBackupTests {
  private static let write: String = #"write "HERE/app/conf" { content "new\n" }"#
  private static let upload: String = #"upload "../site/conf" to "HERE/app/conf""#
  private static let tree: String = #"upload "../site/" to "HERE/app/""#
  private static let stash: String = #"stash "HERE/app/*""#
  private static let switching: String =
    "step switch { run `echo new > HERE/live` rollback `echo old > HERE/live` }"

  /// Runs the script for a runbook whose step `config` has this action. `switch` follows it, and so is undone first.
  private func expect(
    _ action: String, then rest: String = "", _ script: String,
    sourceLocation: SourceLocation = #_sourceLocation
  ) async throws {
    try await Workplace().expect(
      "step config { \(action) }\n\(Self.switching)\n\(rest)",
      #"""
      mkdir app site; for file in conf more; do echo old > app/$file; echo new > site/$file; done; echo old > live
      verdict() { ends 0 rollback "${2-work}" --dry-run --json; [ "$(grep '"step":"config"' said | grep -o '"verdict":"[a-zA-Z]*"')" = "\"verdict\":\"$1\"" ]; }
      offered() { grep -o 'reprise [a-z].*' said | sed -n "$1s/^reprise //p"; }
      \#(script)
      """#, sourceLocation: sourceLocation)
  }

  @Test(arguments: [
    (write, "gc --older-than 0"), (upload, "gc --older-than 0"), (tree, "gc --older-than 0"),
    (write, "stash work --purge --yes"), (stash, "stash work --purge --yes"),
  ])
  func afterACleanUpNothingIsPromisedOrUndone(_ action: String, _ cleaning: String) async throws {
    try await expect(
      action,
      #"""
      ends 0 run work; verdict wouldUndo; ends 0 runs --json; cp said before
      ends 0 \#(cleaning); verdict cannotUndo
      ends 0 runs --json; [ "$(grep -o '"last":"[^"]*"' said)" = "$(grep -o '"last":"[^"]*"' before)" ]
      ends 75 rollback work --yes; has live 'new\n'
      ends 0 $(offered 1); has live 'new\n'; [ "$(cat app/conf 2> /dev/null)" != old ]
      """#)
  }

  @Test(arguments: [
    (write, #"rm "$kept"/*/*/was/conf"#), (write, #"rm -r "$kept""#),
    (tree, #"rm "$kept"/*/*/was/app/conf"#), (tree, #"rm -r "$kept"/*/*-l*"#),
    (tree, #"rm -r "$kept""#), (stash, "rm .reprise-stash/*/1.1/conf"),
    (stash, "rm -r .reprise-stash"),
  ])
  func theHostIsAskedAboutBackupsThatWereRemovedByHand(_ action: String, _ loss: String)
    async throws
  {
    try await expect(
      action,
      #"""
      ends 0 run work; \#(loss); ends 75 rollback work; has live 'new\n'; verdict cannotUndo
      ends 75 resume work; has live 'new\n'
      ends 0 $(offered 3); grep 'is partly rolled back' said; has live 'old\n'
      """#)
  }

  @Test(arguments: [
    (tree, #"rm "$kept"/*/*/was/app/conf"#), (stash, "rm .reprise-stash/*/1.1/conf"),
  ])
  func whatIsLeftCanBePutBack(_ action: String, _ loss: String) async throws {
    try await expect(
      action,
      #"""
      ends 0 run work; \#(loss); ends 75 rollback work
      ends 0 $(offered 4); grep 'is partly rolled back' said; has live 'old\n'; has app/more 'old\n'
      """#)
  }

  @Test(arguments: [write, tree, stash])
  func aBackupThatReturnsIsUsed(_ action: String) async throws {
    try await expect(
      action,
      #"""
      ends 0 run work; backup=$(find . -name conf -path '*/was/*' -o -name conf -path '*/.reprise-stash/*')
      mv "$backup" aside; ends 75 rollback work; again=$(offered 2); mv aside "$backup"
      ends 0 $again; grep 'is rolled back' said; has live 'old\n'; has app/conf 'old\n'
      """#)
  }

  @Test(arguments: [write, tree])
  func aFileThatWasRestoredByHandNeedsNoBackup(_ action: String) async throws {
    try await expect(
      action,
      #"""
      ends 0 run work; ends 0 gc --older-than 0; echo old > app/conf; echo old > app/more
      ends 0 rollback work; grep 'is rolled back' said; has live 'old\n'
      """#)
  }

  @Test func aNewFileNeedsNoBackup() async throws {
    try await expect(
      Self.write,
      "rm app/conf; ends 0 run work; ends 0 gc --older-than 0; verdict wouldUndo; ends 0 rollback work; [ ! -e app/conf ]"
    )
  }

  @Test func aRestoredFileIsNotMissedWhenItsCheckIsRepeated() async throws {
    try await expect(
      Self.write + " apply `[ ! -e HERE/broken ]`",
      #"""
      ends 0 run work; touch broken; ends 1 rollback work; has app/conf 'old\n'
      rm broken; ends 0 resume work; grep 'is rolled back' said
      """#)
  }

  @Test func aStashThatALaterStepHasMovedAlongIsNotLost() async throws {
    try await expect(
      #"stash "HERE/app/data/*""#,
      then: "step move { run `mv HERE/app HERE/older` rollback `mv HERE/older HERE/app` }",
      #"""
      mkdir app/data; echo old > app/data/row; ends 0 run work; ends 0 rollback work; has app/data/row 'old\n'
      ends 0 run work; rm -r older/.reprise-stash; ends 75 rollback work; has live 'old\n'
      """#)
  }

  @Test(arguments: [write, stash])
  func anAutomaticRollbackStopsToo(_ action: String) async throws {
    try await expect(
      action,
      then: """
        on failure rollback
        step tidy { run `rm -rf HERE/.reprise-stash HERE/home/reprise/kept-files/*/*/was` rollback `true` }
        step verify { check `false` }
        """,
      #"ends 75 run work; has live 'new\n'; ends 1 resume work --accept config; has live 'old\n'"#)
  }

  @Test func aRewindStopsToo() async throws {
    try await expect(
      Self.write, then: "step verify { check `test -e HERE/healthy` }",
      #"""
      ends 1 run work; ends 0 gc --older-than 0; touch healthy
      ends 75 resume work --rewind-to config --yes; has live 'new\n'; grep "can't undo.*config" said
      ends 0 $(offered '$'); has live 'new\n'; has app/conf 'new\n'
      """#)
  }

  @Test func aRunThatRetentionHasCleanedKnowsItAfterItsReturn() async throws {
    try await expect(
      Self.write,
      #"""
      ends 0 run work; ends 0 runs --json; old=$(sed 's/.*"run":"\([^"]*\)".*/\1/' said); ends 0 run work
      ends 0 archive --older-than 0 --to archive --clean-hosts; ends 0 copy "$old" --state archive --to "$PWD/other"
      export REPRISE_STATE="$PWD/other"; verdict cannotUndo "$old"; ends 75 rollback "$old" --yes; has live 'new\n'
      """#)
  }

  @Test(arguments: [write, tree])
  func aPlainGcKeepsTheBackupsOfAClosedRun(_ action: String) async throws {
    try await expect(
      action, then: "step verify { check `false` }",
      #"""
      ends 1 run work; ends 0 close work; ends 0 gc
      ends 0 rollback work; grep 'is rolled back' said; has app/conf 'old\n'; has live 'old\n'
      """#)
  }

  @Test func oneHostsLossKeepsTheOthersAsTheyAre() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work", #"step config on all { write "$marks/conf-$host" { content "new" } }"#)
      for host in ["h1", "h2"] { try site.write("marks/conf-" + host, "old") }
      #expect(try await site.reprise("run", "work").status == 0)
      try site.shell("find \(site.stateHome) -path '*/was/conf-h2' -delete")
      let stopped = try await site.reprise("rollback", "work")
      #expect(stopped.status == 75 && site.mark("conf-h1") == "new", "\(stopped.text)")
      #expect(try await site.reprise("resume", "work", "--accept", "config").status == 0)
      #expect(site.mark("conf-h1") == "old" && site.mark("conf-h2") == "new")
    }
  }

  @Test func thePreviewShowsTheCodeThatWaitsForADecision() async throws {
    try await Workplace().expect(
      #"input name = "app" step create { run `mkdir "HERE/$name"` rollback `rm -r "HERE/$name"` }"#,
      #"""
      mkdir app; ends 1 run work; ends 0 rollback work --dry-run; grep -A 3 'to be decided first' said | grep 'name is "app"'
      ends 0 rollback work --dry-run --json; grep '"verdict":"inDoubt"' said | grep '"code":"rm -r '
      ends 75 rollback work; sed -n 3p said | grep 'rm -r'; [ -d app ]
      """#)
  }

  @Test(arguments: ["y", "n"])
  func atATerminalItAsksFirst(_ answer: String) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      #"step mail { run `true` no rollback "it is sent" } "#
        + Self.switching.replacing("HERE", with: place.directory))
    #expect(try await place.reprise("run", "work").status == 0)
    let terminal = try TypedTerminal("$reprise rollback work", in: place)
    try await terminal.answer("anyway?", answer + "\r")
    let shown = try await terminal.wait()
    #expect(shown.status == (answer == "y" ? 0 : 75) && shown.text.contains("it is sent"))
    #expect(try await place.shell("cat live").text == (answer == "y" ? "old\n" : "new\n"))
    #expect(try await place.reprise("runs", "--json").text.contains("succeeded") == (answer == "n"))
  }
}
