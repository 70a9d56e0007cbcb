import Testing

@testable import RunbookCore
@testable import RunbookReport

@Suite struct TextTests {
  @Test func aHostWithSeveralTasksIsNamedOnce() {
    #expect(Words.place(["a", "a", nil, "b", "a"]) == " on a and b")
  }

  @Test func showsControlCharactersInsteadOfObeyingThem() {
    let hostile = "\u{1B}[2J\u{1B}]0;title\u{7}ok\r\n\u{9B}31m\u{202E}txt\u{0}"
    #expect(Printable.text(hostile) == "^[[2J^[]0;title^Gok^M^J<9B>31m<202E>txt^@")
  }

  @Test func aTerminalBreaksProseBetweenWordsAndNeverACommand() {
    let command = "reprise resume 7f3c --adopt --yes"
    let lines = Line("Run 7f3c has stopped. To continue:  ").ending(with: command, onOwnLine: true)
    var style = Style.plain
    #expect(lines.rendered(style) == "Run 7f3c has stopped. To continue:\n  \(command)\n")
    style.columns = 19
    #expect(lines.rendered(style) == "Run 7f3c has\nstopped. To\ncontinue:\n  \(command)\n")
  }

  @Test func keepsAccentsAndReplacesWhatIsNoUTF8() {
    #expect(Printable.text(bytes: Array("réussi".utf8) + [0xFF]) == "réussi\u{FFFD}")
  }

  /// What shells say of the files in which a host has the code.
  @Test func leavesOutNamesThatOnlyTheEngineKnows() {
    let (dash, code) = ("./run.0000000004294967297.86", "/x/t.0000000004294967297.86.1")
    for (said, shown) in [
      ("\(dash): 5: \(code): psql: not found", "psql: not found"),
      ("\(code): line 6: psql: command not found", "psql: command not found"),
      ("\(dash): 1: eval: Syntax error: end of file", "eval: Syntax error: end of file"),
      ("./run.sh: 5: psql: not found", "./run.sh: 5: psql: not found"), ("5: five", "5: five"),
      ("t.1.2: x", "t.1.2: x"),
    ] {
      #expect(Printable.line(said.utf8) == shown)
      #expect(Printable.firstLine(Array(said.utf8)).text == shown)
    }
  }

  @Test func cutsAtTheWidthOfTheScreen() {
    var line = Line("réinstallation ", .strong)
    line.append("日本語の説明")
    #expect(line.width == 27)
    #expect(line.rendered(.plain, width: 27) == "réinstallation 日本語の説明")
    #expect(line.rendered(.plain, width: 20) == "réinstallation 日本…")
    #expect(line.rendered(.plain, width: 5) == "réin…")
  }

  @Test func hasAnASCIISetForOtherLocales() {
    let style = Style(isUnicode: false, isColored: false)
    var signs = Line()
    for state in ShownState.allCases { signs.append(state.glyph) }
    #expect(signs.rendered(style) == "+=>)?!x<-./")
    #expect(Line("É \u{9B} – réussi…").rendered(style) == "E <9B> - reussi~")
  }

  @Test func leavesCommandsAsTheyAreInEveryLocale() {
    let ascii = Style(isUnicode: false, isColored: false)
    let command = "reprise run x --input city=Orléans"
    #expect(Line("À faire: ").ending(with: command).rendered(ascii) == "A faire: \(command)\n")
  }

  @Test func cutsALongTitleAndNotWhatFollowsIt() {
    let facts = Line(" · run 7f3c · ✓ done")
    let line = Line(title: "Réinstallation du cluster", facts, width: 32)
    #expect(line.rendered(.plain, width: 32) == "Réinstallat… · run 7f3c · ✓ done")
    #expect(Line(title: "Short", facts, width: nil).rendered(.plain) == "Short · run 7f3c · ✓ done")
  }

  @Test func givesEveryStateItsOwnSign() {
    #expect(Set(ShownState.allCases.map(\.glyph.sign)).count == ShownState.allCases.count)
  }

  @Test func neverColoursWithoutBeingAsked() {
    var line = Line()
    line.append(ShownState.failed.glyph)
    #expect(line.rendered(.plain) == "✗")
    #expect(line.rendered(Style(isUnicode: true, isColored: true)) == "\u{1B}[31m✗\u{1B}[0m")
  }

  @Test(arguments: [
    (0, "0ms"), (99, "99ms"), (100, "0.1s"), (3149, "3.1s"), (9949, "9.9s"), (9950, "10s"),
    (12_400, "12s"), (99_400, "99s"), (125_000, "2m 05s"), (3_840_000, "1h 04m"),
    (183_600_000, "2d 3h"), (-5, "0ms"),
  ])
  func writesDurations(_ milliseconds: Int, _ expected: String) {
    #expect(DurationText.of(milliseconds) == expected)
  }

  @Test func writesTimesOfDayInTheZoneOfTheReader() {
    let clock = ClockText { _ in 3_600_000 }
    let time = Timestamp(milliseconds: 1_700_000_000_000)
    #expect(clock.dateAndTime(time) == "2023-11-14 23:13:20")
    #expect(time.rfc3339 == "2023-11-14T22:13:20.000Z")
  }

  @Test func quotesWordsThatAShellWouldTakeApart() {
    let commands = Commands(stateFlags: ["--state", "it's here"])
    #expect(commands.show("7f3c") == #"reprise show 7f3c --state 'it'\''s here'"#)
  }

  @Test func escapesJSON() {
    let json = JSONWriter.text {
      $0.fields(("text", "a\"b\\c\n\u{1}é"), ("none", nil as String?), ("list", [1, 2]))
    }
    #expect(json == #"{"text":"a\"b\\c\n\u0001é","list":[1,2]}"#)
  }
}
