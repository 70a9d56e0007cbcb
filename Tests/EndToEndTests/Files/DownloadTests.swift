import RunbookTestSupport
import Testing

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
      try site.writeRunbook("work", "step find { output names: list from `echo a` }\n" + loop)
      let refused = try await site.reprise("run", "work")
      #expect(refused.status == 65 && refused.errorText.contains("R371"))
    }
  }
}
