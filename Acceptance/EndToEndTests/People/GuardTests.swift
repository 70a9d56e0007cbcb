import Foundation
import Testing

@testable import Harness

@Suite("No guard is passed in silence")
struct GuardTests {
  private static let restarting = """
    hosts web is "h1", "h2"
    hosts lb is "h3"
    step look on all { check `test -d "$marks"` }
    rolling web by 1 {
      step drain on lb PLACE {
        run `echo "out $web by $SSH_CONNECTION" >> "$marks/log"`
        rollback at end `echo "in $web" >> "$marks/log"`
      }
      step restart on web { run `echo "restart $host" >> "$marks/log"` UNDO }
    }
    """

  private func write(_ site: Site, place: String = "", undo: String = #"no rollback "a test""#)
    throws
  {
    try site.writeRunbook(
      "work", Self.restarting.replacing("PLACE", with: place).replacing("UNDO", with: undo))
  }

  @Test(.timeLimit(.minutes(3))) func aStepThatALimitSkipsIsNamedBeforeAndAfter() async throws {
    try await Site.run { site in
      try write(site)
      let warning = "warning: --limit leaves no host for drain"
      #expect(try await site.reprise("plan", "work", "--limit", "h2").errorText.contains(warning))
      #expect(try await site.reprise("run", "work", "--limit", "h2").status == 64)
      let ran = try await site.reprise(
        "run", "work", "--limit", "h2", "--override", "skipped-guard")
      #expect(
        ran.status == 0 && ran.errorText.contains(warning) && site.mark("log") == "restart h2\n")
      #expect(
        ran.text.contains("drain not run") && ran.text.contains(": 2 steps on 1 host, 1 not run"),
        "\(ran.text)")
      let report = try await site.reprise("report", "work").text
      #expect(
        report.contains("Not run because of --limit") && !report.contains("Not needed"), "\(report)"
      )
      #expect(
        try await site.reprise("report", "work", "--format", "json").text.contains(
          #""skippedByLimit":["drain"]"#))
    }
  }

  @Test(.timeLimit(.minutes(3))) func aLimitRemovesNoGuardOfAPointOfNoReturn() async throws {
    try await Site.run { site in
      try write(site, undo: #"point of no return "a test""#)
      let refused = try await site.reprise("run", "work", "--limit", "h2", "--yes")
      #expect(
        refused.status == 64 && refused.errorText.contains("--override skipped-guard")
          && site.marks == [])
      #expect(
        try await site.reprise("run", "work", "--limit", "h2", "--override", "later-runs").status
          == 64)
      #expect(
        try await site.reprise("run", "work", "--limit", "h2", "--override", "skipped-guard").status
          == 0)
      #expect(site.mark("log") == "restart h2\n")
      #expect(try await site.reprise("history", "work").text.contains("skipped-guard overridden"))
    }
  }

  @Test(.timeLimit(.minutes(3))) func aDelegatedStepRunsOnItsDelegateOutsideTheLimit() async throws
  {
    try await Site.run { site in
      try write(site, place: "for web")
      #expect(try await site.reprise("plan", "work").status == 0)
      let ran = try await site.reprise("run", "work", "--limit", "h2")
      #expect(
        ran.status == 0 && ran.errorText == "" && ran.text.contains("drain on h3 for h2"),
        "\(ran.text) \(ran.errorText)")
      let log = try #require(site.mark("log")).split(separator: "\n")
      #expect(log[0].hasPrefix("out h2 by") && log[0].hasSuffix(" \(site.servers[2].port)"))
      #expect(log.dropFirst() == ["restart h2", "in h2"])
    }
  }

  @Test(.timeLimit(.minutes(3)), arguments: [false, true])
  func anApproverSeesTheFilesAndGetsNoOthers(isDirectory: Bool) async throws {
    let place = try Workplace()
    let (local, remote) = isDirectory ? ("conf/", "etc/") : ("conf/app", "etc/app")
    try place.write("runbooks/conf/app", "previewed\n")
    try place.write("etc/app", "old\n")
    try place.writeRunbook(
      "push",
      #"step go { confirm "Push?" } step put { upload "\#(local)" to "\#(place.directory)/\#(remote)" }"#
    )
    let asked = try await place.reprise("run", "push")
    #expect(
      asked.status == 75 && asked.text.contains("\(local) (sha256 ")
        && asked.text.contains("reprise diff "), "\(asked.text)")
    let diff = try await place.reprise("diff", "push").text
    #expect(diff.contains("-old") && diff.contains("+previewed"), "\(diff)")
    try place.write("runbooks/conf/app", "pulled later\n")
    #expect(
      try await place.reprise("diff", "push").text.contains("is not the file that was proposed"))
    let again = try await place.reprise("resume", "push", "--approve", "go")
    #expect(again.status == 75 && again.text.contains("Edited: the content of"), "\(again.text)")
    #expect(try await place.shell("cat etc/app").text == "old\n")
    #expect(try await place.reprise("resume", "push", "--approve", "go").status == 0)
    #expect(try await place.shell("cat etc/app").text == "pulled later\n")
  }

  @Test(.timeLimit(.minutes(3)), arguments: [true, false])
  func anOldRunIsNotRolledBackBeneathLaterOnes(sharesLock: Bool) async throws {
    let place = try Workplace()
    let change =
      sharesLock
      ? #"lock "release" step switch { run `cp ../current "../$reprise_run"; echo "$v" > ../current` rollback `cp "../$reprise_run" ../current` }"#
      : #"step switch { write "\#(place.directory)/current" { content "$v\n" } }"#
    try place.write("current", "0\n")
    try place.writeRunbook("release", "input v: int " + change)
    try place.writeRunbook("look", #"lock "release" step look { check `test -e ../current` }"#)
    var runs: [String] = []
    for words in [
      ["release", "--input=v=1"], ["look"], ["release", "--input=v=2"], ["release", "--input=v=3"],
    ] {
      let ran = try await place.start(["run"] + words).wait(.seconds(60))
      runs.append(String(try #require(ran.text.firstMatch(of: /run (\w+) done/)).1))
    }
    #expect(try await place.reprise("rollback", runs[3]).status == 0)
    let refused = try await place.reprise("rollback", runs[0])
    #expect(
      refused.status == 75 && refused.text.contains("--override later-runs"), "\(refused.text)")
    #expect(runs.filter { refused.text.contains("  \($0)  ") } == [runs[2]])
    #expect(try await place.shell("cat current").text == "2\n")
    _ = try await place.reprise("rollback", runs[0], "--override", "later-runs")
    #expect(try await place.reprise("history", runs[0]).text.contains("later-runs overridden"))
    // A file action compares its file, too, and asks about that.
    #expect(try await place.shell("cat current").text == (sharesLock ? "0\n" : "2\n"))
  }
}
