import Foundation
import Testing

@testable import Harness

@Suite("What a timed-out action has started", .serialized)
struct TimedOutDescendantTests {
  /// Notes each earlier copy of itself that is still running, and then sleeps.
  private static let copy = """
    cd "${0%/*}"
    for pid in $(cat pids); do [ ! -e /proc/$pid/exe ] || echo $pid >>overlap; done
    echo $$ >>pids
    exec sleep 60
    """

  @Test func aRetryDoesNotStartBesideACommandUnderTimeout() async throws {
    try await Site.run(hosts: 1) { site in
      try await expectNothingLeft(site, in: site.directory + "/marks", under: "timeout 100")
    }
  }

  @Test(
    .enabled(if: Site.canIsolateSudo),
    arguments: [
      ("sudo", ""), ("sudo setsid -w", ""), ("timeout 100", "as \"root\""),
      ("su ada -c 'sh \"$1\"' --", "as \"root\""),
    ])
  func norBesideOneOfAnotherUser(_ command: String, clause: String) async throws {
    let setUp = "printf '%s required pam_permit.so\\n' auth account session >pam.d/su"
    try await Site.withSudo("ada ALL=(ALL) NOPASSWD: ALL", setUp: setUp) { site, host in
      try await expectNothingLeft(site, in: host + "/work", under: command, clause: clause)
    }
  }

  @Test(.enabled(if: Site.canIsolateSudo))
  func aResumeIsRefusedWhileASurvivorLives() async throws {
    // With these settings sudo becomes the command, and so can't relay a signal to it.
    let sudoers = "Defaults !use_pty,!pam_session,!pam_setcred\nada ALL=NOPASSWD: /bin/sh /*/copy"
    try await Site.withSudo(sudoers) { site, host in
      let work = host + "/work"
      defer { for pid in Self.living(in: work) { kill(pid, SIGKILL) } }
      try writeWork(site, in: work, under: "sudo", clause: "")
      #expect(try await site.reprise("run", "work").status == 1)
      let resumed = try await site.reprise("resume", "work")
      #expect(resumed.status != 0)
      #expect(resumed.bothStreams.contains("is still running"), "\(resumed.bothStreams)")
      #expect(Self.pids(in: work).count == 1)
    }
  }

  private func expectNothingLeft(
    _ site: Site, in work: String, under command: String, clause: String = ""
  ) async throws {
    defer { for pid in Self.living(in: work) { kill(pid, SIGKILL) } }
    try writeWork(site, in: work, under: command, clause: clause + "\nretry 2")
    let result = try await site.reprise("run", "work")
    #expect(result.text.contains("the action timed out"), "\(result.bothStreams)")
    #expect(Self.pids(in: work).count == 2, "\(result.bothStreams)")
    #expect(Self.living(in: work) == [])
    #expect(!FileManager.default.fileExists(atPath: work + "/overlap"))
  }

  private func writeWork(_ site: Site, in work: String, under command: String, clause: String)
    throws
  {
    try Self.copy.write(toFile: work + "/copy", atomically: true, encoding: .utf8)
    try site.writeWork(
      """
      step work on all {
        run `\(command) /bin/sh \(work)/copy; echo finished`
        timeout 2s
        \(clause)
        no rollback "a test"
      }
      """)
  }

  private static func pids(in work: String) -> [pid_t] {
    let text = (try? String(contentsOfFile: work + "/pids", encoding: .utf8)) ?? ""
    return text.split(separator: "\n").compactMap { pid_t($0) }
  }

  private static func living(in work: String) -> [pid_t] {
    pids(in: work).filter { access("/proc/\($0)/exe", F_OK) == 0 }
  }
}
