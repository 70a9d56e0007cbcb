import Foundation
import Glibc
import Testing

@testable import Harness

/// Runs whose state is in PostgreSQL, and machines that go away. A machine is a name and processes of its own.
@Suite(
  "Several machines", .serialized,
  .enabled(if: Machine.isPossible, "needs root, namespaces, nft and PostgreSQL"))
struct StandbyTests {
  private static let isSoak = ProcessInfo.processInfo.environment["REPRISE_SOAK"] != nil

  private static let work = """
      input id = "0"
      \((1...5).map { number in
        """
          step s\(number) on all {
            run ```
              echo x >> "$marks/$id.s\(number).$host"
              for i in 1 2 3; do echo "\(number) $i"; sleep 0.2; done
            ```
            no rollback "a test"
          }
        """
      }.joined(separator: "\n"))
    """

  /// Each run loses its machine at another moment: its power, its cable, or it stands still for longer than
  /// its lease. Another machine goes on; what comes back does nothing more.
  @Test(.timeLimit(.minutes(10)))
  func anotherMachineGoesOnWhereTheFirstWas() async throws {
    try await Site.run(hosts: 3) { site in
      try site.writeRunbook("work", Self.work)
      let state = try PostgresServer.shared.database("lost\(getpid())")
      let standby = try Machine("spare", site, ["standby", "--at-most", "40"], state)
      defer { standby.end() }
      // 15 marks are made by the steps of a run.
      let moments = Self.isSoak ? (0..<30).map { $0 % 15 } : [2, 7, 12]
      var lost: [(machine: Machine, accident: Machine.Accident, at: Date)] = []
      defer { for one in lost { one.machine.end() } }
      for (number, moment) in moments.enumerated() {
        let machine = try Machine(
          "m\(number)", site, ["run", "work", "--input", "id=\(number)", "--override", "overlap"], state)
        lost.append((machine, Machine.Accident.allCases[number % 3], Date()))
        let isThere = await waitUntil(.seconds(60)) {
          site.marks.count { $0.hasPrefix("\(number).") } > moment
        }
        try #require(isThere, "\(machine.output)")
        try machine.suffer(lost[number].accident)
        lost[number].at = Date()
      }
      let runs = try await Self.ends(of: moments.count, state, site)
      #expect(runs.allSatisfy { $0["state"] as? String == "succeeded" }, "\(standby.output)")
      // What came back learns that others have gone on.
      for one in lost where one.accident != .power {
        try one.machine.recover(from: one.accident)
        #expect(await waitUntil(.seconds(90)) { !one.machine.isRunning }, "\(one.machine.output)")
        #expect(one.machine.exitStatus == 76, "\(one.machine.output)")
      }
      for number in moments.indices {
        for step in 1...5 {
          for host in site.hosts { #expect(site.mark("\(number).s\(step).\(host)") == "x\n") }
        }
      }
      for run in runs {
        let id = try #require(run["run"] as? String)
        // By `root@m3`.
        let number = try #require(
          (run["by"] as? String)?.split(separator: "m").last.flatMap { Int($0) })
        let events = try await Self.reprise(["history", id, "--events", "--json"], state, site)
        let taken = events.last { $0["event"] as? String == "ownerTook" }
        let time = try #require(Self.date(taken?["time"] as? String ?? ""))
        // The lease of 15 s and five more; this machine has much to do at once.
        #expect(time.timeIntervalSince(lost[number].at) < (Self.isSoak ? 60 : 30))
        for step in 1...5 {
          for host in site.hosts {
            let said = try await Self.text(["logs", id, "s\(step)@\(host)"], state, site)
            #expect(said == "\(step) 1\n\(step) 2\n\(step) 3\n")
          }
        }
      }
    }
  }

