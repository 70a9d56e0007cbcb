import Foundation
import Testing

@testable import Harness

/// `confirm … by`: on a command line the secret of an invitation says who one is.
@Suite("Who may answer", .serialized)
struct AnswerTests {
  private func place(_ by: String) throws -> Workplace {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
        step go { confirm "Go on?" by \(by) }
        step work { run `true` no rollback "a test" }
      """)
    return place
  }

  private func invite(_ name: String, in place: Workplace) async throws -> String {
    try await place.reprise("invite", name).text.trimmingCharacters(in: .whitespacesAndNewlines)
  }

  @Test(.timeLimit(.minutes(1)))
  func onlyThosePersons() async throws {
    let place = try place("\"dba\", \"lead\"")
    // Who may not answer can't say yes to everything either.
    let stopped = try await place.reprise("run", "work", "--yes")
    #expect(stopped.status == 75, "\(stopped.text) \(stopped.errorText)")
    #expect((stopped.text + stopped.errorText).contains("only dba or lead may answer"))
    let (dba, ada) = (try await invite("dba", in: place), try await invite("ada", in: place))
    for line in [
      "$reprise approve work go", "$reprise resume work --approve go",
      "REPRISE_TOKEN=\(ada) $reprise approve work go", "SUDO_USER=dba $reprise approve work go",
      "REPRISE_TOKEN=\(ada) $reprise resume work --yes",
    ] {
      let refused = try await place.shell(line)
      #expect(refused.status == (line.hasSuffix("--yes") ? 75 : 64), "\(line): \(refused.text)")
      #expect(refused.text.contains("only dba or lead may answer"), "\(line): \(refused.text)")
    }
    let resumed = try await place.shell("REPRISE_TOKEN=\(dba) $reprise resume work --approve go")
    #expect(resumed.status == 0, "\(resumed.text)")
    #expect(try await place.reprise("history", "work").text.contains("confirmed, by dba\n"))
  }

  @Test(.timeLimit(.minutes(1)))
  func somebodyElseThanWhoStartedTheRun() async throws {
    let place = try place("another")
    let nobody = try await place.reprise("run", "work")
    #expect(nobody.status == 64 && nobody.errorText.contains("set REPRISE_TOKEN"))
    let (ada, bob) = (try await invite("ada", in: place), try await invite("bob", in: place))
    let begun = try await place.shell("REPRISE_TOKEN=\(ada) $reprise run work --yes")
    #expect(begun.status == 75, "\(begun.text)")
    let own = try await place.shell("REPRISE_TOKEN=\(ada) $reprise approve work go")
    #expect(own.status == 64 && own.text.contains("someone other than ada must"), "\(own.text)")
    let other = try await place.shell("REPRISE_TOKEN=\(bob) $reprise approve work go")
    #expect(other.status == 0, "\(other.text)")
    #expect(try await place.reprise("resume", "work").status == 0)
  }
}
