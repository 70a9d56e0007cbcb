import Foundation
import Testing

@testable import Harness

/// What an action prints arrives as a whole, or what is missing is told and never taken for a value.
@Suite("Whole output", .serialized)
struct WholeOutputTests {
  /// Many install scripts begin so. bash waits for no process substitution.
  @Test(.timeLimit(.minutes(2)))
  func ofScriptsThatSendItThroughTee() async throws {
    try await Site.run(hosts: 3) { site in
      try site.writeRunbook(
        "work",
        """
          hosts first is "h1"
          step install on all {
            run ```
              #!/bin/bash -e
              exec > >(sleep 0.2; tee -a "$marks/log.$host") 2>&1
              echo "installed on $host" >&2
            ```
            no rollback "a test"
          }
          step version on first { run `echo one > /dev/stderr; echo 4.1 | tee /dev/stderr` output found no rollback "a test" }
          step use { run `echo "$found" >> "$marks/found"` no rollback "a test" }
        """)
      let done = try await site.reprise("run", "work")
      #expect(done.status == 0, "\(done.text) \(done.errorText)")
      for host in site.hosts {
        let log = try await site.reprise("logs", "work", "install@\(host)")
        #expect(log.text == "installed on \(host)\n")
      }
      #expect(site.mark("found") == "4.1\n")
      #expect(try await site.reprise("logs", "work", "version").errorText == "one\n4.1\n")
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func aDaemonThatHoldsTheOutputOpenIsTold() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          step serve on all {
            run `while test -d "$marks" && ! test -e "$marks/go"; do sleep 0.1; done & echo up`
            no rollback "a test"
          }
        """)
      let done = try await site.reprise("run", "work")
      try site.write("marks/go", "")
      #expect(done.status == 0, "\(done.text) \(done.errorText)")
      let words = "a background process still holds its output open"
      #expect(done.text.contains(words), "\(done.text)")
      #expect(try await site.reprise("history", "work").text.contains(words))
      let log = try await site.reprise("logs", "work", "serve@h1")
      #expect(log.text == "up\n")
      #expect(log.errorText.contains("still holds its output open"), "\(log.errorText)")
    }
  }

  /// The engine can't write its journal any more, and leaves: what was printed stays. Here, where each word
  /// that it says on leaving arrives.
  @Test(.enabled(if: Site.canMount, "needs to mount a tmpfs"), .timeLimit(.minutes(2)))
  func isFetchedByAResumeAfterTheDiskOfTheJournalWasFull() async throws {
    let place = try Workplace()
    let state = place.directory + "/state"
    #expect(
      try await place.shell("mkdir -p state && mount -t tmpfs -o size=3m tmpfs state").status == 0)
    defer { _ = try? SpawnedProcess.shell("umount -l '\(state)'") }
    try place.writeRunbook(
      "work",
      """
        step print {
          run `dd if=/dev/zero of="\(state)/fill" bs=64k 2>&- || :; echo value`
          output printed
          no rollback "a test"
        }
        step use { run `echo "got $printed" > "\(place.directory)/got"` no rollback "a test" }
      """)
    let full = try await place.reprise("run", "work")
    #expect(full.status == 73, "\(full.text) \(full.errorText)")
    try FileManager.default.removeItem(atPath: state + "/fill")
    let resumed = try await place.reprise("resume")
    #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
    #expect(try await place.shell("cat got").text == "got value\n")
  }

  /// The action leaves no room for what the code of the output prints.
  @Test(.enabled(if: Site.canMount, "needs to mount a tmpfs"), .timeLimit(.minutes(1)))
  func forWhichAHostHasNoRoomIsToldAsSuch() async throws {
    try await Site.run(hosts: 1) { site in
      try site.shell("mount -t tmpfs -o size=40m tmpfs '\(site.stateHome)'")
      defer { _ = try? site.shell("umount -l '\(site.stateHome)'") }
      try site.writeRunbook(
        "work",
        """
          step fill on all {
            run `test -d "$marks"; cat /dev/zero > "\(site.stateHome)/fill" || :`
            output found from `echo value`
            no rollback "a test"
          }
        """)
      let full = try await site.reprise("run", "work")
      #expect(full.status == 1, "\(full.text) \(full.errorText)")
      let why = "the output found: the disk is full, 0 KiB are free in /"
      #expect(full.text.contains(why), "\(full.text)")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func ofWhichTheHostLostSomeIsNoValue() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          hosts first is "h1"
          step all on all { check `test -d "$marks"` }
          step print on first {
            run `echo 12345; touch "$marks/printed"; while test -d "$marks" && ! test -e "$marks/go"; do sleep 0.1; done`
            output printed
            no rollback "a test"
          }
          step use { run `echo "got $printed" > "$marks/got"` no rollback "a test" }
        """)
      let first = try site.start(["run", "work"])
      #expect(
        await waitUntil(.seconds(20)) { site.marks == ["printed"] })
      first.kill()
      _ = try await first.wait()
      try site.write("marks/go", "")
      // The action ends, and then a part of what it printed is lost.
      let claim = "cat $(find \(site.stateHome) -name '*.c')"
      #expect(await waitUntil(.seconds(20)) { (try? site.shell(claim))?.hasPrefix("E") ?? false })
      try site.shell("find \(site.stateHome) -name 's*.o' -size +0 | xargs truncate -s 2")
      let resumed = try await site.reprise("resume")
      #expect(resumed.status == 75, "\(resumed.text) \(resumed.errorText)")
      #expect(resumed.text.contains("lost part of the text"), "\(resumed.text)")
      #expect(site.mark("got") == nil)
    }
  }

  @Test(arguments: ["rm -rf state", "truncate -s 0 state/reprise.sqlite"])
  func theStateDirectoryGoesWhileARunGoesOn(_ accident: String) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
        step one { run `cd "\(place.directory)" && \(accident)` no rollback "a test" }
        step two { run `touch "\(place.directory)/two"` no rollback "a test" }
      """)
    let stopped = try await place.reprise("run", "work")
    #expect(stopped.status == 73, "\(stopped.text) \(stopped.errorText)")
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/two"))
  }

  @Test(.timeLimit(.minutes(1)), arguments: [0, 3])
  func anActionThatRemovesItsSupervisorsStateHasStarted(_ status: Int) async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          step clean on all {
            run `echo x >> "$marks/ran"; rm -rf "\(site.stateHome)/made"; exit \(status)`
            rollback anytime `echo x >> "$marks/undone"`
          }
          step after on all { run `echo x >> "$marks/after"` no rollback "a test" }
          on failure rollback
        """)
      let ended = try await site.reprise("run", "work")
      #expect(ended.status == (status == 0 ? 0 : 1), "\(ended.text) \(ended.errorText)")
      #expect(!ended.text.contains("not started"), "\(ended.text)")
      #expect(site.mark("ran") == "x\n")
      #expect(site.mark("after") == (status == 0 ? "x\n" : nil))
      #expect(site.mark("undone") == (status == 0 ? nil : "x\n"))
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func anActionWhoseClaimIsLostIsNotStartedAgain() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          step long on all {
            run `echo x >> "$marks/ran"; while test -d "$marks" && ! test -e "$marks/go"; do sleep 0.1; done`
            no rollback "a test"
          }
        """)
      let first = try site.start(["run", "work"])
      #expect(await waitUntil(.seconds(20)) { site.mark("ran") != nil })
      first.kill()
      _ = try await first.wait()
      try site.shell("find \(site.stateHome) -name '*.c' -delete")
      let resumed = try await site.reprise("resume")
      try site.write("marks/go", "")
      #expect(resumed.status == 75, "\(resumed.text) \(resumed.errorText)")
      #expect(site.mark("ran") == "x\n")
    }
  }
}
