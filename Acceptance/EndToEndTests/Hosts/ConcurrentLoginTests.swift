import Foundation
import Glibc
import Testing

@testable import Harness

@Suite("Logging in to many hosts")
struct ConcurrentLoginTests {
  private static let mark =
    #"step mark on all { run `echo x >> "$marks/$host"` no rollback "a test" }"#

  private func list(_ ports: [Int], in site: Site) throws {
    let rows = ports.enumerated().map { "n\($0)\t127.0.0.1\t\($1)\n" }
    try site.write("runbooks/servers.tsv", "NAME\tADDRESS\tPORT\n" + rows.joined())
  }

  @Test(.timeLimit(.minutes(2))) func healthyHostsStartBeforeASilentOneTimesOut() async throws {
    try await Site.run(hosts: 1) { site in
      let silent = try (0..<64).map { _ in try Loopback.listen() }
      defer { for (listener, _) in silent { close(listener) } }
      try list(silent.map(\.1) + Array(repeating: site.servers[0].port, count: 3), in: site)
      try site.writeRunbook("work", "on failure continue\n" + Self.mark)
      try await site.reprise("run", "work", "--reconnect-for", "0s")
      #expect(site.marks == ["n64", "n65", "n66"])
      let events = try await site.events("work").compactMap { $0["event"] as? String }
      #expect(events.prefix { $0 != "hostGivenUp" }.count { $0 == "hostGreeted" } == 3)
    }
  }

  @Test(.timeLimit(.minutes(2))) func oneServerIsNotOverrun() async throws {
    try await Site.run(hosts: 1, configuration: ["MaxStartups 10"]) { site in
      try list(Array(repeating: site.servers[0].port, count: 24), in: site)
      try site.writeRunbook("work", Self.mark)
      let result = try await site.reprise("run", "work", "--reconnect-for", "0s")
      #expect(result.status == 0 && site.marks.count == 24, "\(result.text)")
    }
  }

  @Test(arguments: ["0", "129", "many"]) func aBadLimitIsRefused(_ text: String) async throws {
    let ended = try await Workplace().shell("REPRISE_LOGINS=\(text) \"$reprise\" run hello 2>&1")
    #expect(
      ended.status == 64 && ended.text.contains("REPRISE_LOGINS must be a number from 1 to 128"))
  }
}
