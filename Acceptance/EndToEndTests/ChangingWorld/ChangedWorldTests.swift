import Foundation
import Testing

@testable import Harness

/// People edit files and hosts die between two commands, on real sshd.
@Suite("A run whose world changes")
struct ChangedWorldTests {
  private static let step = """
    step s on all {
      require `test ! -e "$marks/bad.$host"`
      run `echo "${host:-nobody}${SSH_CONNECTION:+ over ssh}" >> "$marks/log"`
      rollback `echo "undo $host" >> "$marks/log"`
    }
    """
  private static let rolling = "rolling all by 1 {\n\(step)\n}"

  private func log(_ site: Site) -> [String] {
    (site.mark("log") ?? "").split(separator: "\n").map(String.init)
  }

  /// Runs the body until it fails on h2.
  private func fail(_ body: String, _ site: Site) async throws {
    try site.writeRunbook("work", body)
    try site.write("marks/bad.h2", "x")
    let failed = try await site.reprise("run", "work")
    try #require(failed.status == 1, "\(failed.text) \(failed.errorText)")
    try site.shell("rm marks/bad.h2")
  }

  @Test func aRemovedHostsStepRunsNowhere() async throws {
    try await Site.run { site in
      try await fail(Self.rolling, site)
      try site.shell("sed -i '/^h3/d' runbooks/servers.tsv")
      let resumed = try await site.reprise("resume", "--adopt", "--accept", "s", "--yes")
      #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
      #expect(resumed.text.contains("2 hosts"), "\(resumed.text)")
      #expect(log(site) == ["h1 over ssh", "h2 over ssh"])
    }
  }

  @Test func anAddedHostGetsTheStep() async throws {
    try await Site.run { site in
      try site.shell("cp runbooks/servers.tsv whole.tsv; sed -i '/^h3/d' runbooks/servers.tsv")
      try await fail(Self.rolling, site)
      try site.shell("cp whole.tsv runbooks/servers.tsv")
      let resumed = try await site.reprise("resume", "--adopt", "--accept", "s", "--yes")
      #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
      #expect(log(site) == ["h1 over ssh", "h2 over ssh", "h3 over ssh"])
    }
  }

  @Test func movingAnAcceptedStepIntoALoopIsRefusedBeforeAnythingChanges() async throws {
    try await Site.run { site in
      try await fail(Self.step, site)
      let before = try await site.events("work").count
      try site.writeRunbook("work", Self.rolling)
      let resumed = try await site.reprise("resume", "--adopt", "--accept", "s", "--yes")
      #expect(resumed.status == 65, "\(resumed.text) \(resumed.errorText)")
      #expect(try await site.events("work").count == before)
    }
  }

  @Test func aNewMachineUnderAnOldNameIsRefusedBeforeAnythingChanges() async throws {
    try await Site.run(hosts: 2) { site in
      try await fail(Self.step, site)
      let before = try await site.events("work").count
      let adopt = ["resume", "--adopt", "--yes"]
      try site.shell("sed -i 's/^h2\\t127.0.0.1/h2\\tlocalhost/' runbooks/servers.tsv")
      try site.shell("sed -i 's/^\\[127.0.0.1\\]\\(:[0-9]*\\)/&,[localhost]\\1/' known_hosts")
      try site.shell("mv '\(site.stateHome)/made' '\(site.stateHome)/away'")
      let refused = try await site.start(adopt).wait()
      #expect(refused.status == 65, "\(refused.text) \(refused.errorText)")
      #expect(refused.errorText.contains("h2 is another machine"), "\(refused.errorText)")
      #expect(try await site.events("work").count == before)
      // With its state, it is the same machine at a new address.
      try site.shell("cd '\(site.stateHome)'; rm -rf made; mv away made")
      #expect(try await site.start(adopt).wait().status == 0)
      #expect(log(site) == ["h1 over ssh", "h2 over ssh"])
    }
  }

