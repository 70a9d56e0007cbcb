import Testing

@testable import Harness

@Suite("download", .serialized)
struct DownloadTests {
  private static let step = #"step get on all { download "$marks/$host" to "got/$host.bin" }"#

  @Test func copiesEachHostsFileAndKeepsAnOlderOne() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook("work", Self.step)
      try site.shell("head -c 5000000 /dev/urandom > marks/h1; : > marks/h2")
      try site.write("runbooks/got/h2.bin", "old")
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
      try site.shell("cmp marks/h1 runbooks/got/h1.bin")
      #expect(
        try site.shell("cd runbooks/got; stat -c '%n %s' *; stat -c %a h1.bin")
          == "h1.bin 5000000\nh2.bin 0\nh2.bin.~1~ 3\n600\n")
    }
  }

  @Test func aPatternCanBeRehearsed() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work", #"step get on all { download "$marks/*.log" to "got/$host/" }"#)
      try site.write("runbooks/tests/work.test", "test plain { expect done }")
      let run = try await site.reprise("test", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
    }
  }

  @Test func aBatchThatGetsOtherContentIsPointedOut() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        """
        rolling all by 1 {
          step build { run `echo "$all" > built` no rollback "a test" }
          step put on all { upload "built" to "$marks/$host" }
        }
        """)
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0 && run.bothStreams.contains("differs from what an earlier batch got"))
    }
  }

  @Test func aPatternCopiesTheMatchingFiles() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook("work", #"step get on all { download "$marks/*.log" to "got/$host/" }"#)
      #expect(try await site.reprise("run", "work").text.contains("matches no file"))
      try site.shell("cd marks; printf 1 > a.log; printf 2 > '-b *.log'; touch c.txt; mkdir d.log")
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
      #expect(
        try site.shell("cd runbooks/got/h1; LC_ALL=C; grep -H . -- *") == "-b *.log:2\na.log:1\n")
      try site.shell("cd marks; touch \u{E9}.log e\u{301}.log")
      #expect(try await site.reprise("run", "work").status == 0)
      #expect(try site.shell("ls runbooks/got/h1 | wc -l") == "4\n")
      try site.write("marks/\u{1B}[2J.log", "")
      #expect(try await site.reprise("run", "work").text.contains("can't be a local file name"))
    }
  }

  @Test func aFileThatChangesAtEveryReadIsCopied() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook("work", #"step get on all { download "$marks/uuid" to "got/$host" }"#)
      try site.shell("ln -s /proc/sys/kernel/random/uuid marks")
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
      #expect(try site.shell("wc -c < runbooks/got/h1") == "37\n")
    }
  }

  @Test(arguments: [("monday", "runbooks/got/monday/h1\n"), ("..", "")])
  func aLocalOutputNamesTheFileButStaysInTheDirectory(_ day: String, _ files: String) async throws {
    try await Site.run(hosts: 1) { site in
      try site.write("marks/f", "rows\n")
      try site.writeRunbook(
        "work",
        """
        step now { output day from `echo \(day)` }
        step copy on all { download "$marks/f" to "got/$day/$host" }
        """)
      let run = try await site.reprise("run", "work")
      #expect(run.status == (files.isEmpty ? 1 : 0), "\(run.bothStreams)")
      #expect(try site.shell("find runbooks -name h1") == files)
    }
  }

  @Test(arguments: [("echo \"$marks\"", "$day/got"), ("true", "$day$marks/got")])
  func aLocalOutputCannotMakeThePathAbsolute(_ code: String, _ path: String) async throws {
    try await Site.run(hosts: 1) { site in
      try site.write("marks/f", "rows\n")
      try site.writeRunbook(
        "work",
        """
        step now { output day = "" from `\(code)` }
        step copy on all { download "$marks/f" to "\(path)/$host" }
        """)
      let run = try await site.reprise("run", "work")
      #expect(run.status == 1 && site.marks == ["f"], "\(run.bothStreams)")
    }
  }

  @Test func aColumnMayNameAnAbsoluteDirectory() async throws {
    try await Site.run(hosts: 1) { site in
      try site.write("marks/f", "rows\n")
      try site.shell(
        #"sed -i '1s/$/\tDIR/; 2s,$,\t\#(site.directory)/marks,' runbooks/servers.tsv"#)
      try site.writeRunbook(
        "work", #"step copy on all { download "$marks/f" to "$host_dir/$host" }"#)
      let run = try await site.reprise("run", "work")
      #expect(site.mark("h1") == "rows\n", "\(run.bothStreams)")
    }
  }

  @Test(arguments: [
    #"download "$marks/f" to "got/$host/$host_dir/../f""#,
    #"upload "got/$host_dir/f" to "$marks/g""#,
    #"upload "got/$found/f" to "$marks/g""#,
  ])
  func noForeignNameLeavesTheDirectory(_ action: String) async throws {
    try await Site.run(hosts: 1) { site in
      try site.shell(
        #"cd runbooks; sed -i '1s/$/\tDIR/; 2s/$/\t../' servers.tsv; mkdir got; echo mine > f; touch ../marks/f"#
      )
      let find =
        action.contains("$found") ? "step find on all { output found: string from `echo ..` }" : ""
      try site.writeRunbook("work", "\(find) step copy on all { \(action) }")
      let run = try await site.reprise("run", "work")
      #expect(
        run.status == 1 && run.text.contains("leads out of the local directory"),
        "\(run.bothStreams)")
      #expect(try site.shell("cat runbooks/f; ls marks") == "mine\nf\n")
    }
  }

  @Test func aFailedTransferIsReportedAsSuch() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook("work", Self.step)
      try site.write("marks/h1", "data")
      try site.write("runbooks/got", "not a directory")
      let run = try await site.reprise("run", "work")
      #expect(run.status == 1 && run.text.contains("can't be downloaded"), "\(run.bothStreams)")
      #expect(!run.text.contains("action was not started"))
    }
  }

  /// The host's `tail` logs the offsets that are requested.
  @Test(arguments: [("abc", "+4\n"), ("xyz", "+4\n+1\n"), ("much too long", "+1\n")])
  func continuesAPartialFileUnlessItIsStale(_ part: String, _ offsets: String) async throws {
    let command = #"ForceCommand PATH="$XDG_STATE_HOME/bin:$PATH"; eval "$SSH_ORIGINAL_COMMAND""#
    try await Site.run(hosts: 1, configuration: [command]) { site in
      try site.writeRunbook("work", Self.step)
      try site.write("marks/h1", "abcdef")
      try site.write("runbooks/got/h1.bin.reprise-part", part)
      try site.write(
        "tail", "#!/bin/sh\necho $2 >> \(site.directory)/marks/offsets; exec /usr/bin/tail \"$@\"")
      try site.shell("install -D tail \(site.stateHome)/made/state/bin/tail")
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
      #expect(try site.shell("cat runbooks/got/*") == "abcdef")
      #expect(site.mark("offsets") == offsets)
    }
  }

  @Test(.enabled(if: Site.canIsolateSudo, "needs root and a mount namespace"))
  func readsAsTheUserOfTheStep() async throws {
    let setUp = "echo private > work/key; chmod 600 work/key"
    try await Site.withSudo("ada ALL=(ALL) NOPASSWD: ALL", setUp: setUp) { site, host in
      try site.writeWork(
        """
        step root on all { download "\(host)/work/key" to "got/root" as "root" }
        step ada on all { download "\(host)/work/key" to "got/ada" }
        """)
      let run = try await site.reprise("run", "work")
      #expect(run.status == 1 && run.text.contains("that ada can read"), "\(run.bothStreams)")
      #expect(try site.shell("cd runbooks/got; grep -H . *") == "root:private\n")
    }
  }

  @Test func aLoopItemNamesTheFileUnlessAHostChoseIt() async throws {
    try await Site.run(hosts: 1) { site in
      let loop = #"for n in names { step get on all { download "$marks/$n" to "got/$host/$n" } }"#
      try site.shell("printf 1 > marks/a; printf 2 > marks/b")
      try site.writeRunbook("work", "input names = [\"a\", \"b\"]\n" + loop)
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
      #expect(try site.shell("cd runbooks/got/h1; cat a b") == "12")
      try site.writeRunbook(
        "work", "step find on any all { output names: list from `echo a` }\n" + loop)
      let refused = try await site.reprise("run", "work")
      #expect(refused.status == 65 && refused.errorText.contains("R371"))
    }
  }
}
