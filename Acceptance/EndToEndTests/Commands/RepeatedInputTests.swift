import Foundation
import Testing

@testable import Harness

@Suite struct RepeatedInputTests {
  @Test(arguments: ["'\u{301}; touch pasted; '\u{301}", "\u{301}a\tb\r\n  é!\n"])
  func startingAgainRepeatsTheInput(note: String) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "r",
      "input note: string step s { run `printf '%s|' \"$note\" >> '\(place.directory)/out'` rollback `true` }"
    )
    try await place.reprise("run", "r", "--input", "note=" + note)
    let text = try await place.reprise("rollback", "r", "--yes").text
    let command = try #require(text.firstMatch(of: /(?:nl=.*)?reprise run .*/)).0
    #expect(try await place.shell(#"reprise() { "$reprise" "$@"; }; "# + command).status == 0)
    #expect(
      try Data(contentsOf: URL(filePath: place.directory + "/out"))
        == Data((note + "|" + note + "|").utf8))
    #expect(try await place.shell("test -e pasted").status == 1)
  }
}
