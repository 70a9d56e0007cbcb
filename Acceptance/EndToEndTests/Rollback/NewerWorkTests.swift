import Foundation
import Testing

@testable import Harness

/// What people have changed since a run left it is not lost when the run is rolled back.
@Suite("Newer work and rollbacks", .serialized)
struct NewerWorkTests {
  private func prepare(_ site: Site) throws {
    try site.write("runbooks/payload", "payload\n")
    for host in site.hosts {
      for (path, text) in [("conf", "old\n"), ("sent", "old\n"), ("data/one", "old\n")] {
        try site.write("marks/\(host)/\(path)", text)
      }
    }
    try site.writeRunbook(
      "work",
      """
        step conf on all { write "$marks/$host/conf" { content "new\\n" } }
        step sent on all { upload "payload" to "$marks/$host/sent" }
        step fresh on all { write "$marks/$host/fresh" { content "new\\n" } }
        step aside on all { stash "$marks/$host/data/*" }
      """)
  }

  /// Everything below `marks` but what `stash` keeps there.
  private func tree(_ site: Site) -> [String: String] {
    site.tree.filter { !$0.key.contains(".reprise-stash") }
  }

  /// An hour later, on each host something else.
  private func edit(_ site: Site) throws {
    for path in ["h1/conf", "h2/sent", "h1/fresh", "h2/data/one"] {
      try site.write("marks/" + path, "edited\n")
      try site.shell("touch -d '1 hour' marks/\(path)")
    }
  }

