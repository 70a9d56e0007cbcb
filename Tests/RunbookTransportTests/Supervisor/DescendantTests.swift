import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite("A timeout or a cancel ends all descendants, and nothing else")
struct DescendantTests {
  /// One descendant in each place outside the script's process group.
  private static let scattered = """
    timeout 100 sh stay group &
    bash -c 'set -m; sh stay job & wait' &
    (timeout 100 sh stay orphan &)
    setsid sh stay session &
    (setsid env -i sh stay daemon >/dev/null 2>&1 &)
    setsid prlimit --locks=unlimited sh -c '(sh stay untagged &); sleep 60' &
    setsid sh -c 'echo $$ >pid.stopped; kill -STOP $$' &
    wait
    """
  private static let places = [
    "group", "job", "orphan", "session", "daemon", "untagged", "stopped",
  ]

  enum Ending: CaseIterable { case timeout, probeTimeout, cancel, probeCancel }

  @Test(arguments: Flavour.allCases, Ending.allCases)
  func everyDescendantIsGoneWhenTheEndIsReported(_ flavour: Flavour, _ ending: Ending) async throws
  {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      let item: Exchange.Item =
        switch ending {
        case .timeout: .run(Self.scattered, timeout: 3000)
        case .probeTimeout: .ask(.require, Self.scattered, limit: 3000)
        case .cancel: .run(Self.scattered)
        case .probeCancel: .ask(.require, Self.scattered)
        }
      station.send("k", [item])
      _ = try await stand.pids(Self.places)
      if [.cancel, .probeCancel].contains(ending) {
        // Longer than the wait for the end: TERM alone has to do.
        station.link.send(.cancel(key: "k", graceSeconds: 60))
      }
      let end = try await station.ended("k").end
      #expect(stand.living == [])
      #expect(end.survivors == [])
      #expect(end.timedOut == (ending == .timeout))
    }
  }

  @Test(arguments: Flavour.allCases)
  func whatIgnoresTERMAndKeepsForkingIsKilled(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      try stand.write(
        "breed",
        """
        trap '' TERM
        echo $$ >pid.parent
        for n in $(seq 200); do (setsid sh stay $n &); sleep 0.05; done
        """)
      station.send("k", [.run("setsid sh breed >/dev/null 2>&1 & wait")])
      _ = try await stand.pids(["parent", "1"])
      station.link.send(.cancel(key: "k", graceSeconds: 1))
      #expect(try await station.ended("k").end.survivors == [])
      #expect(stand.living == [])
    }
  }

  @Test(arguments: Flavour.allCases)
  func aCancelWorksWithoutTheWrapperAndItsLink(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let old = try await stand.connect()
      old.send("k", [.run("(trap '' TERM; setsid sh stay deaf &)\n" + Self.scattered)])
      _ = try await stand.pids(Self.places + ["deaf"])
      kill(try #require(HostProcess.wrapper(stand, "k")), SIGKILL)
      await old.link.close()
      let new = try await stand.connect(epoch: 2)
      new.link.send(.cancel(key: "k", graceSeconds: 1))
      _ = try await new.look("k") { $0.actionIsAlive == false }
      #expect(stand.living == [])
    }
  }

  @Test(arguments: Flavour.allCases)
  func anActionIsAliveWhileItsSessionIs(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      station.send("k", [.run("timeout 100 sh stay group; :")])
      _ = try await stand.pids(["group"])
      let leader = try #require(HostProcess.action(stand, "k"))
      kill(try #require(HostProcess.wrapper(stand, "k")), SIGKILL)
      kill(leader, SIGKILL)
      #expect(await waitUntil(.seconds(10)) { !HostProcess.isAlive(leader) })
      #expect(try await station.look("k").actionIsAlive == true)
      station.link.send(.cancel(key: "k", graceSeconds: 1))
      _ = try await station.look("k") { $0.actionIsAlive == false }
      #expect(stand.living == [])
    }
  }

  @Test(arguments: Flavour.allCases)
  func daemonsOfOtherScriptsKeepRunning(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      func daemon(_ name: String) -> String { "sh stay \(name) >/dev/null 2>&1 &" }
      _ = try await station.run(daemon("earlier"), key: "j")
      station.send("k", [.ask(.require, daemon("probe")), .run("setsid sh stay own; :")])
      _ = try await stand.pids(["own"])
      _ = try await station.run("setsid " + daemon("later"), key: "l")
      _ = try await stand.pids(["earlier", "probe", "later"])
      station.link.send(.cancel(key: "k", graceSeconds: 5))
      #expect(try await station.ended("k").end.survivors == [])
      #expect(stand.living == ["earlier", "later", "probe"])
    }
  }

  /// The claim names a pid that a stranger has since used for a session, whose leader has exited too.
  @Test(arguments: Flavour.allCases)
  func aReusedSessionNumberIsNotSignalled(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      _ = try await station.run("sh stay stranger >/dev/null 2>&1 &", key: "j")
      let stranger = try await stand.pids(["stranger"])[0]
      let leader = try #require(HostProcess.action(stand, "j"))
      try stand.writeClaim("k", "\(leader) 1 \(station.facts.bootID) - \(leader).1")
      station.link.send(.cancel(key: "k", graceSeconds: 1))
      let report = try await station.look("k") { $0.end != nil || $0.actionIsAlive == false }
      #expect(stand.living == ["stranger"])
      #expect(report.end?.survivors.map { $0.hasPrefix("\(stranger) (") } == [true])
    }
  }

  @Test(arguments: Flavour.allCases)
  func anActionOfTheReleasedSupervisorHasNoTagAndIsEnded(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      try stand.write(
        "old",
        """
        cut -d ' ' -f 1,22 /proc/$$/stat >identity
        (timeout 100 sh stay orphan &)
        setsid sh stay session
        """)
      _ = try await station.run(
        "setsid prlimit --locks=unlimited sh old >/dev/null 2>&1 &", key: "j")
      _ = try await stand.pids(["orphan", "session"])
      let identity = try #require(stand.text("identity")?.dropLast())
      try stand.writeClaim("k", "\(identity) \(station.facts.bootID) - 2.1 s2.1 f2.1.0 2 2")
      station.link.send(.cancel(key: "k", graceSeconds: 5))
      _ = try await station.look("k") { $0.actionIsAlive == false }
      #expect(stand.living == [])
    }
  }
}