  /// Queued runs are shared out among machines, of which some are killed; each is driven by one at a time.
  @Test(.timeLimit(.minutes(20)))
  func queuedRunsAreSharedOut() async throws {
    let (runs, hosts, machines, killed) = Self.isSoak ? (200, 50, 10, 3) : (8, 3, 3, 1)
    try await Site.run(hosts: hosts) { site in
      try site.writeRunbook(
        "one",
        """
          input id = "0"
          input at = "h1"
          \((1...3).map { number in
            """
              step s\(number) on all where name == at {
                run `echo x >> "$marks/$id.s\(number)"; sleep 0.5`
                no rollback "a test"
              }
            """
          }.joined(separator: "\n"))
        """)
      let state = try PostgresServer.shared.database("queue\(getpid())")
      for number in 0..<runs {
        let words = ["run", "one", "--queue", "--override=overlap", "--input", "id=\(number)", "--input"]
        _ = try await Self.text(
          Machine.reaching(site, words + ["at=h\(number % hosts + 1)"]), state, site)
      }
      let start = ContinuousClock.now
      let standbys = try (0..<machines).map {
        try Machine("m\($0)", site, ["standby", "--at-most", "3"], state)
      }
      defer { for machine in standbys { machine.end() } }
      for number in 0..<killed {
        #expect(await waitUntil(.seconds(120)) { site.marks.count > 3 * runs * (number + 1) / 6 })
        try standbys[number].suffer(.power)
      }
      let ended = try await Self.ends(of: runs, state, site)
      let others = ended.filter { $0["state"] as? String != "succeeded" }
      #expect(others.isEmpty, "\(standbys.map(\.output).joined(separator: "\n"))")
      #expect(site.marks.count == 3 * runs)
      for mark in site.marks { #expect(site.mark(mark) == "x\n", "\(mark)") }
      print(
        "\(runs) runs by \(machines) machines, \(killed) of them killed: \(ContinuousClock.now - start)"
      )
    }
  }

  /// The database is killed while a run commits, and comes back: the run goes on by itself.
  @Test(.timeLimit(.minutes(5)))
  func theDatabaseGoesAwayAndComesBack() async throws {
    let server = try PostgresServer()
    defer { server.end() }
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook("work", Self.work)
      let state = try server.database("state")
      let machine = try Machine("m0", site, ["run", "work"], state)
      defer { machine.end() }
      for moment in [3, 7] {
        #expect(await waitUntil(.seconds(60)) { site.marks.count > moment })
        server.kill()
        try server.startAgain()
      }
      #expect(await waitUntil(.seconds(90)) { !machine.isRunning })
      #expect(machine.exitStatus == 0, "\(machine.output)")
      #expect(site.marks.count == 10)
      for mark in site.marks { #expect(site.mark(mark) == "x\n") }
      // To a place of its own, whole.
      let history = ["history", "--events", "--json"]
      let events = try await Self.text(history, state, site)
      let copied = try await Self.text(["copy", "work", "--to", "copy"], state, site)
      #expect(copied.contains("--state copy"))
      #expect(try await Self.text(history, "copy", site) == events)
      let source = try await Self.text(history, state, site).split(separator: "\n")
      #expect(Array(source.dropLast()) == events.split(separator: "\n"))
      #expect(source.last?.contains(#""event":"runCopied""#) == true)
      #expect(try await Self.text(["runs"], state, site).contains("done, copied to "))
      #expect(try await Self.text(["runs", "--json"], state, site).contains(#""copiedTo":"#))
      #expect(try await Self.text(["show", "work"], state, site).contains("only the copy"))
      #expect(try await Self.text(["doctor"], "copy", site).contains("every chain intact"))
    }
  }

  /// Waits until that many runs have ended. `isResumable` does not tell: it is also false for a queued run
  /// whose lease a dead machine still holds.
  private static func ends(
    of count: Int, _ state: String, _ site: Site
  ) async throws -> [[String: Any]] {
    let end = ContinuousClock.now + .seconds(isSoak ? 300 : 120)
    while true {
      let runs = try await reprise(["runs", "--json"], state, site)
      let isOver =
        runs.count == count
        && runs.allSatisfy {
          !["running", "interrupted", "stopped"].contains($0["state"] as? String)
        }
      if isOver || ContinuousClock.now > end { return runs }
      try await Task.sleep(for: .milliseconds(500))
    }
  }

  private static func text(
    _ arguments: [String], _ state: String, _ site: Site
  ) async throws -> String {
    let done = try await RepriseProcess(arguments + ["--state", state], in: site.directory)
      .wait(.seconds(60))
    guard done.status == 0 else { throw TestFailure("\(arguments): \(done.text)\(done.errorText)") }
    return done.text
  }

  private static func reprise(
    _ arguments: [String], _ state: String, _ site: Site
  ) async throws -> [[String: Any]] {
    try await text(arguments, state, site).split(separator: "\n").compactMap {
      try JSONSerialization.jsonObject(with: Data($0.utf8)) as? [String: Any]
    }
  }

  private static func date(_ text: String) -> Date? {
    let formatter = ISO8601DateFormatter()
    formatter.formatOptions = [.withInternetDateTime, .withFractionalSeconds]
    return formatter.date(from: text) ?? ISO8601DateFormatter().date(from: text)
  }
}

/// A machine with an engine: a host name, processes and a home directory of its own, and a cable that can be
/// pulled, since all that its group sends can be dropped.
final class Machine {
  enum Accident: CaseIterable { case power, cable, standstill }

