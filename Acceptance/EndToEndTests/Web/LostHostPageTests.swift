import Foundation
import Testing

@testable import Harness

/// Continuing without a host, in a real browser.
@Suite("A lost host on the page", .serialized)
struct LostHostPageTests {
  @Test(.timeLimit(.minutes(5)), .inBrowser, arguments: ["resume", "rollback"])
  func isLeftBehindAfterAConfirmation(decision: String) async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        """
          step stop on all { run `touch "$marks/stop-$host"` rollback `rm "$marks/stop-$host"` }
          step go { confirm "Go?" }
          step start on all { run `touch "$marks/start-$host"` rollback `rm "$marks/start-$host"` }
        """)
      #expect(try await site.reprise("run", "work").status == 75)
      site.servers[1].stop()
      #expect(try await site.reprise("resume", "work", "--yes", "--reconnect-for=1s").status == 69)
      let state = site.directory + "/state"
      let page = try await ServedPage(in: Workplace(), "--state", state)
      let browser = try await page.browse("/run/work", of: page.invite("ada", "--state", state))
      #expect(
        try await browser.texts("#trouble .decide")
          == ["Resume without h2…", "Roll back without h2…"])

      try await browser.press("[data-decision=\(decision)-without] a")
      try await browser.see("Left behind on h2")
      #expect(try await browser.texts(".confirmation dt") == ["Changed", "Not run"])
      #expect(try await browser.texts(".confirmation dd") == ["stop", "start and any later step"])
      if decision == "rollback" {
        #expect(try await browser.text("#kept").contains("stop on h2"))
        #expect(try await !browser.text("#undone").contains("h2"))
      }
      try await browser.press(".confirmation button")

      try await browser.see("h2 was left behind")
      try await browser.see(decision == "resume" ? "done" : "rolled back", in: ".sentence")
      #expect(try await browser.text(".left-behind").contains("Decided by ada"))
      let expected = decision == "resume" ? ["start-h1", "stop-h1", "stop-h2"] : ["stop-h2"]
      #expect(site.marks.sorted() == expected)
      #expect(try await browser.complaints() == [])
    }
  }
}
