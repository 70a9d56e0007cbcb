import Foundation
import Glibc
import RunbookTestSupport
import Testing

/// Pages that stay open while much happens: to the network, in a run, to a server that many look at.
@Suite("Open pages", .serialized)
struct OpenPageTests {
  /// The browser is on another machine, and `ssh -L` leads it to the server. Its connections break, or nothing
  /// comes through them any more.
  @Test(.timeLimit(.minutes(2)), .inBrowser, arguments: [SIGKILL, SIGSTOP])
  func goOnWhereTheNetworkWasCut(_ accident: Int32) async throws {
    let place = try Workplace()
    let go = place.directory + "/go"
    try place.writeRunbook(
      "count",
      """
        step count {
          run ```
            seq 100
            while test -d "\(place.directory)" && ! test -e "\(go)"; do sleep 0.1; done
            seq 101 200
          ```
          no rollback "a test"
        }
      """)
    let run = try place.start(["run", "count"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    _ = try await page.text("/run/count/output?task=count", of: ada, until: "\n100\n")
    try await LoopbackSSHD.run { servers in
      let port = try LoopbackSSHD.freePort()
      var tunnel = try await servers[0].tunnel(from: port, to: page.port)
      defer { tunnel.end() }
      let watched = try await page.browse("/run/count", of: ada, by: port)
      let output = try await page.browse("/run/count/output?task=count", of: ada, by: port)

      kill(tunnel.pid, accident)
      for browser in [watched, output] {
        try await browser.see("reconnecting")
        let told = try await browser.text("#link")
        #expect(told.wholeMatch(of: /As of \d\d:\d\d:\d\d, reconnecting …/) != nil, "\(told)")
      }
      #expect(FileManager.default.createFile(atPath: go, contents: nil))
      #expect(try await run.wait().status == 0)
      #expect(try await !output.text("#output").contains("200"))

      if accident == SIGKILL {
        tunnel.end()
        tunnel = try await servers[0].tunnel(from: port, to: page.port)
      } else {
        kill(tunnel.pid, SIGCONT)
      }
      for browser in [watched, output] {
        try await browser.see("done")
        #expect(try await browser.text("#link") == "")
      }
      let lines = try await output.text("#output").split(separator: "\n")
      #expect(lines == (1...200).map { "\($0)" })
      // It says what a page says that is opened now.
      let text = try await watched.text("main")
      try await watched.open("http://127.0.0.1:\(port)/run/count")
      #expect(try await watched.text("main") == text)
    }
  }

  @Test(.timeLimit(.minutes(5)), .enabled(if: Sample.isWhole, "make soak"))
  func aHundredCostTheServerLittleAndTheEngineNothing() async throws {
    let place = try Workplace()
    func steps(_ name: String) -> String {
      (1...40).map { "  step \(name)\($0) { run `seq 3` no rollback \"a test\" }" }
        .joined(separator: "\n")
    }
    try place.writeRunbook(
      "work",
      """
        step first { confirm "One?" }
      \(steps("a"))
        step second { confirm "Two?" }
      \(steps("b"))
        step third { confirm "Three?" }
      """)
    let run = try place.start(["run", "work", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    _ = try await page.text("/run/work", of: ada, until: "One?")
    /// What the steps between two questions cost the engine.
    func cost(from step: String, to question: String) async throws -> Int {
      let before = ProcessTable.processorTime(of: run.pid)
      #expect(try await place.reprise("approve", "work", step).status == 0)
      _ = try await page.text("/run/work", of: ada, until: question)
      return ProcessTable.processorTime(of: run.pid) - before
    }
    let alone = try await cost(from: "first", to: "Two?")

    let address = try ServedPage.Form(await page.text("/run/work", of: ada, until: "Two?")).run
    let files = (1...100).map { "\(place.directory)/pages/\($0)" }
    let requests = page.curl(
      "\(address)/events?page=[1-100]", of: ada,
      "-NZ --parallel-immediate --parallel-max 100 --max-time 100 --create-dirs -o '\(place.directory)/pages/#1'"
    )
    let pages = try SpawnedProcess("/bin/sh", ["-c", "exec \(requests)"], log: "/dev/null")
    defer { pages.end() }
    let areThere = await waitUntil(.seconds(20)) {
      files.allSatisfy { FileManager.default.contents(atPath: $0)?.isEmpty == false }
    }
    #expect(areThere)
    let watched = try await cost(from: "second", to: "Three?")
    #expect(watched < 2 * alone + 10, "\(alone), then \(watched) hundredths of a second")
    #expect(try await place.reprise("approve", "work", "third").status == 0)
    #expect(try await run.wait().status == 0)

    /// What a page shows after its messages.
    func sum(_ messages: [ServedPage.Message]) -> ServedPage.Message? {
      messages.reduce(nil) { sum, next in
        ServedPage.Message(
          event: next.event, parts: (sum?.parts ?? [:]).merging(next.parts) { $1 })
      }
    }
    let new = try #require(sum(try await page.messages(address, of: ada, after: 0)))
    let haveAll = await waitUntil(.seconds(90)) {
      files.allSatisfy { file in
        let text = (try? String(contentsOfFile: file, encoding: .utf8)) ?? ""
        return (try? ServedPage.messages(text)).flatMap(sum) == new
      }
    }
    #expect(haveAll)
    let memory = ProcessTable.peakKiB(of: page.process.pid)
    #expect((1..<100_000).contains(memory), "\(memory) KiB")
  }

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