  private let process: SpawnedProcess
  private let group: Int
  private let log: String
  private static let groups = 70_000

  static var isPossible: Bool {
    getuid() == 0 && PostgresServer.isInstalled
      && (try? SpawnedProcess.shell(
        "unshare --uts --pid --fork --mount-proc true && nft list tables"))?.status == 0
  }

  static func reaching(_ site: Site, _ words: [String]) -> [String] {
    words + [
      "--identity", site.servers[0].identity, "--known-hosts", site.directory + "/known_hosts",
    ]
  }

  init(_ name: String, _ site: Site, _ words: [String], _ state: String) throws {
    group = Self.groups + Int.random(in: 0..<1_000_000)
    log = site.directory + "/\(name).log"
    let line = Self.reaching(site, words + ["--state", state]).map { "'\($0)'" }
    // In this order: a process that changes its group forgets that it is to end with its parent.
    process = try SpawnedProcess(
      "/usr/bin/setpriv",
      [
        "--regid=\(group)", "--keep-groups", "unshare", "--uts", "--pid", "--fork", "--kill-child",
        "--mount-proc", "/bin/sh", "-c",
        "hostname \(name); exec \(RepriseProcess.binary) " + line.joined(separator: " "),
      ], log: log, directory: site.directory,
      environment: ProcessInfo.processInfo.environment.merging([
        "XDG_STATE_HOME": site.directory + "/" + name, "NO_COLOR": "1", "LC_ALL": "C.UTF-8",
      ]) { $1 })
  }

  deinit { end() }

  var isRunning: Bool { process.isRunning }
  var exitStatus: Int? { process.exitStatus }
  var output: String { (try? String(contentsOfFile: log, encoding: .utf8)) ?? "" }

  func suffer(_ accident: Accident) throws {
    switch accident {
    case .power: end()
    case .cable:
      try run(
        "nft 'add table inet reprise\(group); add chain inet reprise\(group) out { type filter hook "
          + "output priority 0; }; add rule inet reprise\(group) out meta skgid \(group) drop'")
    case .standstill: try run("pkill -STOP -P \(process.pid)")
    }
  }

  func recover(from accident: Accident) throws {
    switch accident {
    case .power: break
    case .cable: try run("nft delete table inet reprise\(group)")
    case .standstill: try run("pkill -CONT -P \(process.pid)")
    }
  }

  /// With it the kernel ends all that is in its namespace.
  func end() {
    process.end(SIGKILL)
    _ = try? SpawnedProcess.shell("nft delete table inet reprise\(group) 2>&1")
  }

  private func run(_ line: String) throws {
    let done = try SpawnedProcess.shell(line)
    guard done.status == 0 else { throw TestFailure("\(line): \(done.text)") }
  }
}
