import RunbookCore
import RunbookReport
import RunbookSystem

/// Draws the graph of a runbook with the `dot` program.
package enum Graphviz {
  /// Renders DOT text as SVG with Graphviz. Blocks until that is done.
  package static func svg(_ text: String) throws(CommandError) -> String {
    let help = "use `--format dot` or `--format mermaid` and render it elsewhere"
    do throws(Program.Failure) {
      let done = try Program.run("dot", ["-Tsvg"], input: Array(text.utf8), seconds: 60)
      guard done.exitStatus == 0 else { throw .reason("dot: " + Printable.text(done.errors)) }
      return String(decoding: done.output, as: UTF8.self)
    } catch {
      switch error {
      case .notInstalled:
        throw .usage(
          "SVG output needs Graphviz's dot, which is not installed here",
          help: "install the package graphviz, or " + help)
      case .late: throw .usage("dot timed out after one minute", help: help)
      case .reason(let reason): throw .usage("the graph can't be drawn: \(reason)", help: help)
      }
    }
  }
}
