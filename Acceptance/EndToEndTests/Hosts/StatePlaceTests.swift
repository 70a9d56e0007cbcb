import Foundation
import Testing

@testable import Harness

@Suite("Hosts whose home can't hold the state", .serialized, .enabled(if: Site.canIsolateSudo))
struct StatePlaceTests {
  private static func home(_ options: String) -> String {
    "mount -t tmpfs -o \(options) none home; install -d -o 4711 home/ada; "
  }

  private static let full = home("size=4k") + "echo >home/fill; "
  private static let memory = "mount -t tmpfs none shm; "
  private static let setUps: [(String, String?)] = [
    (full, "/var/tmp"),
    (home("size=64m") + "mount -o remount,ro home", "/var/tmp"),
    (home("size=64m,nr_inodes=2"), "/var/tmp"),
    ("rmdir home/ada", "/var/tmp"),
    (full + memory + "mount -t tmpfs -o size=4k none var-tmp", "/dev/shm"),
    (full + memory + "mkdir -m 777 var-tmp/reprise-state-4711", "/dev/shm"),
    (home("size=20m") + "chmod 755 var-tmp shm", nil),
  ]

  /// The home is repaired while no engine runs; the resume must still find the action's claim.
  @Test(arguments: setUps) func anActionRunsOnce(_ setUp: String, place: String?) async throws {
    try await Site.withSudo(setUp: setUp) { site, host in
      try site.write("runbooks/payload", "new\n")
      let upload = "step copy on all { upload \"payload\" to \"/home/ada/file\" }"
      try site.writeWork(
        """
        step once on all {
          run `cd \(host)/work; touch wait; echo ran >>ran; while [ -e wait ]; do sleep 0.05; done`
          no rollback "a test"
        }
        \(place == nil ? "" : upload)
        """)
      let run = try site.start(["run", "work"])
      try await run.kill(onceExists: host + "/work/ran")
      if place != nil {
        try site.shell("cd \(host); umount -l home || install -d -o 4711 home/ada")
      }
      try site.shell("rm \(host)/work/wait")

      let resumed = try await site.reprise("resume")
      #expect(resumed.status == 0, "\(resumed.bothStreams)")
      #expect(try site.shell("cat \(host)/work/ran") == "ran\n")
      #expect(resumed.bothStreams.contains("\(place ?? "")/reprise-state-4711") == (place != nil))
      if place == "/dev/shm" { #expect(resumed.bothStreams.contains("not survive a reboot")) }
      #expect(try await site.reprise("gc").status == 0)
      #expect(try site.shell("find \(host) -name ended -o -name epochs") == "")
    }
  }

  /// What the example `free-disk` does, where the home and /var/tmp are on the full disk too.
  @Test func aNearlyFullHomeAllowsAWriteAndACleanRollback() async throws {
    let files =
      "mkdir -p work/a/b; echo old | tee work/f work/a/b/x work/a/y; chown -R 4711:4711 work"
    try await Site.withSudo(setUp: Self.home("size=20m") + files) { site, host in
      try site.writeWork(
        """
        step file on all { write "\(host)/work/f" { content "new" } }
        step aside on all { stash "\(host)/work/a/b/*" "\(host)/work/a/y" }
        """)
      for (command, state) in [
        (["run", "work"], "grep -q new f"),
        (["rollback", "work", "--yes"], "grep -q old f && ! find . | grep reprise-stash"),
      ] {
        let result = try await site.start(command).wait(.seconds(120))
        #expect(result.status == 0, "\(result.text)")
        try site.shell("cd \(host)/work && " + state)
      }
    }
  }

  @Test func filesCanBeMovedOffAFullDisk() async throws {
    let setUp =
      Self.home("size=1m") + Self.memory + """
        mkdir -m 1777 home/tmp; mount --bind home/tmp var-tmp; chown 4711 work; chmod 755 work
        cat /dev/zero >home/ada/old.gz || chown 4711:4711 home/ada/old.gz
        """
    try await Site.withSudo(setUp: setUp) { site, host in
      try site.writeWork(
        "step logs on all { stash \"/home/ada/*.gz\" to \"\(host)/work\" }")
      let result = try await site.reprise("run", "work")
      #expect(result.status == 0, "\(result.bothStreams)")
      #expect(try site.shell("ls \(host)/home/ada") == "")
    }
  }
}
