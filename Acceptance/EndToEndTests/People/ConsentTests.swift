import Foundation
import Testing

@testable import Harness

@Suite("A yes is deliberate and informed", .serialized, .timeLimit(.minutes(3)))
struct ConsentTests {
  private static let deploy = """
      input target = "staging"
      input force: bool
      input database = "postgres://app:hunter2@db/app"
      secret token from command `echo s3cr3t-value`
      step go { confirm "Deploy?" }
      step work { run `echo "$target $force $database $token"` no rollback "a test" }
    """
  private static let given = ["--input", "force=false", "--input", "target=production"]

  @Test(.inBrowser)
  func thePageShowsInputsAndChoosesNothingForTheUser() async throws {
    let place = try Workplace()
    try place.writeRunbook("deploy", Self.deploy)
    #expect(try await place.start(["run", "deploy"] + Self.given).wait().status == 75)
    let page = try await ServedPage(in: place)
    let browser = try await page.browse("/start/deploy", of: try await page.invite("ada"))
    #expect(try await browser.run("return document.querySelector('select').value") as? String == "")
    #expect(
      try await browser.run("return document.querySelector('select').form.checkValidity()") as? Bool
        == false)

    try await browser.open(page.address + "/run/deploy")
    let question = try await browser.text(".question")
    #expect(question.contains("production") && question.contains("app:***@db"), "\(question)")
    try await browser.type(
      "NO, backup is broken\(Browser.enter)see the log", into: "[name=comment]")
    try await browser.press(".no")
    try await browser.see("NO, backup is broken see the log")
    #expect(try await !place.reprise("history", "deploy").text.contains("confirmed"))
    #expect(try await browser.text("#inputs").contains("production"))
  }

  @Test(arguments: ["xterm", "dumb"])
  func aRepeatedYesAnswersOneQuestion(_ kind: String) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "ask",
      """
        input target = "staging"
        step one { confirm "First?" }
        step two { confirm "Second, on $target?" }
      """)
    let terminal = try TypedTerminal("TERM=\(kind) $reprise run ask", in: place)
    try await terminal.answer("First?", "y\r")
    #expect(terminal.shown.contains("Inputs: target=staging"), "\(terminal.shown)")
    while terminal.isRunning, !terminal.shown.contains(/(?s)Second, on.*Ignored a yes/) {
      try terminal.type("y\r")
      try await Task.sleep(for: .milliseconds(100))
    }
    try #require(terminal.isRunning, "\(terminal.shown)")
    try terminal.type("n\r")
    #expect(try await terminal.wait().status == 75)
    #expect(try await place.reprise("history", "ask").text.ranges(of: "confirmed").count == 1)
  }

  @Test func aQuestionIsPrintedAlsoWithYes() async throws {
    try await Workplace().expect(
      #"step look { output cost from `echo a slot` } step go { confirm "It costs $cost." }"#,
      "ends 0 run work --yes; grep -A 1 '^? go: It costs a slot.$' said | grep 'go: confirmed'")
  }

  @Test func everyViewOfARunHasItsInputs() async throws {
    let place = try Workplace()
    try place.writeRunbook("deploy", Self.deploy)
    let reports = ["markdown", "html", "json"].map { ["report", "deploy", "--format", $0] }
    for command in [["run", "deploy"] + Self.given, ["show", "deploy"]] + reports {
      let text = try await place.start(command).wait().text
      #expect(text.ranges(of: "production").count == 1, "\(command): \(text)")
      #expect(text.contains("app:***@db") && text.contains("token"), "\(command): \(text)")
      #expect(!text.contains("hunter2") && !text.contains("s3cr3t"), "\(command): \(text)")
    }
  }

  @Test func adoptingKeepsGivenInputsAndHidesWebhooks() async throws {
    let place = try Workplace()
    let chat = try MessageReceiver()
    func write(default value: String) throws {
      try place.writeRunbook(
        "deploy",
        """
          input target = "\(value)"
          input other = "\(value)"
          input hook = "http://127.0.0.1:\(chat.port)/KEY-\(value)"
          notify "$hook"
          notify "http://127.0.0.1:\(chat.port)/second/KEY-\(value)"
          step go { confirm "Deploy $target and $other?" }
        """)
    }
    try write(default: "staging")
    #expect(try await place.reprise("run", "deploy", "--input", "target=staging").status == 75)
    for value in ["production", "qa"] {
      try write(default: value)
      let text = try await place.reprise("resume", "deploy", "--adopt", "--yes").text
      #expect(text.contains("Deploy staging and \(value)?"), "\(text)")
      #expect(text.contains("/*** (changed)") && !text.contains("KEY"), "\(text)")
    }
    chat.stop()
  }

  @Test func invitingAgainKeepsAGuestReadOnly() async throws {
    let place = try Workplace()
    try await place.reprise("invite", "audit", "--read-only")
    let again = try await place.reprise("invite", "audit")
    #expect(again.errorText.contains("--read-write"))
    #expect(try await place.reprise("invite").text == "audit  read-only\n")
    #expect(try await place.reprise("invite", "audit", "--read-only", "--read-write").status == 64)
    #expect(try await place.reprise("invite", "audit", "--read-write").status == 0)
    #expect(try await place.reprise("invite").text == "audit\n")
  }
}
