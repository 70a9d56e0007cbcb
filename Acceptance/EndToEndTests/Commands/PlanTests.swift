import Foundation
import Testing

@testable import Harness

/// `plan`: real hosts are asked, nothing is changed, nothing is guessed.
@Suite("What a run would do", .serialized)
struct PlanTests {
  /// Verdicts by task, as `plan --json` gives them.
  private func verdicts(
    _ site: Site, status: Int, environment: [String: String] = [:]
  ) async throws -> [String: String] {
    let before = try tree(site)
    let result = try await site.reprise("plan", "work", "--json", environment: environment)
    #expect(try tree(site) == before, "nothing is changed on any host")
    #expect(result.status == status, "\(result.text) \(result.errorText)")
    var verdicts: [String: String] = [:]
    for line in result.text.split(separator: "\n") {
      let object = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
      let step = object?["step"] as? String ?? ""
      let host = (object?["host"] as? String).map { "@" + $0 } ?? ""
      let batch = (object?["batch"] as? [Int])?.first.map { "#\($0)" } ?? ""
      verdicts[step + host + batch] = object?["verdict"] as? String
    }
    return verdicts
  }

  /// Everything that a run could change: the hosts' files and where supervisors keep their state.
  private func tree(_ site: Site) throws -> String {
    try site.shell(
      """
      find marks '\(site.stateHome)' -printf '%p %m\\n' | sort
      find marks '\(site.stateHome)' -type f -printf '%p %T@\\n' -exec cksum {} + | sort
      """)
  }

