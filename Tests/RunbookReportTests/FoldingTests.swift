import Testing

@testable import RunbookReport

@Suite struct FoldingTests {
  private func rendered(_ lines: [Line], columns: Int) -> String {
    var style: Style = .plain
    style.columns = columns
    return lines.rendered(style)
  }

  @Test(arguments: 30...80)
  func aTerminalBreaksNoWordAndACopyIsTheSameCommand(columns: Int) {
    let command: String =
      #"psql -c 'SELECT a,  b' --set "x=it's so" --host db-1.example.org | grep -c -e ready -e up"#
    let text: [Character] = Array(
      rendered([Detail.toDo.line(command)], columns: columns).dropLast())
    let copy: String = String(text)
    #expect(copy.split(separator: " ") == ("To do " + command).split(separator: " "))
    #expect(copy.contains("'SELECT a,  b'") && copy.contains(#""x=it's so""#))
    for edge in stride(from: columns, to: text.count, by: columns) {
      #expect(text[edge] == " ", "\(copy)")
    }
  }

  @Test func aCommandThatTheTerminalWouldBreakGetsItsOwnLine() {
    let lines: [Line] = Line("Run 7f3c stopped. After fixing it:  ").ending(with: "reprise resume")
    #expect(
      rendered(lines, columns: 40) == "Run 7f3c stopped. After fixing it:\n  reprise resume\n")
  }
}
