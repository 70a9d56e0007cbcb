import Testing

@testable import Harness

@Suite("Open pages of large runs", .serialized)
struct LargePageTests {
  @Test(.timeLimit(.minutes(1)), .inBrowser)
  func tellOfFiveHundredHostsInAFewWords() async throws {
    let place = try Workplace()
    let state = place.directory + "/state"
    let run = try await WrittenRun(hosts: 501, in: state)
    let page = try await ServedPage(in: place, "--state", state)
    let ada = try await page.invite("ada", "--state", state)
    let browser = try await page.browse("/run/work", of: ada)
    func cells() async throws -> [Substring] {
      try await browser.text(".tasks").matches(of: /db\d+|\d+ hosts?/).map { $0.0 }
    }
    #expect(try await cells() == ["501 hosts"])
    try await run.end(on: 499...500, status: 1)
    try await run.end(on: 1...498)
    try await browser.see("498 hosts")
    #expect(try await cells() == ["db499", "db500", "498 hosts", "1 host"])
    // Each of them is a click away, what failed first.
    try await browser.follow(".task:last-child")
    let rows = try await browser.text("tbody").matches(of: /db\d+/).map { $0.0 }
    #expect(rows == ([499, 500, 501] + Array(1...498)).map { "db\($0)" })
  }

  @Test(.timeLimit(.minutes(3)), .inBrowser, .enabled(if: Sample.isWhole, "make soak"))
  func showTheEndOfTwoHundredMegabytesAndFetchNoMore() async throws {
    let place = try Workplace()
    let (state, printed) = (place.directory + "/state", place.directory + "/printed")
    // Lines of ten bytes.
    #expect(try await place.shell("seq 100000000 119999999 > printed").status == 0)
    let run = try await WrittenRun(hosts: 1, in: state)
    try await run.print(printed, upTo: 100_000_000)
    let page = try await ServedPage(in: place, "--state", state)
    let ada = try await page.invite("ada", "--state", state)
    let browser = try await page.browse("/run/work", of: ada)
    func fetched() async throws -> Int {
      try await browser.run(
        "return performance.getEntries().reduce((sum, one) => sum + (one.transferSize ?? 0), 0)")
        as? Int ?? .max
    }
    try await browser.follow(".task")
    try await browser.see("\n109999999\n")
    #expect(try await fetched() < 200_000)
    let below = try await browser.run(
      "const all = document.getElementById('output'); return all.scrollHeight - all.scrollTop - all.clientHeight"
    )
    #expect(try #require(below as? Int) < 2)
    // It follows however much is printed.
    try await run.print(printed, upTo: 200_000_000)
    try await run.end(on: 1...1)
    try await browser.see("\n119999999\n")
    #expect(try await browser.text("#output").contains("[more output]\n"))
    #expect(try await fetched() < 4_000_000)
    let download = page.curl(
      "/run/work/download?task=work@db1&stream=output", of: ada, "-L --max-time 100")
    let compared = try await place.shell("\(download) | cmp - printed")
    #expect(compared.status == 0, "\(compared.text)")
  }
}
