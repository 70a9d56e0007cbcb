import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite("Frames that are read in bulk")
struct LongFrameTests {
  private func connect(_ stand: Stand, dd: String) async throws -> Station {
    try stand.write("dd", "#!/bin/sh\n\(dd)\n")
    chmod(stand.path("dd"), 0o700)
    return try await stand.connect(environment: [
      "PATH": stand.home + ":/usr/bin:/bin", "LC_ALL": "C.UTF-8",
    ])
  }

  @Test(
    arguments: Flavour.allCases,
    [#"exec /bin/dd "$@""#, "exit 1", #"x=$(cat); echo "$x" | /bin/dd "$@""#])
  func arriveWholeAndLeaveTheNextOneAlone(_ flavour: Flavour, dd: String) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await connect(stand, dd: dd)
      // The first goes to the runner.
      let values = [600, 1, 9000, 2].map { String(repeating: "é '\\\n$x", count: $0) }
      for (number, value) in values.enumerated() {
        station.send("k\(number)", [.run("printf %s \"$value\" > \(number)")], ["value": value])
      }
      for (number, value) in values.enumerated() {
        #expect(try await station.ended("k\(number)").end.status == 0)
        #expect(stand.text("\(number)") == value)
      }
    }
  }

  /// BusyBox has a `dd` of its own.
  @Test(arguments: [Flavour.dash, .bash]) func oneThatIsCutShortIsNotEvaluated(_ flavour: Flavour)
    async throws
  {
    try await Stand.run(flavour) { stand in
      // Without its last `&&_e`, the frame would still be valid shell.
      let station = try await connect(
        stand, dd: #"n=${1#bs=}; shift; exec /bin/dd bs=$((n > 5 ? n - 5 : n)) "$@""#)
      station.send("k", [.run("echo x > ran")], ["value": String(repeating: "x", count: 40_000)])
      _ = try await station.reports.lost()
      #expect(try await stand.connect(epoch: 2).facts.claims.isEmpty && stand.text("ran") == nil)
    }
  }
}
