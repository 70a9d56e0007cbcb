import Foundation
import Glibc
import Testing

@testable import Harness

/// `reprise serve`, as browsers and others speak to it.
@Suite("Runs in a browser", .serialized)
struct PageTests {
  private static let question = """
      step before { run `echo '<script>alert("host")</script>'` no rollback "a test" }
      step go { confirm "Go on & on?" }
      step after { run `for i in 1 2 3; do echo "line $i"; done` no rollback "a test" }
    """

  @Test(.timeLimit(.minutes(1)))
  func aQuestionIsAnsweredUnderTheNameOfWhoWasInvited() async throws {
    let place = try Workplace()
    try place.writeRunbook("ask", Self.question)
    let run = try place.start(["run", "ask", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    let shown = try await page.text("/run/ask", of: ada, until: "Go on &amp; on?")
    let form = try ServedPage.Form(shown)
    #expect(try await page.post(form, answer: "yes", of: ada) == 303)
    #expect(try await run.wait().status == 0)
    let history = try await place.reprise("history", "ask").text
    #expect(history.contains("confirmed, by ada\n"), "\(history)")
    // The same form again answers nothing any more.
    #expect(try await page.post(form, answer: "no", of: ada) == 303)
    // What a host printed is text.
    let printed = try await page.get("\(form.run)/output?task=before", of: ada).text
    #expect(printed.contains("&lt;script&gt;") && !printed.contains("<script>"), "\(printed)")
    let output = try await page.get("\(form.run)/download?task=after&stream=output", of: ada)
    #expect(output.text == "line 1\nline 2\nline 3\n")
    // The next place that has the words, and other words from the beginning.
    func search(_ text: String, at place: String = "") async throws -> String {
      let query = "task=after&stream=output&found=line%203&at=\(place)&find=\(text)"
      return try await page.get("\(form.run)/output?\(query)", of: ada).text
    }
    let found = try ServedPage.Form.value("at", in: try await search("line%203"))
    #expect(try await search("line%203", at: found).contains("no more matches: line 3"))
    #expect(try await search("line%201", at: found).contains("<mark>line 1</mark>"))
  }

  @Test(.timeLimit(.minutes(1)))
  func aRunbooksResultComesBeforeItsStatus() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "look", #"step look { output found from `printf '<b>\nsecond'` result }"#)
    try #require(try await place.reprise("run", "look").status == 0)
    let page = try await ServedPage(in: place)
    let shown = try await page.text("/run/look", of: try await page.invite("ada"), until: "second")
    #expect(
      shown.contains(/<pre>&lt;b&gt;\nsecond\n<\/pre><\/div><\/section><section id="now">/),
      "\(shown)")
  }

