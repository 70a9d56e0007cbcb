import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite("A timer that serves several scripts")
struct TimerTests {
  @Test(arguments: Flavour.allCases) func eachGetsItsWholeTime(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await stand.connect()
      #expect(
        try await station.exchange("a", [.ask(.check, "sleep 1", limit: 5000)]).end.verdict
          == .complete)
      let start = ContinuousClock.now
      #expect(try await station.exchange("b", [.run("sleep 100", timeout: 5000)]).end.timedOut)
      #expect(ContinuousClock.now - start >= .seconds(5))
      #expect(stand.text("state/reprise/r/h/b.to") == "")
    }
  }

  @Test(arguments: Flavour.allCases) func anotherLimitIsKept(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await stand.connect()
      _ = try await station.exchange("a", [.ask(.check, ":", limit: 600_000)])
      #expect(try await station.exchange("b", [.run("sleep 100", timeout: 300)]).end.timedOut)
      let unlimited = try await station.exchange(
        "c", [.ask(.require, ":", limit: 3000), .run("sleep 4")])
      #expect(unlimited.end.verdict == .complete && !unlimited.end.timedOut)
    }
  }

  @Test(arguments: Flavour.allCases) func itEndsWithTheLink(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await stand.connect()
      _ = try await station.exchange("a", [.ask(.check, ":", limit: 600_000)])
      await station.link.close()
      let search = "for p in /proc/[0-9]*; do [ ! $p/cwd -ef \(stand.directory()) ] || exit 1; done"
      #expect(
        await waitUntil(.seconds(30)) { (try? SpawnedProcess.shell(search, in: "/"))?.status == 0 })
    }
  }
}
