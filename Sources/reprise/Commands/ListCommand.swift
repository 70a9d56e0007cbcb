import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `reprise list`
struct ListCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List runbooks with their titles, or the inputs of one.",
    discussion: """
      reprise list
      reprise list hello                         with every input that it takes
      reprise list --runbooks /opt/runbooks
      reprise list --copy runbooks               extract the built-in runbooks

      Looks for runbooks/ in the current directory and its parents. If there is none, the runbooks \
      built in by `make release` are used.
      """)

  @Argument(help: "Show this runbook with its inputs.") var name: String?
  @Flag(help: "One JSON object per line (\(Documents.json)).") var json = false
  @Option(help: ArgumentHelp("Write the built-in runbooks to a new directory.", valueName: "dir"))
  var copy: String?
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    if let copy {
      if BuiltInRunbooks.isEmpty {
        throw .usage(
          "this program was built without runbooks", help: "`make release` builds one that has them"
        )
      }
      try BuiltInRunbooks.copy(to: copy)
      return .done
    }
    let offered: [String]? = Caller.runbookNames
    if let name {
      if let offered, !offered.contains(name) { throw .noSuchRunbook(name, directory: place.directory, known: offered) }
      try tell(name, column: name.count)
      return .done
    }
    let names = offered ?? RunbookDirectory(path: place.directory).allNames
    if names.isEmpty, !json {
      Output.error.write(
        offered != nil ? "The server offers you no runbook.\n" : "There are no runbooks in \(place.directory); pass their directory with --runbooks DIR.\n")
    }
    if json {
      for name in names where Output.standard.isOpen { try tell(name, column: 0) }
      return .done
    }
    let sections = RunbookDirectory(path: place.directory).sections
      .map { (heading: $0.heading, names: $0.names.filter { offered?.contains($0) ?? true }) }.filter { !$0.names.isEmpty }
    let column = sections.flatMap(\.names).map(\.count).max() ?? 0
    for (position, section) in sections.enumerated() {
      let heading: [Line] = section.heading.map { [Line($0 + ":", .quiet)] } ?? []
      Output.standard.write(((position == 0 ? [] : [""]) + heading).rendered(common.style))
      for name in section.names where Output.standard.isOpen { try tell(name, column: column) }
    }
    if !sections.isEmpty {
      Output.standard.write(
        [
          "",
          Line(
            "`reprise list NAME` shows a runbook's inputs, `reprise plan NAME` what it would do.",
            .quiet),
        ].rendered(common.style))
    }
    return .done
  }

  private func tell(_ runbook: String, column: Int) throws(CommandError) {
    let (directory, file) = try RunbookDirectory.find(runbook, in: place.directory)
    let result = try directory.compile(file)
    var listing: RunbookListing = RunbookListing(runbook, file, result, isForGuest: Caller.current != nil)
    listing.environments = Caller.environments(of: runbook)
    Output.standard.write(
      json
        ? listing.json + "\n"
        : RunbookList.lines(runbook, file, result, column: column, withInputs: name != nil)
          .rendered(common.style))
    if !json, name != nil, let environments = listing.environments {
      Output.standard.write([Line("Environments: " + environments.joined(separator: ", "), .quiet)].rendered(common.style))
    }
  }
}

/// Formats a runbook for `list`.
private enum RunbookList {
  static func lines(
    _ name: String, _ file: String, _ result: Compiler.Result, column: Int, withInputs: Bool
  ) -> [Line] {
    var head = Line(name, .strong)
    head.pad(to: column + 2, gap: 2)
    guard let plan = result.plan else {
      let count = result.diagnostics.count(where: \.isError)
      head.append(
        "has \(Words.count(count, "error")): reprise check \(Commands.quoted(file))" + (Caller.current == nil ? "" : "  # on the server"), .bad)
      return [head]
    }
    head.append(plan.title ?? firstLine(plan.documentation))
    return [head] + (withInputs ? plan.inputs(forGuest: Caller.current != nil) : []).map { line($0, column: column + 2) }
  }

  private static func line(_ input: InputDeclaration, column: Int) -> Line {
    var line = Line(String(repeating: " ", count: column))
    let value = input.defaultValue.map(\.inputText) ?? input.type.rawValue.uppercased()
    line.append(exact: "--input \(input.name)=" + Commands.quoted(value), .active)
    if input.defaultValue == nil { line.append("  required", .attention) }
    if let rule = input.constraint?.rule { line.append("  (\(rule))") }
    let words = firstLine(input.documentation)
    if !words.isEmpty { line.append("  " + words, .quiet) }
    return line
  }

  private static func firstLine(_ text: String) -> String {
    text.split(separator: "\n").first.map(String.init) ?? ""
  }
}
