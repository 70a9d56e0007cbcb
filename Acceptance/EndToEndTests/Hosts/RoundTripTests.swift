import Testing

@testable import Harness

@Suite("Round trips of a step")
struct RoundTripTests {
  @Test(.timeLimit(.minutes(2))) func nothingIsFetchedAfterTheEnd() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
        step say on all { run `echo said` check `echo fine` output word from `echo word` no rollback "a test" }
        step keep on all { write "$marks/file" { content "$word" } }
        """)
      let result = try await site.reprise("run", "work", "--verbose")
      #expect(site.mark("file")?.hasPrefix("word") == true, "\(result.errorText)")
      #expect(try await site.reprise("logs", "work", "say@h1").text == "said\n")
      for key in ["1.1", "2.1"] {
        let lines = result.errorText.split(separator: "\n").filter { $0.contains(" \(key)") }
        let afterEnd = lines.drop { !$0.contains("ended:") }
        #expect(!afterEnd.isEmpty && !afterEnd.contains { $0.contains("→ query") }, "\(lines)")
      }
    }
  }
}
