import Foundation
import Testing

@testable import RunbookCore
@testable import RunbookLanguage

@Suite struct SavedTextTests {
  @Test(
    arguments: [String.Encoding.utf8, .utf16, .utf16BigEndian, .utf16LittleEndian],
    ["\n", "\r\n", "\r"])
  func decodesWhatFoundationEncodes(_ encoding: String.Encoding, _ ending: String) throws {
    let text = "name\nNœud “été” 5 € Ÿ\n"
    // Foundation writes a byte order mark only where it chooses the order itself.
    let mark = [.utf8, .utf16].contains(encoding) ? "" : "\u{FEFF}"
    let saved = try #require((mark + text.replacing("\n", with: ending)).data(using: encoding))
    #expect(SavedText.normalized(Array(saved)) == Array(text.utf8))
  }

  @Test(arguments: [String.Encoding.windowsCP1251, .windowsCP1252])
  func noCodePageIsGuessed(_ encoding: String.Encoding) throws {
    let text = "name,note\na," + (encoding == .windowsCP1251 ? "Привет" : "été")
    let saved = Array(try #require(text.data(using: encoding)))
    #expect(SourceFile(name: "f", bytes: saved).normalized.encodingFlaw?.line == 2)
    #expect(try HostSelection(saved).codes == [.notUTF8])
  }

  @Test(arguments: [
    (String.Encoding.utf16LittleEndian, "without a byte order mark"),
    (.utf16BigEndian, "without a byte order mark"), (.utf32, "UTF-32"),
  ])
  func wideTextIsRefusedWithItsCause(_ encoding: String.Encoding, _ cause: String) throws {
    let saved = Array(try #require("runbook r {\n}\n".data(using: encoding)))
    let file = SourceFile(name: "r.runbook", bytes: saved).normalized
    #expect(file.encodingFlaw?.line == 1)
    #expect(Compiler.compile(file: file).diagnostics.map { $0.summary.contains(cause) } == [true])
    #expect(try HostSelection(saved).codes == [.notUTF8])
  }

  @Test func mixedEncodingsAreRefused() throws {
    #expect(try HostSelection(Array("name,note\na,é\nb,".utf8) + [0xE9]).codes == [.notUTF8])
  }

  @Test func noBreakSpacesSeparateTheWordsOfARunbook() {
    let text = "runbook r {\n  step s { check `true` within 5s }\n}\n"
    let copied = SourceFile(name: "r.runbook", text: text.replacing(" ", with: "\u{A0}"))
    #expect(Compiler.compile(file: copied).diagnostics.isEmpty)
    #expect(RunbookLanguage.Formatter.format(copied).text == text)
  }
}
