import RunbookCore
import RunbookReport
import Testing

@testable import Harness

@Suite struct SuggestedCommandTests {
  @Test(arguments: ["s@db(old)", "s@a$(id)", "s@it's", "s@*", "s@a;b", "=ls"], ["dash", "zsh -f"])
  func aPastedCommandKeepsItsWords(_ task: String, _ shell: String) async throws {
    let place = try Workplace()
    let command = Commands(stateFlags: ["--state", "my runs"]).logs("7c0d", task)
    try place.write("pasted", "reprise() { printf '%s|' \"$@\"; }\n\(command)\n")
    #expect(try await place.shell("\(shell) pasted").text == "logs|7c0d|\(task)|--state|my runs|")
  }
}
