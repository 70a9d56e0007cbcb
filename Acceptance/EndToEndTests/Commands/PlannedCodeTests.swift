import Foundation
import Testing

@testable import Harness

@Suite("The code that a preview shows")
struct PlannedCodeTests {
  private let changing: [String] = [
    "content", "validate", "apply", "run", "second-line", "rollback", "cleanup",
  ]
  private let others: [String] = [
    "require", "unless", "check", "output", "rollback-check", "script", "function", "secret",
  ]

  private func plan(_ flags: String = "") async throws -> String {
    let place: Workplace = try Workplace()
    try place.write("runbooks/a.sh", "echo the-script\n")
    try place.writeRunbook(
      "work",
      """
      secret word from command `echo value # the-secret`
      shell `helper() { echo the-function "$word"; }`
      step conf {
        require `true the-require`
        unless `false the-unless`
        write "\(place.directory)/a" { content `true the-content` validate `true the-validate "$1"` }
        apply `echo the-apply`
        check `true the-check`
        output said from `echo the-output`
      }
      step work {
        run ```
          echo the-run
          echo the-second-line
        ```
        rollback { run `echo the-rollback` check `true the-rollback-check` }
      }
      step script { run file "a.sh" no rollback "a test" }
      step tidy { rollback at end `echo the-cleanup` }
      step never when false { run `echo the-skipped` rollback `echo the-skipped` }
      """)
    let result = try await place.shell(#""$reprise" plan work "# + flags)
    #expect(result.status == 0 && !result.text.contains("the-skipped"), "\(result.text)")
    return result.text
  }

  @Test func allThatChangesSomethingIsShown() async throws {
    let text: String = try await plan()
    #expect((changing + others).filter { text.contains("the-" + $0) } == changing, "\(text)")
  }

  @Test(arguments: ["--full", "--full --json"])
  func theFullPreviewLeavesNothingOut(_ flags: String) async throws {
    let text: String = try await plan(flags)
    #expect((changing + others).filter { !text.contains("the-" + $0) } == [], "\(text)")
  }

  @Test func aLongPreviewKeepsTheApplyOfAPhase() async throws {
    let place: Workplace = try Workplace()
    let steps = (1...11).map {
      #"step s\#($0) { write "\#(place.directory)/f\#($0)" { content "a" } }"#
    }
    try place.writeRunbook(
      "work", "phase conf {\n\(steps.joined(separator: "\n"))\napply `echo the-apply`\n}")
    let result = try await place.reprise("plan", "work")
    #expect(result.status == 0 && result.text.contains("the-apply"), "\(result.text)")
  }

  @Test func jsonNamesTheRoleOfEachPiece() async throws {
    let first: Substring = try await plan("--json").prefix { $0 != "\n" }
    let row = try JSONSerialization.jsonObject(with: Data(first.utf8)) as? [String: Any]
    let code: [[String: String]] = try #require(row?["code"] as? [[String: String]])
    #expect(
      code.map { $0["role"] } == [
        "require", "unless", "content", "validate", "apply", "check", "output",
      ])
    #expect(code.contains(["role": "apply", "text": "echo the-apply"]))
  }
}