  @Test(.timeLimit(.minutes(2)))
  func saysHostByHostWhatCanBeKnownAndChangesNothing() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        """
          step look on all {
            output found from `echo "$host"`
            check `test -d "$marks"`
          }
          step same on all {
            unless `test "$found" = "$host"`
            run `touch "$marks/same.$host"`
            no rollback "a test"
          }
          step one on all {
            unless `test "$host" = h2`
            run `touch "$marks/one.$host"`
            no rollback "a test"
          }
          step bare on all { run `touch "$marks/bare.$host"` no rollback "a test" }
          step later on all {
            require `test -e "$marks/bare.$host"`
            run `touch "$marks/later.$host"`
            no rollback "a test"
          }
        """)
      let known = try await verdicts(site, status: 0)
      #expect(
        known == [
          "look@h1": "holds", "look@h2": "holds", "same@h1": "satisfied", "same@h2": "satisfied",
          "one@h1": "wouldRun", "one@h2": "satisfied", "bare@h1": "wouldRun",
          "bare@h2": "wouldRun", "later@h1": "unknown", "later@h2": "unknown",
        ])
      #expect(site.marks.isEmpty)
      let shown = try await site.reprise("plan", "work")
      #expect(shown.text.contains("unknown before `one` has run"))
      #expect(!FileManager.default.fileExists(atPath: "\(site.directory)/state"))
      #expect(try site.shell("ls '\(site.stateHome)'").isEmpty, "what was made for it is gone")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func namesTheRequirementThatDoesNotHoldNow() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        """
          step first on all {
            require `test "$host" != h2 || { echo "no disk"; false; }` else "mount it on $host"
            run `touch "$marks/first"`
            no rollback "a test"
          }
        """)
      let known = try await verdicts(site, status: 1)
      #expect(known == ["first@h1": "wouldRun", "first@h2": "stops"])
      let shown = try await site.reprise("plan", "work")
      #expect(shown.text.contains("no disk"))
      #expect(shown.text.contains("mount it on h2"))
      #expect(site.marks.isEmpty)
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func goesThroughBatchesAndBranches() async throws {
    try await Site.run { site in
      try site.writeRunbook(
        "work",
        """
          parallel {
            step left on all { check `true` }
            step right { check `true` }
          }
          rolling all by 2 {
            step done on all { unless `test "$all" != "h1 h2"` run `exit 1` no rollback "a test" }
          }
          parallel {
            step one on all { run `touch "$marks/one"` no rollback "a test" }
            step two on all { require `true` run `touch "$marks/two"` no rollback "a test" }
          }
        """)
      let known = try await verdicts(site, status: 0)
      #expect(known["left@h3"] == "holds")
      #expect(known["right"] == "holds")
      #expect(known["done@h1#1"] == "wouldRun")
      #expect(known["done@h2#1"] == "wouldRun")
      #expect(known["done@h3#2"] == "unknown", "the first batch changes the world that it meets")
      #expect(known["one@h1"] == "wouldRun")
      #expect(known["two@h2"] == "unknown")
    }
  }

  /// A part that fails ends there; what stands around it goes on, as a run does.
  @Test(.timeLimit(.minutes(2)))
  func goesOnBehindAPartThatWouldFailWhereTheRunDoes() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          on failure continue
          phase look {
            step first on all { check `test -e "$marks/none"` }
            step second on all { check `true` }
          }
          step other { check `true` }
        """)
      await #expect(
        try verdicts(site, status: 1) == [
          "look/first@h1": "stops", "look/second@h1": "unknown", "other": "holds",
        ])
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func triesAlternativesOnlyAsFarAsCanBeKnown() async throws {
    try await Site.run(hosts: 1) { site in
      func runbook(_ first: String) -> String {
        """
          first of {
            phase pull { step get on all { \(first) run `touch "$marks/a"` no rollback "a test" } }
            phase copy { step put on all { run `touch "$marks/b"` no rollback "a test" } }
          }
        """
      }
      try site.writeRunbook("work", runbook("require `false`"))
      await #expect(
        try verdicts(site, status: 0) == ["pull/get@h1": "stops", "copy/put@h1": "wouldRun"])
      try site.writeRunbook("work", runbook("require `true`"))
      await #expect(
        try verdicts(site, status: 0) == ["pull/get@h1": "wouldRun", "copy/put@h1": "unknown"])
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func keepsSecretsAndReadsOnlyThoseOfItsQuestions() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          secret word from env "WORD"
          secret other from env "OTHER"
          step look on all { require `echo "it is $word"; test "$word" = "$marks"` run `true` no rollback "a test" }
          step use on all { run `test "$other"` no rollback "a test" }
        """)
      let shown = try await site.reprise("plan", "work", environment: ["WORD": "s3cr3t-word"])
      #expect(shown.status == 1, "\(shown.text) \(shown.errorText)")
      #expect(shown.text.contains("Found    it is ***"), "\(shown.text)")
      #expect(!(shown.text + shown.errorText).contains("s3cr3t"))
      let known = try await verdicts(site, status: 1, environment: ["WORD": "s3cr3t-word"])
      #expect(known == ["look@h1": "stops", "use@h1": "unknown"])
      let missing = try await site.reprise("plan", "work")
      #expect(missing.status == 65, "\(missing.text) \(missing.errorText)")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func namesAHostThatCanNotBeReachedAndAsksTheOthers() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook("work", "step look on all { check `test -d \"$marks\"` }")
      site.servers[1].stop()
      #expect(try await verdicts(site, status: 69) == ["look@h1": "holds", "look@h2": "noAnswer"])
      let shown = try await site.reprise("plan", "work")
      #expect(shown.text.contains("h2: can't be reached"), "\(shown.text)")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func comparesFilesAndSaysNothingSureBehindAChange() async throws {
    try await Site.run(hosts: 2) { site in
      try site.write("runbooks/file", "new\n")
      try site.shell("mkdir marks/h1 marks/h2; printf 'new\\n' | tee marks/h1/file > marks/h1/text")
      try site.writeRunbook(
        "work",
        """
          step put on all { upload "file" to "$marks/$host/file" }
          step text on all { write "$marks/$host/text" { content "new\\n" } }
          step twice on all { write "$marks/$host/text" { content "other\\n" } }
          step code on all { write "$marks/$host/code" { content `echo new` } }
          step make { run `echo "$reprise_run" > "$marks/made"` no rollback "a test" }
          step later on all { upload "file" to "$marks/$host/file" }
          step missing on all { upload "$marks/made" to "$marks/$host/made" }
        """)
      await #expect(
        try verdicts(site, status: 0) == [
          "put@h1": "satisfied", "put@h2": "wouldRun", "text@h1": "satisfied",
          "text@h2": "wouldRun", "twice@h1": "wouldRun", "twice@h2": "wouldRun",
          "code@h1": "unknown", "code@h2": "unknown", "make": "wouldRun", "later@h1": "unknown",
          "later@h2": "wouldRun", "missing@h1": "unknown", "missing@h2": "unknown",
        ])
    }
  }

  /// One object of `plan --json` for each task.
  private func rows(_ site: Site, _ environment: [String: String] = [:]) async throws -> [[String:
    Any]]
  {
    let result = try await site.reprise("plan", "work", "--json", environment: environment)
    return try result.text.split(separator: "\n").map { line in
      try #require(try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any])
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func showsWhatWouldChangeOnceForHostsThatAgree() async throws {
    try await Site.run(hosts: 3) { site in
      try site.shell(
        """
        mkdir marks/h1 marks/h2 marks/h3; cd marks
        seq 20 | tee h1/f h2/f > h3/f; echo 21 >> h3/f; chmod 664 h?/f; chmod 644 h3/f
        """)
      try site.writeRunbook(
        "work",
        #"""
          step put on all {
            write "$marks/$host/f" { content `seq 20 | sed 's/^10$/ten/'` mode "0644" }
          }
          step look on all { check `true` }
        """#)
      let before = try tree(site)
      let shown = try await site.reprise("plan", "work")
      #expect(try tree(site) == before)
      let common = """
              @@ -7,7 +7,7 @@
               7
               8
               9
              -10
              +ten
               11
               12
               13

        """
      #expect(shown.text.contains("▶ h1 and h2: would run\n"), "\(shown.text)")
      #expect(shown.text.contains("      mode 0644, was 0664\n" + common), "\(shown.text)")
      #expect(shown.text.components(separatedBy: "+ten").count == 3, "\(shown.text)")
      #expect(shown.text.contains("      -21\n"), "\(shown.text)")
      #expect(shown.text.contains("unknown before `put` has run"), "\(shown.text)")
      let row = try #require(try await rows(site).first)
      #expect(row["mode"] as? String == "0644" && row["owner"] == nil)
      #expect((row["difference"] as? String)?.hasSuffix("-10\n+ten\n 11\n 12\n 13\n") ?? false)
      // What has nothing to do keeps nothing from being known.
      #expect(try await site.reprise("run", "work").status == 0)
      let done = try await verdicts(site, status: 0)
      #expect(Set(done.values) == ["satisfied", "holds"], "\(done)")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func masksSecretsAndTheirOldValuesInFiles() async throws {
    try await Site.run(hosts: 1) { site in
      let secret = String(repeating: "a secret that is long; ", count: 9)
      try site.shell("mkdir marks/h1; printf 'a\\nkey=0ld-value\\nb\\n' > marks/h1/f")
      try site.shell(
        """
        { printf %s '\(secret)' | base64; seq 9; } > marks/h1/wrapped
        echo '-----BEGIN PRIVATE KEY-----' > runbooks/key; echo MIIabc >> runbooks/key
        """)
      func write(_ mode: String) throws {
        try site.writeRunbook(
          "work",
          #"""
            secret word from env "WORD"
            step put on all { write "$marks/$host/f" { content `printf 'a\nkey=%s\nc\n' "$word"` \#(mode) } }
          """#)
      }
      try write("")
      let closed = try #require(try await rows(site, ["WORD": "n3w-value"]).first)
      #expect(closed["mode"] as? String == "0640")
      #expect((closed["difference"] as? String)?.contains("+***\n+***\n") == true, "\(closed)")
      try write(#"mode "0644""#)
      let row = try #require(try await rows(site, ["WORD": "n3w-value"]).first)
      #expect(
        row["difference"] as? String
          == "@@ -1 +1 @@\n a\n-***\n-***\n+key=*********\n+c\n", "\(row)")
      let missing = try await rows(site)
      #expect(missing.first?["verdict"] as? String == "unknown", "\(missing)")
      // Lines of base64 that did not change belong to a secret, too.
      try site.writeRunbook(
        "work",
        #"""
          secret word from env "WORD"
          step put on all {
            write "$marks/$host/wrapped" { content `printf %s "$word" | base64; echo 0; seq 9` mode "0644" }
          }
          step key on all { upload "key" to "$marks/$host/key" }
        """#)
      let wrapped = try await rows(site, ["WORD": secret])
      let lines = try #require(wrapped.first?["difference"] as? String).split(separator: "\n")
      #expect(lines.count == 8 && lines[4] == "+0", "\(lines)")
      #expect(lines[1...3].allSatisfy { $0.allSatisfy { " *".contains($0) } }, "\(lines)")
      let key = try #require(wrapped.last?["difference"] as? String)
      #expect(key.hasPrefix("\\ Contains a private key") && !key.contains("MII"), "\(key)")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func appliesOnlyWhereAFileWouldChange() async throws {
    try await Site.run(hosts: 2) { site in
      try site.shell("mkdir marks/h1 marks/h2; echo new | tee marks/h1/a marks/h1/b > marks/h2/b")
      try site.writeRunbook(
        "work",
        #"""
          phase files {
            step a on all { write "$marks/$host/a" { content "new\n" } }
            apply `touch "$marks/applied"`
          }
          step b on all { write "$marks/$host/b" { content "new\n" } apply `touch "$marks/applied"` }
        """#)
      await #expect(
        try verdicts(site, status: 0) == [
          "files/a@h1": "satisfied", "files/a@h2": "wouldRun", "files/apply@h1": "satisfied",
          "files/apply@h2": "wouldRun", "b@h1": "unknown", "b@h2": "unknown",
        ])
      let shown = try await site.reprise("plan", "work")
      #expect(shown.text.contains("h1: nothing to do: no file changes"), "\(shown.text)")
    }
  }

  /// Whoever types `run` instead of `resume` must not be told that all is well while the service has the old file.
  @Test(
    .timeLimit(.minutes(2)),
    arguments: [
      "phase p { step a on all { write FILE } apply CODE }",
      "step a on all { write FILE apply CODE }",
    ])
  func whatARunCouldNotApplyTheNextOneDoes(_ form: String) async throws {
    try await Site.run(hosts: 2) { site in
      try site.shell("mkdir marks/h1 marks/h2")
      try site.writeRunbook(
        "work",
        form.replacing("FILE", with: #""$marks/$host/a" { content "new\n" }"#)
          .replacing(
            "CODE",
            with: #"`test "$host" = h1 || test -e "$marks/mended"; echo x >> "$marks/$host/done"`"#)
      )
      let failed = try await site.reprise("run", "work")
      #expect(failed.status == 1, "\(failed.errorText)")
      let told = "Files changed, but not applied yet:\n    "
      #expect(failed.text.contains(told) && failed.text.contains(" on h2  `test"), "\(failed.text)")
      let run = try await site.newestRun()
      let closed = try await site.reprise("close", run)
      #expect(closed.text.contains("the next run of work applies them:"), "\(closed.text)")

      let planned = try await site.reprise("plan", "work")
      #expect(planned.text.contains("run \(run) changed it"), "\(planned.text)")
      #expect(planned.text.contains("h1: nothing to do"), "\(planned.text)")
      try site.write("marks/mended", "")
      let next = try await site.reprise("run", "work")
      #expect(next.status == 0 && next.text.contains("run \(run) changed it"), "\(next.text)")
      #expect(try await site.reprise("run", "work").status == 0)
      #expect(site.mark("h1/done") == "x\n" && site.mark("h2/done") == "x\n")
      #expect(try site.shell("find \(site.stateHome) -path '*/kept-files/owed*'") == "")
    }
  }

  /// What stands in the place of a file, and what the plan says of it.
  @Test(
    .timeLimit(.minutes(2)),
    arguments: [
      ("mkdir f", "stops", "is a directory"), ("mkfifo f", "stops", "is not a regular file"),
      ("rmdir ../h1; touch ../h1", "stops", "is not a directory"),
      ("ln -s . f", "stops", "is a directory"),
      ("truncate -s 1G f", "wouldRun", "Too large to diff"),
      ("head -c 9999 /dev/urandom > f", "wouldRun", "Binary file"),
      ("seq 99999 > f", "wouldRun", "exceeds the size limit"),
      ("head -c 60000 /dev/zero | tr '\\0' '\\033' > f", "wouldRun", "+new"),
    ])
  func whateverStandsThereIsTold(_ make: String, _ verdict: String, _ said: String) async throws {
    try await Site.run(hosts: 1) { site in
      try site.shell("mkdir marks/h1; cd marks/h1; \(make)")
      try site.write("runbooks/file", "new\n")
      for action in [
        #"write "$marks/$host/f" { content "new\n" }"#, #"upload "file" to "$marks/$host/f""#,
      ] {
        try site.writeRunbook("work", "step put on all { \(action) }")
        let rows = try await rows(site)
        #expect(rows.first?["verdict"] as? String == verdict, "\(rows)")
        let text = "\(rows.first?["found"] ?? "") \(rows.first?["difference"] ?? "")"
        #expect(text.contains(said), "\(text.prefix(500))")
        let shown = try await site.reprise("plan", "work")
        #expect(shown.text.utf8.count < 20_000)
        #expect(!shown.text.contains("\u{1B}"))
      }
    }
  }

  @Test(
    .timeLimit(.minutes(2)), .enabled(if: geteuid() == 0, "needs root: files of another user"))
  func rootIsToldWhatTheStepWouldRefuse() async throws {
    try await Site.run(hosts: 1) { site in
      try site.shell("mkdir -p marks/theirs/real; chown nobody marks/theirs; chmod 755 .")
      try site.shell("ln -s real marks/theirs/etc")
      try site.writeRunbook(
        "work", #"step put on all { write "$marks/theirs/etc/f" { content "new\n" } }"#)
      #expect(try await verdicts(site, status: 1) == ["put@h1": "stops"])
      let shown = try await site.reprise("plan", "work")
      #expect(
        shown.text.contains("Found    refused: another user can replace"), "\(shown.text)")
      try site.shell("chmod 600 marks/theirs/etc; touch marks/f; chmod 600 marks/f")
      try site.writeRunbook(
        "work", #"step put on all { write "$marks/f" { content "new\n" } as "nobody" }"#)
      let row = try #require(try await rows(site).first)
      #expect((row["found"] as? String)?.contains("can't be read") ?? false, "\(row)")
    }
  }
}
