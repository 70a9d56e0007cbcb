import Foundation
import Testing

@testable import Harness

@Suite("Asking a person for a value", .serialized, .timeLimit(.minutes(3)))
struct AskTests {
  private func workplace() throws -> Workplace {
    let place = try Workplace()
    try place.writeRunbook(
      "scale",
      """
        step size { ask count: int "How many workers?" }
        step work when count > 2 { run `echo "$count workers"` output result no rollback "a test" }
      """)
    return place
  }

  @Test func byFlag() async throws {
    let place = try workplace()
    #expect(try await place.reprise("plan", "scale").text.contains("would ask: How many"))
    let paused = try await place.reprise("run", "scale", "--yes")
    #expect(paused.status == 75 && paused.text.contains("--answer count=INT"), "\(paused.text)")
    for wrong in [
      "resume scale --answer count=many", "resume scale --answer other=3",
      "resume scale --approve size", "approve scale size", "approve scale size --value ''",
    ] {
      #expect(try await place.shell("$reprise " + wrong).status == 64, "\(wrong)")
    }
    let done = try await place.reprise("resume", "scale", "--answer", "count=3")
    #expect(done.status == 0 && done.text.contains("3 workers"), "\(done.text)")
    #expect(try await place.reprise("history", "scale").text.contains("count = 3"))
    #expect(try await place.reprise("report", "scale").text.contains("count = 3"))
  }

  @Test(arguments: ["xterm", "dumb"])
  func atTheTerminal(_ kind: String) async throws {
    let place = try workplace()
    let terminal = try TypedTerminal("TERM=\(kind) $reprise run scale", in: place)
    try await terminal.answer("How many workers?", "many\r")
    try await terminal.answer("is not an integer", "4\r")
    #expect(try await terminal.wait().status == 0)
    #expect(try await place.reprise("logs", "scale", "work").text.contains("4 workers"))
  }

  @Test(.inBrowser)
  func onThePage() async throws {
    let place = try workplace()
    let run = try place.start(["run", "scale", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let secret = try await page.invite("ada")
    _ = try await page.text("/run/scale", of: secret, until: "How many workers?")
    let browser = try await page.browse("/run/scale", of: secret)
    try await browser.type("many\(Browser.enter)", into: "[name=value]")
    try await browser.see("not a valid value")
    try await browser.type("5\(Browser.enter)", into: "[name=value]")
    try await browser.see("count = 5")
    #expect(try await run.wait().text.contains("answered by ada: count = 5"))
  }

  @Test func inATest() async throws {
    let place = try workplace()
    _ = try await place.shell("mkdir runbooks/tests")
    try place.write("runbooks/tests/scale.test", "test few { expect done }")
    #expect(try await place.shell("$reprise test scale").status == 0)
    try place.write(
      "runbooks/tests/scale.test",
      "test few { step size { output count = 2 } expect done expect no run work }")
    let tested = try await place.shell("$reprise test scale")
    #expect(tested.status == 0, "\(tested.text)")
  }
}