  @Test func aCopyThatCannotActDoesNotReplaceAnother() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step s { run `true` rollback `true` }")
    _ = try await place.reprise("run", "work")
    #expect(try await place.reprise("copy", "work", "--to", "second/").status == 0)
    #expect(
      try await place.reprise("copy", "work", "--state", "second", "--to", "third").status == 0)
    #expect(try await place.reprise("copy", "work", "--to", "second").status == 73)
    #expect(
      try await place.reprise("rollback", "work", "--state", "second").errorText.contains("third"))
    #expect(
      try await place.reprise("copy", "work", "--to", "fourth").text.contains("only its copy in"))
  }

  @Test func aPreviewCoversTheFilesThatAreUploaded() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step s { upload \"app\" to \"\(place.directory)/live\" }")
    try place.write("runbooks/app", "one")
    let digest = String(try await place.reprise("plan", "work", "--with-digest").text.prefix(32))
    try place.write("runbooks/app", "two")
    #expect(try await place.reprise("run", "work", "--previewed", digest).status == 75)
    try place.write("runbooks/app", "one")
    #expect(try await place.reprise("run", "work", "--previewed", digest).status == 0)
  }

  @Test func theSuggestedAdoptionAppliesOnlyToTheChangesShown() async throws {
    try await Site.run { site in
      try await fail(Self.step, site)
      try site.writeRunbook("work", Self.step + "\nstep a { check `true` }")
      let shown = try await site.reprise("resume", "--adopt")
      let mark = String(try #require(shown.text.firstMatch(of: /--yes --seen (\w+)/)).1)
      try site.writeRunbook("work", Self.step + "\nstep a { check `false` }")
      #expect(try await site.reprise("resume", "--adopt", "--yes", "--seen", mark).status == 75)
      try site.writeRunbook("work", Self.step + "\nstep a { check `true` }")
      #expect(try await site.reprise("resume", "--adopt", "--yes", "--seen", mark).status == 0)
    }
  }

  @Test func aPathIsNeverBuiltFromAValueThatLimitLeftOut() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        """
        hosts one is "h1"
        step find on one { output old from `echo old` }
        step aside on all { stash "$marks/rel/$old/*" }
        """)
      try site.write("marks/rel/current/app", "x")
      #expect(try await site.reprise("run", "work", "--limit", "h2").status == 64)
      let run = try await site.reprise(
        "run", "work", "--limit", "h2", "--override", "skipped-guard")
      #expect(run.status == 1)
      #expect(run.text.contains("old: it has no value, because --limit"), "\(run.text)")
      #expect(site.mark("rel/current/app") == "x")
    }
  }

  @Test(arguments: ["resume", "rollback"])
  func aRunGoesOnWithoutAHostThatDiedDuringAnAction(_ command: String) async throws {
    try await Site.run { site in
      try site.writeRunbook(
        "work",
        """
        step first on all { run `true` rollback `true` }
        step slow on all {
          run ```
            echo x > "$marks/began.$host"
            while test "$host" = h2 && test -d "$marks"; do sleep 0.1; done
          ```
          rollback `true`
        }
        \(Self.step)
        """)
      let running = try site.start(["run", "work", "--reconnect-for", "1s"])
      try #require(await waitUntil(.seconds(30)) { site.marks.count == 3 })
      site.servers[1].stop()
      let stopped = try await running.wait()
      #expect(stopped.status == 69)
      #expect(stopped.text.contains("slow on h2 may still be running"), "\(stopped.text)")
      #expect(stopped.text.contains(" --without h2"), "\(stopped.text)")
      #expect(try await site.reprise(command, "work", "--without", "h9").status == 64)

      let ended = try await site.reprise(command, "work", "--without", "h2")
      #expect(ended.status == 0, "\(ended.text) \(ended.errorText)")
      #expect(ended.text.contains("unknown  slow"), "\(ended.text)")
      #expect(log(site).sorted() == (command == "resume" ? ["h1 over ssh", "h3 over ssh"] : []))
      let summary = try #require(try await site.objects("runs").first)
      #expect(summary["without"] as? [String] == ["h2"])
      #expect((summary["isPartlyRolledBack"] != nil) == (command == "rollback"))
      let history = try await site.objects("history", "work")
      #expect(history.contains { $0["host"] as? String == "h2" && $0["by"] != nil })
      #expect(!history.contains { $0["state"] as? String == "running" })
      let report = try await site.reprise("report", "work", "--format", "json").text
      #expect(report.contains(#""unknown":["slow@h2"],"changed":["first@h2"]"#), "\(report)")
      #expect(try await site.reprise("report", "work").text.contains("Hosts left behind"))
    }
  }

  @Test(arguments: ["copy", "archive"])
  func onlyOneCopyOfAnEndedRunRollsItBack(_ way: String) async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step s { run `true` rollback `echo undo >> ../log` }")
    let id = String(
      try #require(try await place.reprise("run", "work").text.firstMatch(of: /run (\w+) done/)).1)
    _ = try await place.reprise("run", "work")
    var stale = "state"
    if way == "archive" {
      #expect(try await place.reprise("archive", "--older-than", "0", "--to", "old").status == 0)
      stale = "old"
    }
    #expect(try await place.reprise("copy", id, "--state", stale, "--to", "live").status == 0)
    #expect(try await place.reprise("copy", id, "--state", stale, "--to", "third").status == 0)
    #expect(try await place.reprise("rollback", id, "--state", "live").status == 0)
    for state in [stale, "third"] {
      let refused = try await place.reprise("rollback", id, "--state", state)
      #expect(refused.status == 64 && refused.errorText.contains("live"), "\(refused.errorText)")
      #expect(try await place.reprise("show", id, "--state", state).text.contains("done"))
    }
    #expect(try await place.shell("cat log").text == "undo\n")
    // The newer history replaces the archive's.
    guard way == "archive" else { return }
    let moved = try await place.reprise(
      "archive", "--older-than", "0", "--to", "old", "--state", "live")
    #expect(moved.status == 0, "\(moved.text)")
    #expect(try await place.reprise("runs", "--state", "old").text.contains("rolled back"))
  }
}