  /// A service that the run started goes on writing until it is undone itself.
  @Test(.timeLimit(.minutes(1)))
  func whatTheRunStartedMayWriteUntilItIsUndone() async throws {
    try await Site.run(hosts: 1) { site in
      try site.write("marks/data/one", "old\n")
      try site.writeRunbook(
        "work",
        """
          on failure rollback
          step aside on all { stash "$marks/data/*" }
          step serve on all {
            run ```
              for i in $(seq 500); do echo "$i" > "$marks/data/$i"; sleep 0.02; done > /dev/null 2>&1 &
              echo "$!" > "$marks/pid"
            ```
            rollback `kill "$(cat "$marks/pid")"`
          }
          step fail on all { run `sleep 0.5; exit 1` no rollback "a test" }
        """)
      let ran = try await site.reprise("run", "work")
      #expect(
        ran.status == 1 && ran.text.contains("is partly rolled back"), "\(ran.text) \(ran.errorText)")
      #expect(try site.shell("cat marks/data/one") == "old\n")
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func namesTheRunThatChangedItSince() async throws {
    try await Site.run(hosts: 1) { site in
      func runbook(_ text: String) -> String {
        "step conf on all { write \"$marks/conf\" { content \"\(text)\\n\" } }"
      }
      try site.writeRunbook("first", runbook("one"))
      try site.writeRunbook("second", runbook("two"))
      #expect(try await site.reprise("run", "first").status == 0)
      let second = try await site.reprise("run", "second", "--json")
      let id = try #require(second.text.firstMatch(of: #/"run":"([^"]+)"/#)).1
      let undone = try await site.reprise("rollback", "first", "--override", "later-runs")
      #expect(undone.status == 75)
      #expect(undone.text.contains("marks/conf was changed by run \(id)"), "\(undone.text)")
    }
  }

  /// While the run stood at a question nobody but a person can have changed the file.
  @Test(.timeLimit(.minutes(1)))
  func isAskedForWhereItWasDoneWhileTheRunWaited() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          step conf on all { write "$marks/conf" { content "new\\n" } }
          step ask { confirm "Is the configuration right?" }
          step restart on all { run `true` no rollback "a test" }
        """)
      #expect(try await site.reprise("run", "work").status == 75)
      try site.write("marks/conf", "edited\n")
      try site.shell("touch -d '1 minute ago' marks/conf")
      #expect(try await site.reprise("resume", "work", "--approve", "ask").status == 0)
      let asked = try await site.reprise("rollback", "work")
      #expect(asked.status == 75, "\(asked.text) \(asked.errorText)")
      #expect(site.mark("conf") == "edited\n")
    }
  }

  /// What stands in the place of files that were moved aside is the run's or somebody's by when it was made,
  /// whatever a service writes into it later.
  @Test(.timeLimit(.minutes(1)), arguments: [false, true])
  func inThePlaceOfAStashIsAskedForWhereSomebodyMadeIt(_ isSomebodys: Bool) async throws {
    try await Site.run(hosts: 2) { site in
      for name in ["one", "two"] { try site.write("marks/data/\(name)", "old\n") }
      try site.writeRunbook(
        "work",
        """
          hosts first is "h1"
          hosts second is "h2"
          step aside on first { stash "$marks/data/*" }
          step start on second {
            run `echo started > "$marks/data/one"`
            no rollback "a test"
          }
          step ask { confirm "Does it work?" }
          step last on all { run `true` no rollback "a test" }
        """)
      #expect(try await site.reprise("run", "work").status == 75)
      // People come later than a moment after it has stopped.
      let stopped = ContinuousClock.now
      #expect(await waitUntil(.seconds(5)) { ContinuousClock.now - stopped > .seconds(1) })
      try site.shell("echo more >> marks/data/one")
      if isSomebodys { try site.write("marks/data/two", "by hand\n") }
      #expect(try await site.reprise("resume", "work", "--approve", "ask").status == 0)
      let undone = try await site.reprise("rollback", "work")
      #expect(undone.status == (isSomebodys ? 75 : 0), "\(undone.text) \(undone.errorText)")
      #expect(undone.text.contains("marks/data/two is new") == isSomebodys, "\(undone.text)")
      #expect(!undone.text.contains("marks/data/one is new"), "\(undone.text)")
      #expect(site.mark("data/two") == (isSomebodys ? "by hand\n" : "old\n"))
    }
  }

  @Test(.timeLimit(.minutes(3)), arguments: ["--rerun", "--accept"])
  func isAskedForOnceBeforeAnythingIsUndone(_ choice: String) async throws {
    try await Site.run(hosts: 2) { site in
      try prepare(site)
      let before = tree(site)
      #expect(try await site.reprise("run", "work").status == 0)
      try edit(site)
      let edited = tree(site)

      let asked = try await site.reprise("rollback", "work")
      #expect(asked.status == 75, "\(asked.text) \(asked.errorText)")
      #expect(tree(site) == edited, "something was undone: \(asked.text)")
      for path in ["h1/conf was changed", "h2/sent was changed", "h2/data/one is new"] {
        #expect(asked.text.contains("marks/\(path)"), "\(asked.text)")
      }
      // Both ways, each once, and they do what they say.
      let commands = asked.text.split(separator: "\n").compactMap {
        $0.firstMatch(of: #/reprise (resume .*?)(   |$)/#).map { String($0.1) }
      }
      #expect(commands.count == 2, "\(asked.text)")
      let command = try #require(commands.first { $0.contains(choice) })
      let names = command.split(separator: " ").map(String.init)
        .prefix { !["--state", "--identity", "--known-hosts"].contains($0) }
      let undone = try await site.start(Array(names)).wait(.seconds(60))
      #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
      if choice == "--rerun" {
        #expect(tree(site) == before, "\(undone.text)")
        let kept = try site.shell(
          "grep -rl edited '\(site.stateHome)' marks/*/.reprise-stash | wc -l")
        #expect(kept == "4\n", "\(undone.text)")
        let listed = try await site.reprise("stash", "work")
        let places = listed.text.matches(of: #/replaced/(conf|sent|fresh) /#)
        #expect(places.count == 3, "\(listed.text)")
      } else {
        for path in ["h1/conf", "h2/sent", "h1/fresh", "h2/data/one"] {
          #expect(tree(site)[path] == "edited\n", "\(path): \(undone.text)")
        }
      }
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func ofALaterRunIsNotDeletedByTheRollbackOfAnEarlierOne() async throws {
    let place = try Workplace()
    let path = place.directory + "/conf"
    for name in ["first", "second"] {
      try place.writeRunbook(name, "step conf { write \"\(path)\" { content \"\(name)\\n\" } }")
      #expect(try await place.reprise("run", name).status == 0)
    }
    let asked = try await place.reprise("rollback", "first", "--override", "later-runs")
    #expect(asked.status == 75, "\(asked.text) \(asked.errorText)")
    #expect(try String(contentsOfFile: path, encoding: .utf8) == "second\n")
    // In the order in which nothing is newer nobody is asked.
    #expect(try await place.reprise("rollback", "second").status == 0)
    let undone = try await place.reprise("resume", "first")
    #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
    #expect(!FileManager.default.fileExists(atPath: path))
  }

  @Test(.timeLimit(.minutes(1)), arguments: ["b", "l", ""])
  func isDecidedAtTheTerminal(_ answer: String) async throws {
    let place = try Workplace()
    let path = place.directory + "/conf"
    try place.write("conf", "old\n")
    try place.writeRunbook("work", "step conf { write \"\(path)\" { content \"new\\n\" } }")
    #expect(try await place.reprise("run", "work").status == 0)
    try place.write("conf", "edited\n")
    let terminal = try TypedTerminal("$reprise rollback work", in: place)
    try await terminal.answer("Decide now?", answer + "\r")
    let shown = try await terminal.wait()
    #expect(shown.status == (answer.isEmpty ? 75 : 0), "\(shown.text)")
    let text = try String(contentsOfFile: path, encoding: .utf8)
    #expect(text == (answer == "b" ? "old\n" : "edited\n"), "\(shown.text)")
  }
}