  @Test(.timeLimit(.minutes(1)))
  func nobodyElseAnswersOrReads() async throws {
    let place = try Workplace()
    try place.writeRunbook("ask", Self.question)
    let run = try place.start(["run", "ask", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    let form = try ServedPage.Form(try await page.text("/run/ask", of: ada, until: "name=\"task\""))

    let stranger = try await page.get("/run/ask", of: "")
    #expect(stranger.status == 401 && !stranger.text.contains("Resume"))
    // A name that somebody made to lead here, so that their page may read this one.
    #expect(try await page.get("/", of: ada, "-H 'Host: evil.example:1'").status == 403)
    #expect(try await page.post(form, answer: "yes", of: ada, origin: "http://evil.example") == 403)
    let away = try await page.get("/language/en?back=/%09/evil.example/x", of: ada, "-D -").text
    #expect(away.contains("Location: /\r\n"), "\(away)")
    // What a proxy wants to know is no word about who may read.
    let proxied = "-H 'Authorization: Basic YTpi' -H 'Via: 1.1 a' -H 'Via: 1.1 b'"
    #expect(try await page.get("/", of: ada, proxied).status == 200)
    #expect(try await page.get("/", of: "", proxied).status == 401)
    var forged = form
    forged.token = "0"
    #expect(try await page.post(forged, answer: "yes", of: ada) == 403)
    let audit = try await page.invite("audit", "--read-only")
    let read = try await page.text("/run/ask", of: audit, until: "Go on &amp; on?")
    #expect(!read.contains("<button name=\"answer\""))
    #expect(try await page.post(form, answer: "yes", of: audit) == 403)
    try await place.reprise("invite", "ada", "--remove")
    #expect(try await page.get("/", of: ada).status == 401)
    #expect(run.isRunning)
  }

  /// A run that asks about one host, and then about the next.
  private func rolling() throws -> (place: Workplace, run: RepriseProcess) {
    let place = try Workplace()
    try place.write("runbooks/servers.tsv", "name\taddress\na\t127.0.0.1\nb\t127.0.0.1\n")
    try place.writeRunbook(
      "roll",
      """
        inventory "servers.tsv"
        hosts web where name != ""
        rolling web by 1 { step ask { confirm "Restart $web?" } }
      """)
    return (place, try place.start(["run", "roll", "--wait-for-answers"]))
  }

  @Test(.timeLimit(.minutes(1)))
  func twoClicksAreOneAnswer() async throws {
    let (place, run) = try rolling()
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    let form = try ServedPage.Form(try await page.text("/run/roll", of: ada, until: "Restart a?"))
    let click = page.curl(
      form.run + "/answer", of: ada,
      "-H 'Origin: \(page.address)' -d 'token=\(form.token)&seen=\(form.seen)&task=\(form.task)&answer=yes'")
    _ = try await place.shell("\(click) & \(click) & wait")
    _ = try await page.text("/run/roll", of: ada, until: "Restart b?")
    let history = try await place.reprise("history", "roll").text
    #expect(history.split(separator: "confirmed").count == 2, "\(history)")
    #expect(run.isRunning)
  }

  @Test(.timeLimit(.minutes(2)), .inBrowser)
  func whatWasTypedStaysWithItsQuestion() async throws {
    let (place, run) = try rolling()
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    _ = try await page.text("/run/roll", of: ada, until: "Restart a?")
    let browser = try await page.browse("/run/roll", of: ada)
    let comment = "document.querySelector('[name=comment]').value"
    _ = try await browser.run("\(comment) = 'a is drained'")
    try await place.reprise("approve", "roll", "ask")
    try await browser.see("Restart b?")
    #expect(try await browser.run("return " + comment) as? String == "")
    #expect(run.isRunning)
  }

  @Test(.timeLimit(.minutes(1)))
  func whoComesBackGetsOnlyWhatIsNew() async throws {
    let place = try Workplace()
    try place.writeRunbook("ask", Self.question)
    let run = try place.start(["run", "ask", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    let form = try ServedPage.Form(try await page.text("/run/ask", of: ada, until: "name=\"task\""))
    let first = try await page.messages(form.run, of: ada, after: 0)
    #expect(first.first?.parts.keys.contains("steps") ?? false)
    let last = try #require(first.last?.event)
    // Nothing has happened: what stands on the page is not sent again.
    #expect(try await page.messages(form.run, of: ada, after: last).allSatisfy { $0.parts.isEmpty })
    #expect(try await page.post(form, answer: "yes", of: ada) == 303)
    _ = try await run.wait()
    // The server refreshes its shared view at intervals.
    _ = try await page.text(form.run, of: ada, until: "data-title=\"✓ done\"")
    let next = try await page.messages(form.run, of: ada, after: last)
    #expect(next.first?.parts["now"]?.contains("done") ?? false, "\(next)")
    #expect(next.allSatisfy { $0.event > last })
  }

  @Test(.timeLimit(.minutes(1)))
  func aRunBeginsInTheBrowserAfterItsPlan() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "greet",
      """
        input whom = "world"
        step greet { run `echo "hello $whom"` no rollback "a test" }
      """)
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    let shown = try await page.get("/start/greet", of: ada)
    #expect(shown.text.contains("name=\"input-whom\" value=\"world\""), "\(shown.text)")
    let token = try ServedPage.Form.value("token", in: shown.text)
    func send(
      _ what: String, _ whom: String = "ada%20%26%20bob"
    ) async throws -> (status: Int, text: String) {
      try await page.get(
        "/start/greet", of: ada,
        "-H 'Origin: \(page.address)' -d 'token=\(token)&once=1&do=\(what)&input-whom=\(whom)'"
      )
    }
    #expect(try await send("plan").text.contains("would run"))
    #expect(try await !place.reprise("runs").text.contains("greet"))
    #expect(try await send("run").status == 303)
    #expect(
      await waitUntil(.seconds(20)) {
        (try? SpawnedProcess.shell("\(RepriseProcess.binary) logs greet", in: place.directory))?
          .text
          .contains("hello ada & bob") ?? false
      })
    // As a second click sends it.
    #expect(try await send("run").status == 303)
    let runs = try await place.reprise("runs").text
    #expect(runs.contains("ada@") && runs.split(separator: "greet").count == 2, "\(runs)")
    // The browser's way back, and another word: another run.
    #expect(try await send("run", "eve").status == 303)
    let all = try await place.reprise("runs").text
    #expect(all.split(separator: "greet").count == 3, "\(all)")
  }

  @Test(.timeLimit(.minutes(1)))
  func anAnswerComesWithItsCommentFromThoseWhoMayGiveIt() async throws {
    let place = try Workplace()
    try place.writeRunbook("ask", "  step go { confirm \"Go on?\" by \"dba\" }")
    let run = try place.start(["run", "ask", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let (ada, dba) = (try await page.invite("ada"), try await page.invite("dba"))
    let shown = try await page.text("/run/ask", of: ada, until: "only dba may answer")
    #expect(!shown.contains("name=\"answer\""))
    let own = try ServedPage.Form(try await page.text("/run/ask", of: dba, until: "Go on?"))
    var (form, said) = (own, "It%20is%20%3Cb%3Ecalm")
    form.token = try ServedPage.Form.value("token", in: shown)
    #expect(try await page.post(form, answer: "yes", of: ada) == 303)
    #expect(run.isRunning)
    #expect(try await page.post(own, answer: "yes", of: dba, comment: said) == 303)
    #expect(try await run.wait().status == 0)
    let history = try await place.reprise("history", "ask").text
    #expect(history.contains("confirmed, by dba: It is <b>calm\n"), "\(history)")
    #expect(
      try await page.get(form.run, of: ada).text.contains("confirmed go: It is &lt;b&gt;calm"))
    let report = try await place.reprise("report", "ask", "--format", "json").text
    #expect(report.contains(#""by":"dba","comment":"It is <b>calm""#), "\(report)")
  }

  @Test(.timeLimit(.minutes(2)), .enabled(if: PostgresServer.isInstalled, "needs PostgreSQL"))
  func aRunOfSeveralMachinesIsLeftToOneThatStandsBy() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "  step work { run `true` no rollback \"a test\" }")
    let state = try PostgresServer.shared.database("page\(getpid())")
    let page = try await ServedPage(in: place, "--state", state)
    let ada = try await page.invite("ada", "--state", state)
    let form = try await page.get("/start/work", of: ada).text
    let token = try ServedPage.Form.value("token", in: form)
    let begun = try await page.get(
      "/start/work", of: ada, "-H 'Origin: \(page.address)' -d 'token=\(token)&do=run'")
    #expect(begun.status == 303, "\(begun.text)")
    let runs = try await place.reprise("runs", "--state", state).text
    #expect(runs.contains("waits for a standby") && runs.contains("ada@"), "\(runs)")
    let standby = try place.start(["standby", "--state", state])
    defer { standby.kill(SIGTERM) }
    _ = try await page.text("/run/work", of: ada, until: " done</p>")
  }

  @Test(.timeLimit(.minutes(2)), .inBrowser)
  func anOpenPageFollowsARunWhoseEngineIsKilled() async throws {
    let place = try Workplace()
    try place.writeRunbook("ask", Self.question)
    let killed = try place.start(["run", "ask", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    _ = try await page.text("/run/ask", of: ada, until: "name=\"task\"")
    let browser = try await page.browse("/run/ask", of: ada)
    try await browser.see("Waiting for approval")
    killed.kill()
    try await browser.see("no process is running it")
    let resumed = try place.start(["resume", "ask", "--wait-for-answers"])
    try await browser.see("run by")
    try await browser.press(".yes")
    #expect(try await resumed.wait().status == 0)
    try await browser.see("ada confirmed go")
    // The policy lets nothing but the page's own script and style in, and it needs no more.
    let complaints = try await browser.complaints()
    #expect(complaints == [])
  }
}
