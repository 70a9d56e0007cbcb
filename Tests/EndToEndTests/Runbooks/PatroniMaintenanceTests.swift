import Foundation
import Glibc
import RunbookTestSupport
import Testing

/// The maintenance runbooks of `patroni/`. Their scenarios are in `Fixtures/patroni/procedures`.
@Suite struct PatroniMaintenanceTests {
  private static let root = Repository.root
  private static let fixtures = root + "/Tests/EndToEndTests/Fixtures/patroni"
  private static let lab = root + "/lab/patroni/lab"
  private static let hasLab = system("'\(lab)' check 2>/dev/null") == 0
  private static let hasMicromamba = system("command -v micromamba >/dev/null") == 0

  /// The loss of a replica as the outage begins, and of the primary's power while the replicas are cloned.
  private static let cells = [
    "upgrade:convert/pg-upgrade:replica-lost", "restore:rejoined/clone:reboot",
  ]

  @Test(.enabled(if: hasLab, "needs root, namespaces and cgroup2"))
  func killedRunsAreResumedAndLoseNoWrite() async throws {
    let text = try await run("maintenance.py", Sample.isWhole ? ["test"] : ["test", "switchover"])
    #expect(text.contains("passed: switchover:"), "\(text)")
  }

  @Test(.enabled(if: hasLab, "needs root, namespaces and cgroup2"))
  func aFailingHostLeavesTheClusterServing() async throws {
    let text = try await run("failures.py", Sample.isWhole ? [] : Self.cells)
    #expect(text.contains("passed: restore:rejoined/clone:reboot: serving;"), "\(text)")
  }

  @Test(.enabled(if: hasLab, "needs root, namespaces and cgroup2"))
  func backupsAreVerifiedAndMembersReplaced() async throws {
    let text = try await run("members.py", Sample.isWhole ? [] : ["sample"])
    #expect(text.contains(Sample.isWhole ? "passed: raft" : "passed: sample"), "\(text)")
  }

  @Test(.enabled(if: hasLab, "needs root, namespaces and cgroup2"))
  func pooledClientsDoNotNoticeANewConfiguration() async throws {
    let text = try await run("pooled_configure.py", [])
    #expect(text.contains("passed: configure"), "\(text)")
  }

  @Test(.enabled(if: hasLab && Sample.isWhole, "make soak, with root, namespaces and cgroup2"))
  func pooledClientsDoNotNoticeTwentySwitchovers() async throws {
    let text = try await run("pooled_switchovers.py", ["20"])
    #expect(text.contains("no client error in 20 switchovers"), "\(text)")
  }

  @Test(.enabled(if: hasLab && Sample.isWhole, "make soak, with root, namespaces and cgroup2"))
  func pooledClientsDoNotNoticeAnUpdate() async throws {
    let text = try await run("pooled_update.py", [])
    #expect(text.contains("passed: update"), "\(text)")
  }

  @Test(.enabled(if: hasLab && hasMicromamba, "needs root, namespaces, cgroup2 and micromamba"))
  func theOldestAndTheNewestVersionsWork() async throws {
    let names = Sample.of(["oldest", "newest"], 1, for: "Patroni versions")
    let text = try await run("versions.py", Sample.isWhole ? names : ["--sample"] + names)
    for name in names { #expect(text.contains("passed: \(name):"), "\(text)") }
  }

  @Test(.enabled(if: hasLab && Sample.isWhole, "make soak, with the first site's lab"))
  func eachProcedureIsResumedAtTheFirstSite() async throws {
    let text = try await run("first_site.py", [])
    #expect(text.contains("passed: update"), "\(text)")
  }

  @Test(.enabled(if: hasLab && Sample.isWhole, "make soak, with the first site's lab"))
  func aBackupIsVerifiedAndAMemberReplacedInDocker() async throws {
    let text = try await run("members_docker.py", [])
    #expect(text.contains("passed: docker"), "\(text)")
  }

  private func run(_ program: String, _ arguments: [String]) async throws -> String {
    let state = NSTemporaryDirectory() + "patroni-" + UUID().uuidString
    let log = state + ".log"
    defer { unlink(log) }
    let hours = Sample.isWhole ? 72 : 2
    let script = """
      export PATRONI_LAB='\(state)'
      trap '"$0" down' EXIT
      timeout \(hours)h /usr/bin/python3 -B '\(Self.fixtures)/\(program)' "$@"
      """
    let process = try SpawnedProcess(
      "/bin/bash", ["-c", script, Self.lab, RepriseProcess.binary] + arguments, log: log)
    defer { process.end(SIGTERM) }
    await waitUntil(.seconds(hours * 3600 + 300)) { !process.isRunning }
    let text = try String(contentsOfFile: log, encoding: .utf8)
    #expect(process.exitStatus == 0, "\(text)")
    return text
  }
}
