import Foundation
import Testing

@testable import Harness

/// The buttons and the layout of a run's page, in a real browser.
@Suite("Deciding on the page", .serialized)
struct DecisionPageTests {
  @Test(.timeLimit(.minutes(5)), .inBrowser)
  func aRunIsStoppedCancelledAndClosed() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "wait",
      """
        step hold {
          run `touch "\(place.directory)/began"; while test -d "\(place.directory)"; do sleep 0.2; done`
          no rollback "a test"
        }
      """)
    let run = try place.start(["run", "wait"])
    let page = try await ServedPage(in: place)
    let (ada, audit) = (try await page.invite("ada"), try await page.invite("audit", "--read-only"))
    #expect(
      await waitUntil(.seconds(30)) {
        FileManager.default.fileExists(atPath: place.directory + "/began")
      })
    let read = try await page.text("/run/wait", of: audit, until: "run by")
    #expect(read.matches(of: /<button[^>]*>([^<]*)/).map(\.1) == ["Sign out"], "\(read)")
    #expect(!read.contains("class=\"button"), "\(read)")
    #expect(try await page.get("/run/wait/cancel", of: audit, "-L").status == 403)

    let browser = try await page.browse("/run/wait", of: ada)
    #expect(try await browser.texts(".decide") == ["Stop", "Cancel the run…"])
    // A confirmation applies only to the state that it shows.
    try await browser.press("[data-decision=cancel] a")
    try await browser.see("Will be killed\nhold")
    #expect(try await place.reprise("stop", "wait").status == 0)
    #expect(try await run.wait().status == 75)
    try await browser.press(".confirmation button")
    try await browser.see("Your decision was not applied")

    try await browser.press("[data-decision=resume] button")
    try await browser.press("[data-decision=stop] button")
    try await browser.see("stopped the run", in: "#said p")
    try await browser.see("no process is running it")
    try await browser.press("[data-decision=cancel] a")
    try await browser.press(".confirmation button")
    try await browser.see("cancelled the run", in: "#said p")
    try await browser.press("[data-decision=close] a")
    try await browser.press(".confirmation button")
    try await browser.see("closed the run", in: "#said p")
    try await browser.see("closed unfinished", in: ".sentence")
    #expect(try await browser.texts(".decide") == [])
    #expect(
      try await browser.decisions().prefix(4)
        == ["closed", "cancelled", "stopped", "resumed"].map { "ada \($0) the run" }[...])
    #expect(try await browser.complaints() == [])
  }

  @Test(.timeLimit(.minutes(5)), .inBrowser)
  func aCommentSurvivesTheEngineAndAYesResumes() async throws {
    let place = try Workplace()
    try place.writeRunbook("ask", "  step go { confirm \"Continue?\" }")
    let run = try place.start(["run", "ask", "--wait-for-answers"])
    let page = try await ServedPage(in: place)
    let ada = try await page.invite("ada")
    _ = try await page.text("/run/ask", of: ada, until: "Continue?")
    let browser = try await page.browse("/run/ask", of: ada)
    #expect(try await browser.text(".yes") == "Approve")
    try await browser.type("the backup", into: "[name=comment]")
    // Clicks at the moment at which the button's label changes.
    _ = try await browser.run(
      """
      const yes = document.querySelector('.yes');
      new MutationObserver(() => yes.click()).observe(yes, { childList: true });
      """)
    run.kill()
    try await browser.see("Approve and resume")
    try await browser.see("Your click was ignored", in: "#ignored")
    #expect(try await browser.run("return document.activeElement.name") as? String == "comment")
    try await browser.type(" is fresh", into: "[name=comment]")

    _ = try await browser.run("document.querySelector('[name=seen]').value = '0'")
    try await browser.press(".yes")
    try await browser.see("Your decision was not applied")
    try await browser.press(".yes")
    try await browser.see("ada confirmed go: the backup is fresh")
    try await browser.see("1 step done")
    #expect(try await browser.text(".interruptions").contains("its process died · ada"))
  }

  @Test(.timeLimit(.minutes(5)), .inBrowser)
  func aTaskIsRerunAndAStuckRollbackSkipped() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
        step first { run `touch first` rollback `rm first` }
        step second {
          run `test -e tried || { touch tried; kill -KILL "$PPID"; }`
          rollback `echo "it is stuck" >&2; exit 1`
        }
      """)
    #expect(try await place.reprise("run", "work").status == 75)
    let page = try await ServedPage(in: place)
    let browser = try await page.browse("/run/work", of: page.invite("ada"))
    try await browser.press("[data-decision=rerun] a")
    try await browser.see("the process that watched it was killed")
    try await browser.press(".confirmation button")
    try await browser.see("2 steps done")
    try await browser.press("[data-decision=rollback] a")
    try await browser.press(".confirmation button")
    try await browser.see("it is stuck")
    try await browser.press("[data-decision=skip-rollback] a")
    try await browser.see("Will not be undone\nsecond")
    try await browser.press(".confirmation button")
    try await browser.see("rolled back", in: ".sentence")
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/runbooks/first"))
    try await browser.press("header [lang=fr]")
    #expect(
      try await browser.decisions() == [
        "ada a ignoré le retour arrière de second", "ada a demandé le retour arrière",
        "ada a relancé second",
      ])
  }

  @Test(.timeLimit(.minutes(5)), .inBrowser)
  func everyHostKeepsItsColumn() async throws {
    try await Site.run(hosts: 3) { site in
      try site.writeRunbook(
        "grid",
        """
          hosts last where name == "h3"
          step first on all { check `test -d "$marks"` }
          phase outer {
            phase inner { step deep "A step with a title that is longer than its column is wide" on last { check `true` } }
            rolling all by 1 { step each on all { check `test "$host" != h3` } }
          }
        """)
      #expect(try await site.reprise("run", "grid").status == 1)
      let state = site.directory + "/state"
      let page = try await ServedPage(in: Workplace(), "--state", state)
      let browser = try await page.browse("/run/grid", of: page.invite("ada", "--state", state))
      for width in [1400, 360] {
        try await browser.resize(width: width)
        let cells = try await browser.run(
          """
          for (const block of document.querySelectorAll('#steps details')) block.open = true;
          const left = element => Math.round(element.getBoundingClientRect().left);
          const heads = [...document.querySelectorAll('.head .hosts span')];
          return [...document.querySelectorAll('.task')].map(cell =>
            new URL(cell.href).searchParams.get('task') + ' under '
              + heads.find(head => left(head) == left(cell))?.textContent);
          """)
        #expect(
          cells as? [String] == [
            "first@h1 under h1", "first@h2 under h2", "first@h3 under h3",
            "outer/inner/deep@h3 under h3", "outer/each@h1#1 under h1", "outer/each@h2#2 under h2",
            "outer/each@h3#3 under h3",
          ])
        let overflow = try await browser.run(
          "return document.documentElement.scrollWidth - innerWidth")
        #expect(try #require(overflow as? Int) <= 0)
      }
    }
  }
}
