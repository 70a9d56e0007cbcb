import Testing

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

  @Test func aLineOfAFailureHasNoColours() {
    #expect(Printable.line(Array("\u{1B}[31merror\u{1B}[0m: no".utf8)) == "error: no")
  }
}
