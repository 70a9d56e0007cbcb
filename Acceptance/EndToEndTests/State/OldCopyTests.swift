import Foundation
import Testing

@testable import Harness

/// Two copies of one state directory: no action is started by both.
@Suite("Copies of a state directory", .serialized)
struct OldCopyTests {
  /// A run that has started nothing anywhere yet.
  private static let asking = """
      step ask { confirm "go on?" }
      step here { run `echo x >> "$marks/here"` no rollback "a test" }
      step there on all { run `echo x >> "$marks/there.$host"` no rollback "a test" }
    """

  @Test(.timeLimit(.minutes(2)))
  func oneThatIsPutBackAfterTheRunHasEndedIsFoundOut() async throws {
    try await Site.run(hosts: 2) { site in
      let home = ["XDG_STATE_HOME": site.stateHome + "/engine"]
      try site.writeRunbook("work", Self.asking)
      #expect(try await site.reprise("run", "work", environment: home).status == 75)
      try site.shell("cp -a state copy")
      let done = try await site.reprise("resume", "--approve", "ask", environment: home)
      #expect(done.status == 0, "\(done.text) \(done.errorText)")
      let old = try await site.reprise(
        "resume", "--approve", "ask", state: "copy", environment: home)
      #expect(old.status == 73, "\(old.text) \(old.errorText)")
      #expect(old.errorText.contains("has recorded that it ended"), "\(old.errorText)")
      // Another machine than the one that drove it to its end: its hosts know.
      try site.shell("rm -rf \(site.stateHome)/engine && rm marks/here")
      let elsewhere = try await site.reprise(
        "resume", "--approve", "ask", state: "copy", environment: home)
      #expect(elsewhere.status == 73, "\(elsewhere.text) \(elsewhere.errorText)")
      for host in site.hosts { #expect(site.mark("there.\(host)") == "x\n") }
      // What is known of it can still be undone, and `gc` takes the marks away.
      #expect(try site.shell("find \(site.stateHome) -name ended | wc -l") != "0\n")
      #expect(try await site.reprise("gc", environment: home).status == 0)
      #expect(try site.shell("find \(site.stateHome) -name ended | wc -l") == "0\n")
    }
  }

  /// On two machines. Both engines are at the door of each host before it lets anybody in, so neither has
  /// begun anything when the other one greets it. Then each of them takes up the steps in another order:
  /// under the same keys they would do different things.
  @Test(.timeLimit(.minutes(3)))
  func twoThatAreResumedAtTheSameMomentStartNothingTwice() async throws {
    let place = try LoopbackSSHD.makeDirectory()
    defer { try? FileManager.default.removeItem(atPath: place) }
    try """
    #!/bin/bash
    door="\(place)/both/${SSH_CONNECTION##* }"
    if test -d "\(place)/both"; then
      mkdir "$door" 2>&- || touch "$door/second"
      for i in {1..200}; do
        test -e "$door/second" && break
        sleep 0.1
      done
    fi
    eval "$SSH_ORIGINAL_COMMAND"
    """.write(toFile: "\(place)/enter", atomically: true, encoding: .utf8)
    chmod("\(place)/enter", 0o755)
    try await Site.run(hosts: 2, configuration: ["ForceCommand \(place)/enter"]) { site in
      try site.writeRunbook(
        "work",
        """
          hosts first is "h1"
          step meet on all { check `true` }
          step ask { confirm "go on?" }
          parallel {
            phase one {
              step early { check `test "$MACHINE" != copy || sleep 2` }
              step a on first { run `echo x >> "$marks/a.$host"` no rollback "a test" }
            }
            phase two {
              step late { check `test "$MACHINE" != state || sleep 2` }
              step b on all { run `echo x >> "$marks/b.$host"` no rollback "a test" }
            }
          }
        """)
      let begun = try await site.reprise("run", "work")
      #expect(begun.status == 75, "\(begun.text) \(begun.errorText)")
      try site.shell("cp -a state copy && mkdir '\(place)/both'")
      let engines = try ["state", "copy"].map { machine in
        try site.start(
          ["resume", "--approve", "ask"], state: machine,
          environment: ["XDG_STATE_HOME": "\(site.stateHome)/\(machine)", "MACHINE": machine])
      }
      var ends: [Int] = []
      for engine in engines { ends.append(try await engine.wait().status) }
      #expect(ends.contains(73), "\(ends)")
      for mark in site.marks { #expect(site.mark(mark) == "x\n", "\(mark)") }
    }
  }
}