extension Stand {
  /// A stand where `sh stay NAME` writes its pid to `pid.NAME` and sleeps. All of these are killed at the end.
  static func withProcesses(_ flavour: Flavour, _ body: (Stand) async throws -> Void) async throws {
    try await run(flavour) { stand in
      try stand.write("stay", "echo $$ >\"${0%stay}pid.$1\"; exec sleep 60\n")
      defer { for pid in stand.living.compactMap(stand.pid) { kill(pid, SIGKILL) } }
      try await body(stand)
    }
  }

  /// Waits until all of these have written their pid.
  func pids(_ names: [String]) async throws -> [pid_t] {
    await waitUntil(.seconds(20)) { names.allSatisfy { pid($0) != nil } }
    return try names.map { try #require(pid($0), "\($0) did not start") }
  }

  /// The names of those that are alive.
  var living: [String] {
    let files = (try? FileManager.default.contentsOfDirectory(atPath: home)) ?? []
    return files.filter { $0.hasPrefix("pid.") }.map { String($0.dropFirst(4)) }
      .filter { pid($0).map(HostProcess.isAlive) ?? false }.sorted()
  }

  private func pid(_ name: String) -> pid_t? {
    text("pid." + name).flatMap { pid_t($0.dropLast()) }
  }

  func writeClaim(_ key: String, _ identity: String) throws {
    try (String(repeating: " ", count: 80) + "\n\(identity) .\n")
      .write(toFile: "\(directory())/\(key).c", atomically: true, encoding: .utf8)
  }
}
