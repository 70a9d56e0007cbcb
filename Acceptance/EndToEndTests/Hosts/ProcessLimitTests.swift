import Foundation
import Testing

@testable import Harness

@Suite("Limits of the engine's process", .serialized)
struct ProcessLimitTests {
  @Test(.timeLimit(.minutes(2)))
  func theEngineDumpsNoCoreAndItsActionsHaveTheLimitsOfTheCaller() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
        step look {
          run ```
            cd "\(place.directory)"
            echo "action: $(ulimit -S -c) $(ulimit -S -n)" > action
            until test -e go || ! test -d "\(place.directory)"; do sleep 0.1; done
          ```
          no rollback "a test"
        }
      """)
    let shown = try await place.shell(
      """
      core=$(ulimit -H -c); ulimit -S -c "$core"; ulimit -S -n 200
      $reprise run work >log 2>&1 & engine=$!
      until test -s action || ! kill -0 $engine; do sleep 0.1; done
      sed -n 's/^Max core file size *\\([^ ]*\\) .*/engine: \\1/p' /proc/$engine/limits
      test "$(ulimit -H -n)" = "$(sed -n 's/^Max open files *\\([^ ]*\\) .*/\\1/p' /proc/$engine/limits)" && echo all files
      touch go; wait $engine || cat log
      sed "s/ $core / as before /" action
      """)
    #expect(shown.text == "engine: 0\nall files\naction: as before 200\n")
  }

  private static func run(_ limits: String, count: Int = 60) async throws -> String {
    var shown = ""
    try await Site.run { site in
      let rows = (0..<count).map { "n\($0)\t127.0.0.1\t\(site.servers[$0 % 3].port)\n" }
      try site.write("runbooks/servers.tsv", "NAME\tADDRESS\tPORT\n" + rows.joined())
      try site.writeRunbook(
        "work", #"step look on all { run `test -d "$marks"` no rollback "a test" }"#)
      shown = try await SpawnedProcess.shell(
        """
        for limit in \(limits); do (
          ulimit $limit
          "\(RepriseProcess.binary)" run work --runbooks runbooks --state "state.$limit" \\
            --identity "\(site.servers[0].identity)" --known-hosts known_hosts >"log.$limit" 2>&1
          echo "status $?, $(grep -c 'open files.*ulimit -n' "log.$limit") words of it"
        ) & done
        wait
        """, "/bin/bash", in: site.directory
      ).text
    }
    return shown
  }

  @Test(.timeLimit(.minutes(3)))
  func tooFewFilesForAllHostsAreSaidAndEndNoEngine() async throws {
    let shown = try await Self.run("-n30 -n31 -n33 -n34")
    let lines = shown.split(separator: "\n")
    #expect(lines.count == 4)
    #expect(
      lines.allSatisfy { $0.hasPrefix("status 69, ") && !$0.hasPrefix("status 69, 0") }, "\(shown)")
  }

  @Test(.timeLimit(.minutes(2)))
  func theLimitIsRaisedAsFarAsTheSystemAllows() async throws {
    let shown = try await Self.run("-Sn34", count: 12)
    #expect(shown.hasPrefix("status 0, "), "\(shown)")
  }
}
