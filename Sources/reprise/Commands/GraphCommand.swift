import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// `--format` of `graph`
enum GraphFormat: String, ExpressibleByArgument, CaseIterable {
  case tree, dot, mermaid, svg
}

/// `reprise graph NAME`
struct GraphCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "graph", abstract: "Draw a runbook's steps and their dependencies.",
    discussion: """
      reprise graph hello                              indented, for a screen
      reprise graph hello --format mermaid             for a wiki
      reprise graph hello --format svg -o hello.svg    drawn by Graphviz's dot

      An arrow means that a step starts after another has succeeded; a dashed one leads to the \
      next alternative of a `first of`.
      """)

  @Argument(help: "A runbook name, or a path ending in .runbook.")
  var name: String
  @Option(help: ArgumentHelp("tree, dot, mermaid or svg.", valueName: "format"))
  var format: GraphFormat = .tree
  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("A file to write instead of standard output.", valueName: "file"))
  var output: String?
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    let (directory, path) = try RunbookDirectory.find(name, in: place.directory)
    let graph = PlanGraph(try directory.load(path).plan)
    let text: String
    switch format {
    case .tree: text = graph.tree.rendered(output == nil ? common.style : .plain)
    case .dot: text = graph.dot
    case .mermaid: text = graph.mermaid
    case .svg: text = try Graphviz.svg(graph.dot)
    }
    if let output {
      try TextFile.write(text, to: output)
    } else {
      Output.standard.write(text)
    }
    return .done
  }
}
