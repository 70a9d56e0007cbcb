import Foundation
import Glibc
import Testing

@testable import Harness

/// What runs do with files on machines where others have accounts, too: `nobody` is the other one.
@Suite("Files on a machine that others use", .serialized, .enabled(if: getuid() == 0, "needs root"))
struct SharedMachineTests {
  /// Hosts with a directory that everybody can look into.
  private func run(hosts: Int = 1, _ body: (Site) async throws -> Void) async throws {
    try await Site.run(hosts: hosts) { site in
      chmod(site.directory, 0o755)
      chmod(site.directory + "/marks", 0o755)
      try await body(site)
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func oldVersionsLieWhereNobodyElseReadsThemUntilTheyAreRemoved() async throws {
    try await run { site in
      try site.write("marks/conf.d/app", "old\n")
      chmod("\(site.directory)/marks/conf.d/app", 0o640)
      try site.writeRunbook(
        "work", #"  step conf on all { write "$marks/conf.d/app" { content "new\n" } }"#)
      #expect(try await site.reprise("run", "work").status == 0)
      #expect(try site.shell("ls -A marks/conf.d") == "app\n")
      let listed = try await site.reprise("stash")
      let kept = try #require(listed.text.firstMatch(of: #/conf@h1  (/.*/app) \(/#)).1
      #expect(try site.shell("cat '\(kept)'; stat -c %a '\(kept)'") == "old\n640\n")
      #expect(try site.shell("su -s /bin/sh nobody -c \"cat '\(kept)'\" 2>&1 || true") != "old\n")

      // Its run is done, and could still be rolled back.
      let tidied = try await site.reprise("gc", "--older-than", "1")
      #expect(tidied.status == 0, "\(tidied.text) \(tidied.errorText)")
      #expect(FileManager.default.fileExists(atPath: String(kept)), "\(tidied.text)")
      try site.shell("touch -d '-3 days' \"$(dirname \"$(dirname '\(kept)')\")\"")
      let removed = try await site.reprise("gc", "--older-than", "2")
      #expect(removed.text.contains("removed \(kept)"), "\(removed.text) \(removed.errorText)")
      #expect(!FileManager.default.fileExists(atPath: String(kept)))
      // Nobody may say that it was put back.
      let undone = try await site.reprise("rollback", "work")
      #expect(undone.status == 75, "\(undone.text) \(undone.errorText)")
      #expect(undone.text.contains("removed for good"), "\(undone.text)")
      #expect(site.mark("conf.d/app") == "new\n")
    }
  }

  @Test(
    .timeLimit(.minutes(2)),
    arguments: [
      #"stash "$marks/theirs/d/x*""#, #"write "$marks/theirs/d/new" { content "new" }"#,
    ])
  func whatWasRefusedKeepsNothingElseFromBeingUndone(_ refused: String) async throws {
    try await run { site in
      try site.write("marks/theirs/d/x1", "theirs\n")
      try site.shell("cd marks/theirs; chown nobody .; mv d real; ln -s real d")
      try site.writeRunbook(
        "work",
        """
          on failure rollback
          step first on all { write "$marks/first" { content "new" } }
          step refused on all { \(refused) }
        """)
      let ran = try await site.reprise("run", "work")
      #expect(
        ran.status == 1 && ran.text.contains("is rolled back"), "\(ran.text) \(ran.errorText)")
      #expect(try site.shell("cat marks/theirs/d/*; ls marks") == "theirs\ntheirs\n")
    }
  }

  /// While the new content is being written, the other user reads whatever lies there.
  @Test(.timeLimit(.minutes(1)))
  func aFileIsClosedBeforeItHasItsContent() async throws {
    try await run { site in
      try site.write("marks/conf", "old\n")
      try site.writeRunbook(
        "work",
        """
          step secret on all {
            write "$marks/conf" {
              content ```
                echo "the secret"
                su -s /bin/sh nobody -c "cd / && find '$marks' -type f -exec cat {} +" > "$marks/../seen" 2>&1 || true
              ```
              mode "0600"
            }
          }
        """)
      let done = try await site.reprise("run", "work")
      #expect(done.status == 0, "\(done.text) \(done.errorText)")
      #expect(site.mark("conf") == "the secret\n")
      let seen = try site.shell("cat seen")
      #expect(seen.contains("old") && !seen.contains("the secret"), "\(seen)")
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func anUploadIsNeverMoreReadableThanItsSource() async throws {
    try await run { site in
      try site.write("runbooks/key", "a key\n")
      chmod("\(site.directory)/runbooks/key", 0o600)
      for name in ["there", "same"] { try site.write("marks/" + name, name + "\n") }
      try site.write("marks/same", "a key\n")
      try site.writeRunbook(
        "work",
        """
          step fresh on all { upload "key" to "$marks/fresh" }
          step there on all { upload "key" to "$marks/there" }
          step same on all { upload "key" to "$marks/same" { mode "0640" owner "nobody:nogroup" } }
        """)
      let done = try await site.reprise("run", "work")
      #expect(done.status == 0, "\(done.text) \(done.errorText)")
      let modes = try site.shell("stat -c '%n %a %U:%G' marks/*")
      #expect(
        modes == """
          marks/fresh 600 root:root
          marks/same 640 nobody:nogroup
          marks/there 600 root:root

          """)
      #expect(try await site.reprise("rollback", "work").status == 0)
      #expect(
        try site.shell("stat -c '%n %a %U' marks/*")
          == "marks/same 644 root\nmarks/there 644 root\n")
    }
  }

  /// Where nobody says otherwise a file is no more readable than the secret in it.
  @Test(.timeLimit(.minutes(1)))
  func aFileWithASecretIsClosed() async throws {
    try await run { site in
      try site.write("secret", "the-pass-17")
      for (name, mode) in [("open", 0o644), ("shared", 0o640), ("same", 0o644)]
        as [(String, mode_t)]
      {
        try site.write("marks/" + name, "the-pass-17\n")
        chmod("\(site.directory)/marks/\(name)", mode)
      }
      try site.writeRunbook(
        "work",
        """
          secret pass from file "\(site.directory)/secret"
          shell `secretly() { echo "$pass"; }`
          step fresh on all { write "$marks/fresh" { content `secretly` } }
          step open on all { write "$marks/open" { content `echo "now $pass"` } }
          step same on all { write "$marks/same" { content `echo "$pass"` } }
          step shared on all { write "$marks/shared" { content `echo "now $pass"` } }
          step told on all { write "$marks/told" { content `echo "$pass"` mode "0644" } }
          step plain on all { write "$marks/plain" { content `echo "no secret"` } }
        """)
      let done = try await site.reprise("run", "work")
      #expect(done.status == 0, "\(done.text) \(done.errorText)")
      #expect(done.text.contains("`mode` overrides this"), "\(done.text)")
      let modes = try site.shell("cd marks && stat -c '%n %a' *")
      #expect(
        modes == "fresh 600\nopen 640\nplain 644\nsame 640\nshared 640\ntold 644\n")
    }
  }

  /// Root works in directories of others, but follows no link there.
  @Test(
    .timeLimit(.minutes(1)),
    arguments: [
      (#"write "$marks/app/etc/conf" { content "new" }"#, false),
      (#"write "$marks/app/link" { content "new" }"#, false),
      (#"stash "$marks/app/etc/*""#, false),
      (#"stash "$marks/root/*" to "$marks/app/aside""#, false),
      (#"upload "servers.tsv" to "$marks/app/etc/conf""#, false),
      (#"write "$marks/app/real/conf" { content "new" }"#, true),
      (#"stash "$marks/app/real/*""#, true),
      (#"upload "servers.tsv" to "$marks/app/real/conf""#, true),
      (#"write "$marks/app/conf" { content "new" }"#, true), (#"stash "$marks/app/c*""#, true),
      (#"stash "$marks/app/c*" to "/dev/shm/reprise-test-$reprise_run""#, true),
    ])
  func rootGoesNowhereWhereAnotherUserCanPutSomethingElse(
    _ action: String, isDone: Bool
  ) async throws {
    try await run { site in
      defer { _ = try? site.shell("rm -rf /dev/shm/reprise-test-*") }
      for path in ["app/real", "app", "root"] { try site.write("marks/\(path)/conf", "old") }
      try site.shell("chown -R nobody marks/app; ln -s ../root/conf marks/app/link")
      try site.shell("mkdir other; cd marks/app; ln -s ../root etc; ln -s ../../other aside")
      let before = site.tree
      try site.writeRunbook("work", "step one on all { \(action) }")
      let result = try await site.reprise("run", "work")
      #expect(result.status == (isDone ? 0 : 1), "\(result.text) \(result.errorText)")
      #expect((site.tree == before) == !isDone, "\(result.text)")
      #expect(result.text.contains(#"as "nobody""#) == !isDone, "\(result.text)")
      guard isDone else { return }
      let undone = try await site.reprise("rollback", "work")
      #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
      #expect(site.tree == before, "\(undone.text)")
      #expect(try site.shell("stat -c %U marks/app/conf") == "nobody\n")
    }
  }

  /// In a directory of everybody's the first to come owns a file, and could change a script that root
  /// writes there and runs.
  @Test(
    .timeLimit(.minutes(1)),
    arguments: [
      #"write "$marks/all/x" { content "new" "#, #"upload "payload" to "$marks/all/x" { "#,
    ])
  func rootWritesNoFileThatSomebodyElseHasPutThere(_ action: String) async throws {
    try await run { site in
      try site.write("runbooks/payload", "new")
      try site.write("marks/all/x", "theirs")
      try site.shell("chmod 1777 marks/all; chown nobody marks/all/x; chmod 777 marks/all/x")
      try site.writeRunbook("work", "step one on all { \(action) mode \"0755\" } }")
      let refused = try await site.reprise("run", "work")
      #expect(refused.status == 1, "\(refused.text) \(refused.errorText)")
      #expect(refused.text.contains("belongs to nobody"), "\(refused.text)")
      #expect(site.mark("all/x") == "theirs")
      try site.writeRunbook("owned", "step one on all { \(action) owner \"root\" } }")
      #expect(try await site.reprise("run", "owned").status == 0)
      #expect(try site.shell("stat -c %U marks/all/x; cat marks/all/x") == "root\nnew")
    }
  }

  /// The owner of a directory can rename what root keeps in it, and root must not take that for its own
  /// leftovers.
  @Test(.timeLimit(.minutes(1)), arguments: [false, true])
  func rootRemovesOnlyItsOwnLeftovers(_ isOwn: Bool) async throws {
    try await run { site in
      try site.write("marks/app/conf", "old")
      try site.write("marks/app/.reprise-gone/backup", "precious")
      if isOwn { try site.write("marks/app/.reprise-gone/.reprise-closed", "") }
      try site.shell("chmod 700 marks/app/.reprise-gone; chown nobody marks/app")
      try site.writeRunbook("work", #"step one on all { stash "$marks/app/c*" }"#)
      let result = try await site.reprise("run", "work")
      #expect(result.status == (isOwn ? 0 : 1), "\(result.text) \(result.errorText)")
      #expect(site.mark("app/.reprise-gone/backup") == (isOwn ? nil : "precious"))
      #expect(result.text.contains("is in the way") == !isOwn, "\(result.text)")
    }
  }

  /// Names of the runbook's own are those that its code reads, whatever the engine's script calls its.
  @Test(.timeLimit(.minutes(1)))
  func contentReadsTheNamesOfTheRunbook() async throws {
    let place = try Workplace()
    let names = ["name", "path", "directory", "owner", "mode", "kept", "real", "store", "key"]
    try place.writeRunbook(
      "work",
      names.map { "  input \($0) = \"my \($0)\"\n" }.joined()
        + "  step conf { write \"\(place.directory)/conf\" { content `echo "
        + names.map { "\"$\($0)\"" }.joined(separator: " ") + "` } }")
    let done = try await place.reprise("run", "work")
    #expect(done.status == 0, "\(done.text) \(done.errorText)")
    let text = try String(contentsOfFile: place.directory + "/conf", encoding: .utf8)
    #expect(text == names.map { "my \($0)" }.joined(separator: " ") + "\n")
  }

  /// Whatever stands in the place of a lock is refused at once, told with its owner, and left alone.
  @Test(
    .timeLimit(.minutes(1)),
    arguments: [
      "mkfifo LOCK", "ln -s VICTIM LOCK", "ln -s /dev/zero LOCK", "echo mine > LOCK", "mkdir LOCK",
    ])
  func whatStandsInThePlaceOfALockIsToldWithItsOwner(_ make: String) async throws {
    try await run { site in
      let name = "a lock of \(site.directory)"
      let lock = try site.shell(
        "printf /var/tmp/reprise-lock-; printf %s '\(name)' | cksum | tr -d '\\n' | tr ' ' -")
      try site.write("victim", "victim\n")
      try site.shell(
        make.replacing("LOCK", with: lock).replacing("VICTIM", with: site.directory + "/victim")
          + "; chown -h nobody \(lock)")
      defer { _ = try? site.shell("rm -rf \(lock)") }
      let before = try site.shell("stat -c '%F %a %U' \(lock) victim; cat victim")
      try site.writeRunbook(
        "work", "  lock \"\(name)\" on all\n  step one on all { check `test -d \"$marks\"` }")
      let start = ContinuousClock.now
      let refused = try await site.reprise("run", "work")
      #expect(refused.status == 76, "\(refused.text) \(refused.errorText)")
      #expect(refused.text.contains("owned by nobody"), "\(refused.text)")
      let remove = make.hasPrefix("mkdir") ? "rm -r" : "rm"
      #expect(refused.text.contains("remove it: \(remove) \(lock)"), "\(refused.text)")
      #expect(ContinuousClock.now - start < .seconds(50), "it was waited for")
      #expect(try site.shell("stat -c '%F %a %U' \(lock) victim; cat victim") == before)
    }
  }

  /// Operators who log in as different users, and engines of earlier versions, exclude each other.
  @Test(.timeLimit(.minutes(1)))
  func locksHoldBetweenUsersAndVersions() async throws {
    let place = try Workplace()
    let actions = Repository.root + "/Sources/Resources/Actions"
    let result = try await place.shell(
      """
      set -eu
      export reprise_locks="of $PWD" reprise_who=somebody
      cat \(actions)/files.sh \(actions)/lock.sh > lock.sh; chmod 755 . lock.sh
      key=$(printf %s "$reprise_locks" | cksum | tr ' ' -)
      trap 'rm -f /var/tmp/reprise-lock-$key' EXIT
      try() { sh -euc ". ./lock.sh; reprise_$2" > said 2>&1 && echo "$1 $2" || echo "$1 no $2"; }
      other() { su -s /bin/sh nobody -c "reprise_holder=other sh -euc '. ./lock.sh; reprise_$1'" \\
        > said 2>&1 && echo "other $1" || echo "other no $1"; }
      export reprise_holder=mine
      try mine lock; try mine lock; other lock; grep -c 'of root' said; other unlock; try mine unlock
      other lock; try mine lock; grep -c 'of nobody' said; other unlock
      ls /var/tmp/reprise-lock-$key 2> /dev/null || echo none
      """)
    #expect(
      result.text == """
        mine lock
        mine lock
        other no lock
        1
        other unlock
        mine unlock
        other lock
        mine no lock
        1
        other unlock
        none

        """)
  }
}
