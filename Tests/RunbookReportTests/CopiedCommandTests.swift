import Foundation
import Testing

@testable import Harness
@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

/// Suggested commands, as they are printed, in real shells.
@Suite struct CopiedCommandTests {
  private static let pieces: [String] =
    "'\"\\$`!~=%-#&;|*?[]{}()<>^:, \t\n\r\u{1}\u{1B}\u{7F}\u{85}\u{301}\u{600}\u{A0}\u{200D}\u{202E}\u{2028}aé7😀"
    .unicodeScalars
    .map(String.init) + [
      "=ls", "!!", "'\u{301}", "\\n", "\\c", "%s", "$(touch pasted)", "\u{1B}[31m",
    ]

  /// An interactive shell also expands history. Its line editor is off, since the input is no terminal.
  @Test(arguments: [
    "sh", "bash", "bash --norc --noediting -i", "zsh -f", "zsh -f -i -o magic_equal_subst +o zle",
  ])
  func wordsArriveByteForByte(shell: String) async throws {
    var choices = Choices(seed: 47)
    let random: [String] = (0..<600).map { _ in
      (0..<Int.random(in: 0...8, using: &choices)).compactMap { _ in
        Self.pieces.randomElement(using: &choices)
      }.joined()
    }
    let words = Self.pieces + ["a==ls", "a\n\n", "-\n-"] + random
    let commands = stride(from: 0, to: words.count, by: 3).map {
      Commands.line(["printf", "%s\\0"] + words[$0...].prefix(3))
    }
    let printed = commands.flatMap { Line("").ending(with: $0) }.rendered(
      Style(isUnicode: false, isColored: false))
    let place = try Workplace()
    try place.write("typed", "exec > words\n" + printed)
    let ran = try await place.shell("HOME=$PWD setsid -w \(shell) < typed")
    let arrived = try Data(contentsOf: URL(filePath: place.directory + "/words")).split(
      separator: 0, omittingEmptySubsequences: false)
    #expect(arrived.count == words.count + 1, "\(ran.text.suffix(2000))")
    let wrong = zip(words, arrived).first { !$0.utf8.elementsEqual($1) }
    #expect(wrong == nil, "\(wrong?.0.debugDescription ?? "")")
  }

  @Test func aWordInAScriptKeepsItsQuotes() async throws {
    let word = "a'\u{301}; echo pasted; \u{600}'\n"
    #expect(
      try await Workplace().shell("printf %s " + ShellQuoting.word(word)).text.utf8.elementsEqual(
        word.utf8))
  }
}
