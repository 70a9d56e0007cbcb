import Foundation
import Testing

@testable import Harness

/// Never run a `reboot` step on an ordinary `Site`: its hosts are this machine.
@Suite(
  "reboot", .serialized,
  .enabled(
    if: system("unshare --mount --pid --fork --mount-proc true 2>/dev/null") == 0,
    "needs root and namespaces"))
struct RebootTests {
  private static let newBoot = "cat /proc/sys/kernel/random/uuid > next; mv next boot"

  /// - Parameter command: the host's `reboot`. Each call adds a line to `marks/reboots`.
  private func withHost(_ command: String, step: String, _ body: (Site) async throws -> Void)
    async throws
  {
    let login = Repository.endToEndTests + "/Fixtures/reboot/login"
    let host = try LoopbackSSHD.makeDirectory()
    defer { try? FileManager.default.removeItem(atPath: host) }
    try await Site.run(hosts: 1, configuration: ["ForceCommand \(login) \(host)"]) { site in
      try site.shell("ln -s \(host) host; mkdir host/bin; echo first > host/boot")
      try site.write(
        "host/bin/reboot",
        "#!/bin/sh\necho x >> \(site.directory)/marks/reboots\ncd \(host)\n\(command)\n")
      try site.shell("chmod +x host/bin/reboot")
      try site.writeRunbook(
        "work",
        """
        step boot on all {
          require `test "$(command -v reboot)" = \(host)/bin/reboot`
          \(step)
          check `echo "$BOOTED" >> "$marks/checked"; test ! -e "$marks/broken"`
        }
        """)
      try await body(site)
    }
  }

  @Test(arguments: ["", "; sleep 60", "; kill -TERM $PPID"])
  func checksOnlyTheNewBoot(_ ending: String) async throws {
    try await withHost(Self.newBoot + ending, step: "reboot") { site in
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
      #expect(site.mark("reboots") == "x\n")
      #expect(try site.mark("checked") == site.shell("cat host/boot"))
    }
  }

  @Test(arguments: [
    "`cd \"$marks/../host\"; @`", "```\n#!/bin/bash -e\ncd \"$marks/../host\"; @\n```",
  ])
  func aCommandOfTheRunbookReplacesReboot(_ code: String) async throws {
    try await withHost(":", step: "reboot " + code.replacing("@", with: Self.newBoot)) { site in
      let run = try await site.reprise("run", "work")
      #expect(run.status == 0, "\(run.bothStreams)")
      #expect(site.mark("reboots") == nil)
      #expect(try site.mark("checked") == site.shell("cat host/boot"))
    }
  }

  @Test func aCommandThatFailsIsNotWaitedFor() async throws {
    try await withHost(":", step: "reboot `false; true`") { site in
      let run = try await site.reprise("run", "work")
      #expect(run.status == 1 && run.text.contains("exit status 1"), "\(run.bothStreams)")
    }
  }

  @Test func aFailedCheckIsRepeatedWithoutAnotherReboot() async throws {
    try await withHost(Self.newBoot, step: "reboot retry 2 every 10ms") { site in
      try site.write("marks/broken", "")
      #expect(try await site.reprise("run", "work").status == 1)
      try site.shell("rm marks/broken")
      #expect(try await site.reprise("resume").status == 0)
      #expect(site.mark("reboots") == "x\n")
    }
  }

  @Test func aLateRebootFailsTheStepAndCountsOnResume() async throws {
    try await withHost(":", step: "reboot within 1s") { site in
      let run = try await site.reprise("run", "work")
      #expect(run.status == 1 && run.text.contains("boot id is unchanged"), "\(run.bothStreams)")
      #expect(site.mark("checked") == nil)
      try site.shell("echo second > host/boot")
      #expect(try await site.reprise("resume").status == 0)
      #expect(site.mark("reboots") == "x\n" && site.mark("checked") == "second\n")
    }
  }

  @Test func aRefusedRebootFailsAtOnce() async throws {
    try await withHost("echo Access denied >&2; exit 1", step: "reboot") { site in
      let run = try await site.reprise("run", "work")
      #expect(run.status == 1 && run.text.contains("Access denied"), "\(run.bothStreams)")
    }
  }
}
