import Foundation
import Testing

@testable import Harness

/// What a person can type wrong: each mistake has its words and its exit status.
@Suite("The command line")
struct CommandLineTests {
  @Test(arguments: [
    ["frobnicate"], ["run"], ["run", "a", "--nosuch"], ["copy"], ["run", "a", "--color", "blue"],
    ["run", "a", "--reconnect-for", "5"], ["run", "a", "--transport", "pigeon"],
    ["run", "a", "--output-limit", "much"], ["resume", "x", "--rerun", "a", "--accept", "a"], [],
    ["run", "a", "--limit", ""], ["resume", "x", "--limit", "h1", "--limit", ","],
  ])
  func endsWrongUsageWith64(_ arguments: [String]) async throws {
    let result = try await Workplace().start(arguments).wait()
    #expect(result.status == 64)
    #expect((result.text + result.errorText).lowercased().contains("usage"))
  }

  @Test func suggestsTheCommandTheStepAndTheRunbookThatWereMeant() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step prepare { run `true` rollback `true` }")
    let command = try await place.reprise("chek", "work")
    #expect(command.status == 64)
    #expect(command.errorText.contains("did you mean `reprise check`?"), "\(command.errorText)")
    let runbook = try await place.reprise("run", "wrok")
    #expect(runbook.status == 64)
    #expect(runbook.errorText.contains("did you mean `work`?"), "\(runbook.errorText)")
    let done = try await place.reprise("run", "work")
    #expect(done.status == 0, "\(done.text)")
    let step = try await place.reprise("history", "work", "--step", "prepar")
    #expect(step.status == 64)
    #expect(step.errorText.contains("did you mean `prepare`?"), "\(step.errorText)")
    let host = try await place.reprise("history", "work", "--host", "h1")
    #expect(host.status == 64, "\(host.text)")
    // A run that did not fail has not failed for being undone.
    let undone = try await place.reprise("rollback", "work")
    #expect(undone.status == 0 && undone.text.contains("is rolled back"), "\(undone.text)")
    #expect(!undone.text.contains("failed"), "\(undone.text)")
  }

  /// Words of other tools, and names that are nearly right.
  @Test(arguments: [
    (["run", "work", "--dry-run"], "`reprise plan work`"),
    (["run", "work", "-l", "h1"], "`reprise run work --limit h1`"),
    (["run", "work", "h1", "h2"], "`reprise run work --limit h1,h2`"),
    (["run", "work", "n=3"], "`reprise run work --input n=3`"),
    (["undo", "work"], "`reprise rollback`"), (["status"], "`reprise runs`"),
  ])
  func saysHowItIsCalledHere(_ arguments: [String], _ words: String) async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step look { check `true` }")
    let refused = try await place.start(arguments).wait()
    #expect(refused.status == 64 && refused.errorText.contains(words), "\(refused.errorText)")
    #expect(try await place.reprise("run", "work.runbook").status == 0)
  }

  /// Of several runs of a runbook the one that can be ended.
  @Test(.timeLimit(.minutes(1)), arguments: ["cancel", "close"])
  func endsTheRunThatHasNotEnded(_ command: String) async throws {
    let place = try Workplace()
    try place.writeRunbook("ask", #"step go { confirm "Go on?" }"#)
    #expect(try await place.reprise("run", "ask").status == 75)
    #expect(try await place.reprise("run", "ask", "--yes").status == 0)
    let ended = try await place.reprise(command, "ask")
    #expect(!ended.text.contains("had already ended"), "\(ended.text) \(ended.errorText)")
    let runs = try await place.reprise("runs")
    #expect(runs.text.contains(command == "cancel" ? "cancelled" : "closed"), "\(runs.text)")
  }

  @Test func anInstalledProgramNamesTheDocumentsBesideIt() async throws {
    let help = try await Workplace().shell(
      """
      mkdir -p usr/bin usr/share/doc/reprise && cp "$reprise" usr/bin
      usr/bin/reprise help && usr/bin/reprise help runs
      """)
    for document in ["guide/README.md", "json.md"] {
      #expect(help.text.contains("/usr/share/doc/reprise/\(document)"), "\(help.text)")
    }
  }

  @Test func helpsWithExamplesOfEachCommand() async throws {
    let place = try Workplace()
    let page = try await place.reprise("--help")
    #expect(page.status == 0)
    #expect(page.text.split(separator: "\n").allSatisfy { $0.count <= 80 }, "\(page.text)")
    for words in [["-h"], ["help"]] {
      let other = try await place.start(words).wait(.seconds(60))
      #expect(other.status == 0)
      #expect(other.text == page.text)
    }
    let all = page.text.components(separatedBy: "SUBCOMMANDS:")
    let commands = try #require(all.last).matches(of: #/\n  ([a-z]+) /#).map { String($0.1) }
    #expect(commands.count >= 18, "\(commands)")
    for command in commands {
      let result = try await place.reprise(command, "--help")
      #expect(result.status == 0)
      let parts = result.text.components(separatedBy: "\nUSAGE:")
      #expect(parts.count == 2, "\(result.text)")
      #expect(parts[0].contains("\nreprise \(command)"), "\(result.text)")
    }
  }

  @Test func theCommandReferenceIsUpToDate() async throws {
    let compared = try await Workplace().shell(
      "cd '\(Repository.root)' && .ci/commands \"$reprise\" | diff docs/commands.md -")
    #expect(compared.status == 0, "run `make commands`: \(compared.text)")
  }

  @Test func listsRunbooksByDirectory() async throws {
    let place = try Workplace()
    _ = try await place.shell("mkdir runbooks/db; echo '// a site' > runbooks/db/site.runbook")
    for name in ["a", "db/b", "z"] {
      let runbook = "runbook \(name.suffix(1)) { step s { check `true` } }\n"
      try place.write("runbooks/\(name).runbook", runbook)
    }
    let lines = try await place.reprise("list").text.split(separator: "\n").prefix(4)
    #expect(lines.map { $0.split(separator: " ")[0] } == ["a", "z", "In", "db/b"])
  }

  /// Long enough for its memory to be asked for in large pages.
  @Test func checksALongRunbook() async throws {
    let place = try Workplace()
    let steps = (1...6_000).map { number in
      "step s\(number) { run `echo \(number)` no rollback \"prints what it is\" }"
    }
    let text = steps.joined(separator: "\n")
    #expect(text.utf8.count > 256 << 10)
    try place.writeRunbook("long", text)
    let result = try await place.reprise("check", "long")
    #expect(result.status == 0 && result.text.contains("no errors"), "\(result.text)")
  }

  @Test func suggestsTheRunbookThatWasMeant() async throws {
    let place = try Workplace()
    try place.writeRunbook("hello", "step a { check `true` }")
    let result = try await place.reprise("run", "helo")
    #expect(result.status == 64)
    #expect(
      result.errorText == """
        error: no runbook named `helo` in runbooks
          = help: did you mean `hello`?

        """)
  }

  @Test(arguments: [
    (["run", "none.runbook"], "none.runbook can't be read: No such file or directory"),
    (["check", "runbooks/none.runbook"], "can't be read: No such file or directory"),
    (["run", "runbooks.runbook"], "runbooks.runbook can't be read: Is a directory"),
  ])
  func namesFilesThatCannotBeRead(_ arguments: [String], _ words: String) async throws {
    let place = try Workplace()
    try FileManager.default.createDirectory(
      atPath: place.directory + "/runbooks.runbook", withIntermediateDirectories: true)
    let result = try await place.start(arguments).wait()
    #expect(result.status == 64)
    #expect(result.errorText.contains(words), "\(result.errorText)")
  }

  @Test func tellsFiveMistakesAtOnce() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "bad",
      """
        step a { run `echo "$nosuch"` no rollback "a test" }
        step b { check `true` within 5 }
        step c on nowhere { check `true` }
        step a { check `true` }
        step d { run `true` timeout soon no rollback "a test" }
      """)
    let result = try await place.reprise("check", "runbooks/bad.runbook")
    #expect(result.status == 65)
    #expect(result.text.components(separatedBy: "error[").count - 1 == 5, "\(result.text)")
    #expect(try await place.reprise("run", "bad").status == 65)
    let json = try await place.reprise("check", "bad", "--json")
    #expect(json.status == 65)
    #expect(json.text.contains(#""file":"runbooks/bad.runbook","line":"#))
  }

  @Test(arguments: [
    (["--input", "pause=abc"], 64, "`pause` can't be `abc`"),
    (["--input", "nosuch=1"], 64, "no input `nosuch`"),
    (["--input", "pause"], 64, "--input pause has no value"),
    (["--input", "pause=1s", "--input", "pause=2s"], 64, "given twice"), ([], 64, "must be given"),
  ])
  func refusesInputsThatDoNotFit(_ inputs: [String], _ status: Int, _ words: String) async throws {
    let place = try Workplace()
    try place.writeRunbook("wait", "input pause: duration\n step a { check `sleep $pause` }")
    let result = try await place.start(["run", "wait"] + inputs).wait()
    #expect(result.status == status)
    #expect(result.errorText.contains(words), "\(result.errorText)")
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/state"))
  }

  @Test(arguments: [
    ("name\taddress\tport\na\t10.0.0.1\t22\nb\n", 65, "servers.tsv:3"),
    ("name\taddress\tport\na\t10.0.0.1\t22\na\t10.0.0.2\t22\n", 65, "is listed twice"),
    ("name\taddress\tport\n\t10.0.0.1\t22\n", 65, "no name"), ("", 65, "servers.tsv"),
    ("\u{FEFF}NAME\tADDRESS\tPORT\r\nlocal\t127.0.0.1\t1\r\n\r\n\r\n", 69, "can't be reached"),
  ])
  func readsInventoriesAsTheyComeAndRefusesBrokenOnes(
    _ text: String, _ status: Int, _ words: String
  ) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "look",
      "inventory \"servers.tsv\" { port port }\n hosts all where name != \"-\"\n"
        + "step a on all { check `true` }")
    try place.write("runbooks/servers.tsv", text)
    let result = try await place.reprise("run", "look", "--reconnect-for", "100ms")
    #expect(result.status == status, "\(result.text) \(result.errorText)")
    #expect((result.text + result.errorText).contains(words), "\(result.text) \(result.errorText)")
  }

  @Test func namesTheInventoryThatIsMissing() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "look",
      "inventory \"servers.tsv\"\n hosts all where name != \"-\"\n"
        + "step a on all { check `true` }")
    let result = try await place.reprise("run", "look")
    #expect(result.status == 64)
    #expect(result.errorText.contains("runbooks/servers.tsv can't be read"))
    #expect(result.errorText.contains("runbooks/look.runbook:2 declares it"))
  }

  @Test func saysThatThereAreNoRunsYet() async throws {
    let place = try Workplace()
    try place.writeRunbook("hello", "step count { check `true` }")
    #expect(try await place.reprise("runs").status == 0)
    for command in ["resume", "history", "show"] {
      let result = try await place.reprise(command)
      #expect(result.status == 64)
      #expect(result.errorText.contains("there are no runs in state yet"))
    }
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/state"))
  }

  @Test func saysWhichRunOrTaskIsUnknown() async throws {
    let place = try Workplace()
    try place.writeRunbook("hello", "step count { check `true` }")
    #expect(try await place.reprise("run", "hello").status == 0)
    let run = try await place.reprise("history", "nosuch")
    #expect(run.status == 64)
    #expect(run.errorText.contains("no run matches `nosuch`"))
    let unnamed = try await place.reprise("show", "")
    #expect(unnamed.errorText.contains("no run matches ``"), "\(unnamed.errorText)")
    let task = try await place.reprise("logs", "hello", "conut")
    #expect(task.status == 64)
    #expect(task.errorText.contains("did you mean `count`?"))
    let doubt = try await place.reprise("resume", "--rerun", "count")
    #expect(doubt.status == 64)
  }

  /// The one that is meant most often is named, and nothing is guessed.
  @Test func saysWhatToTypeWhereTheRunOrItsNewInputsAreMissing() async throws {
    let place = try Workplace()
    try place.writeRunbook("hello", "input port = 1\nstep count { check `test \"$port\" -gt 5` }")
    let failed = try await place.reprise("run", "hello", "--json")
    #expect(failed.status == 1)
    let id = try #require(failed.text.firstMatch(of: #/"run":"([^"]+)"/#)).1
    let undo = try await place.reprise("rollback")
    #expect(undo.status == 64 && undo.errorText.contains("`reprise rollback \(id)`"))
    let other = try await place.reprise("resume", "hello", "--input", "port=2")
    #expect(other.status == 75)
    #expect(other.text.contains("reprise resume \(id) --adopt --input port=2"))
    #expect(try await place.reprise("logs").status == 0)
  }

  @Test func resumingWhatIsDoneIsNoMistake() async throws {
    let place = try Workplace()
    try place.writeRunbook("hello", "step count { check `true` }")
    #expect(try await place.reprise("run", "hello").status == 0)
    let result = try await place.reprise("resume", "hello")
    #expect(result.status == 0)
    #expect(result.text.contains("is already done"))
  }

  @Test func waitsForNobodyWithoutATerminal() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "ask", "step approve { confirm \"Go on?\" }\n step go { check `true` }")
    let stopped = try await place.reprise("run", "ask")
    #expect(stopped.status == 75)
    let last = stopped.text.split(separator: "\n").last ?? ""
    #expect(last.contains("reprise resume") && last.hasSuffix("--approve approve"))
    #expect(try await place.reprise("resume", "--approve", "approve").status == 0)
    #expect(try await place.reprise("run", "ask", "--yes").status == 0)
  }
}
