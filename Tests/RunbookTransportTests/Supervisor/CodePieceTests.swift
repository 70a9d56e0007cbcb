import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookTransport

@Suite("Code that a host already has")
struct CodePieceTests {
  private func text(_ name: Int, lines: Int) -> String {
    (0..<lines).map { "\(name) \($0) é '\\ $x \"`\n\n" }.joined()
  }

  private func storing(_ text: String, as file: String) -> Exchange.Item {
    .run("cat > \(file) << 'END'\n\(text)END\n")
  }

  @Test(arguments: [nil, "postgres"]) func isNotSentAgain(user: String?) throws {
    var encoder = SupervisorEncoder()
    let shared = text(1, lines: 1000)
    let sizes = try ["a", "b"].map { key in
      defer {
        encoder.note(
          .ended(key: key, ExchangeEnd(verdict: .complete), hasOutput: false, hasLog: false))
      }
      let exchange = Exchange(
        key: key, items: [storing(shared, as: key)], environment: [:], user: user)
      return try encoder.encode(.exchange(exchange)).count
    }
    #expect(sizes[0] > shared.utf8.count && sizes[1] < sizes[0] / 8)
  }

  /// Of each pair, one goes to the runner. The large ones make the link use its variables again.
  @Test(
    .enabled(if: EndingTests.hasSudo, "needs root and sudo"), arguments: Flavour.allCases,
    [nil, "root"])
  func arrivesWholeInEveryWrapper(_ flavour: Flavour, user: String?) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await stand.connect(environment: ["LC_ALL": "C.UTF-8"])
      let texts = [50, 900, 6000, 6000, 6000, 9000].enumerated().map { text($0, lines: $1) }
      for (round, pair) in [[0, 1], [1, 0], [2, 3], [4, 5], [1, 0], [0, 1]].enumerated() {
        for index in pair {
          let key = "k\(round)-\(index)"
          station.send(key, [storing(texts[index], as: stand.path(key))], user: user)
        }
        for index in pair {
          #expect(try await station.ended("k\(round)-\(index)").end.status == 0)
          let isWhole = stand.text("k\(round)-\(index)") == texts[index]
          #expect(isWhole, "round \(round)")
        }
      }
    }
  }
}
