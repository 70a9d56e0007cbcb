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

  @Test(.enabled(if: hasLab, "needs root, namespaces and cgroup2"))
  func killedRunsAreResumedAndLoseNoWrite() async throws {
    let state = NSTemporaryDirectory() + "patroni-" + UUID().uuidString
    let log = state + ".log"
    defer { unlink(log) }
    let script = """
      export PATRONI_LAB='\(state)'
      trap '"$0" down' EXIT
      timeout 2h /usr/bin/python3 -B '\(Self.fixtures)/maintenance.py' "$@"
      """
    let procedures = Sample.isWhole ? ["test"] : ["test", "switchover"]
    let process = try SpawnedProcess(
      "/bin/bash", ["-c", script, Self.lab, RepriseProcess.binary] + procedures, log: log)
    defer { process.end(SIGTERM) }
    await waitUntil(.seconds(7500)) { !process.isRunning }
    let text = try String(contentsOfFile: log, encoding: .utf8)
    #expect(process.exitStatus == 0 && text.contains("passed: switchover:"), "\(text)")
  }
}
