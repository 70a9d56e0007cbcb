import Testing

@testable import RunbookCore
@testable import RunbookReport

/// A combining mark joins the sign before it into one `Character`; the program that reads our text still sees the sign.
@Suite struct EscapingTests {
  @Test func inGraphs() throws {
    let graph = PlanGraph(try Story(#"step a "x\"\#u{301}y" { check `true` }"#).plan)
    #expect(graph.dot.utf8.contains("x\\\"\u{301}y".utf8), "\(graph.dot)")
    #expect(graph.mermaid.utf8.contains("x#quot;\u{301}y".utf8), "\(graph.mermaid)")
  }

  @Test func inMarkdown() {
    #expect(MarkdownText.paragraphs("-\u{301} a\r\n1. b") == "\\-\u{301} a␍\n1\\. b")
  }

  @Test func inHTML() {
    #expect(Markup.escaped("<\u{338}\r\na").utf8.elementsEqual("&lt;\u{338}^M\na".utf8))
  }
}
