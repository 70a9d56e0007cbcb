import Foundation
import Glibc
import Testing

@testable import Harness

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
        #expect(told.wholeMatch(of: /As of \d\d:\d\d:\d\d \S+, reconnecting …/) != nil, "\(told)")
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

  @Test(.timeLimit(.minutes(2)), .inBrowser)
  func theGraphAndTheLogFollowARun() async throws {
    let place = try Workplace()
    let go = place.directory + "/go"
    try place.writeRunbook(
      "talk",
      """
        step talk {
          run ```
            printf 'one\\ntw'
            while test -d "\(place.directory)" && ! test -e "\(go)"; do sleep 0.1; done
            echo 'o <b>'
          ```
          no rollback "a test"
        }
      """)
    let run = try place.start(["run", "talk"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    _ = try await page.text("/run/talk/log", of: ada, until: "data-unfinished")
    let graph = try await page.browse("/run/talk/graph", of: ada)
    let log = try await page.browse("/run/talk/log", of: ada)
    try await graph.click(".node summary")
    try await graph.see("talk", in: ".node.running")
    try await graph.see("one", in: ".printed")
    #expect(FileManager.default.createFile(atPath: go, contents: nil))
    #expect(try await run.wait().status == 0)
    try await graph.see("two <b>", in: ".node.done[open] .printed")
    try await log.see("done", in: "#task")
    #expect(try await log.texts("#output pre") == ["one", "two <b>"])
    for browser in [graph, log] {
      let complaints = try await browser.complaints()
      #expect(complaints == [])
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
}
