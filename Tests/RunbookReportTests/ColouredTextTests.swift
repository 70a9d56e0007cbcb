import Testing

@testable import RunbookCore
@testable import RunbookReport

@Suite struct ColouredTextTests {
  @Test(arguments: [
    ("a^[0;31m<b>^[0mc", #"a<span class="bad">&lt;b&gt;</span>c"#),
    ("^[01m^[Ka^[32mb^[m", #"<span class="strong">a</span><span class="good">b</span>"#),
    ("^[38;5;31ma^[48;2;1;31;2mb", "ab"), ("a^[2J^]0;title", "a^[[2J^[]0;title"),
    ("a^[31", "a^[[31"), ("^[31ma^(B^[mb", #"<span class="bad">a</span>b"#),
  ])
  func coloursAreRenderedAndOtherSequencesAreShown(printed: String, markup: String) {
    #expect(ColouredText(printed.replacing("^", with: "\u{1B}")).markup.text == markup)
  }

  @Test func whatRemainsOfASequenceFormsNoNewCode() {
    #expect(ColouredText.plain(ColouredText.plain("a\u{1B}[\u{1B}[0m31mb")) == "a^[[31mb")
  }

  @Test func aChunkMayEndAnywhere() {
    let bytes = Array("\u{1B}[0;32mé✓\u{1B}(B\u{1B}[m \u{1B}[2J.".utf8)
    for cut in 0...bytes.count {
      var joiner = ChunkJoiner()
      let shown = [bytes[..<cut], bytes[cut...]].map {
        Printable.text(bytes: joiner.join(Array($0), of: TaskID("s"), .output))
      }
      #expect(shown.joined() == "é✓ ^[[2J.", "cut at \(cut)")
    }
  }

  @Test func theLastLineIsTheLastWithText() {
    var progress = LiveProgress()
    progress.printed(TaskID("s"), Array("\u{1B}[32mok\n\u{1B}[0m\n\u{1B}[3".utf8))
    #expect(progress.lastLines[TaskID("s")] == "ok")
  }

  @Test func aLineOfAFailureHasNoColours() {
    #expect(Printable.line(Array("\u{1B}[31merror\u{1B}[0m: no".utf8)) == "error: no")
  }
}
