import Foundation
import Testing

@testable import Harness

@Suite("A limit that leaves a step without hosts is refused, with commands that work")
struct LimitRefusalTests {
  private func workplace(before: String) throws -> Workplace {
    let place: Workplace = try Workplace()
    try place.write(
      "runbooks/servers.csv",
      "name,role,reprise_connection\nweb1,web,local\nweb2,web,local\nlb1,lb,local\n")
    try place.writeRunbook(
      "restart",
      """
      inventory "servers.csv"
      hosts web where role == "web"
      hosts lb where role == "lb"
      rolling web by 1 {
        step before on lb { \(before.replacing("LOG", with: place.directory + "/log")) }
        step restart on web { run `echo "restart $host" >> \(place.directory)/log` no rollback "a test" }
      }
      """)
    return place
  }

  @Test(
    .timeLimit(.minutes(3)),
    arguments: [
      ("require `echo before >> LOG`", "--override skipped-guard"),
      ("run `echo before >> LOG` rollback at end `true`", "--override skipped-guard"),
      (#"run `echo before >> LOG` no rollback "a test""#, "--skip before"),
    ], ["web2", "!web1,!lb1"])
  func theFirstCommandKeepsTheStepAndTheSecondDoesWithoutIt(
    _ step: (body: String, waiver: String), _ limit: String
  ) async throws {
    let place: Workplace = try workplace(before: step.body)
    let refused = try await place.reprise("run", "restart", "--limit", limit)
    #expect(refused.status == 64, "\(refused.bothStreams)")
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/log"))
    let commands: [String] = refused.errorText.matches(of: /reprise (run .*)/).map { String($0.1) }
    try #require(commands.count == 2 && commands[1].hasSuffix(step.waiver), "\(refused.errorText)")
    for command in commands {
      let words: [String] = command.split(separator: " ").map { $0.filter { $0 != "'" } }
      #expect(try await place.start(words).wait(.seconds(60)).status == 0, "\(command)")
    }
    #expect(try await place.shell("cat log").text == "before\nrestart web2\nrestart web2\n")
  }
}
