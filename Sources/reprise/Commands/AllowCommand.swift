import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// `reprise allow RUNBOOK…`
struct AllowCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "allow", abstract: "Let assistants plan a runbook that you have read.",
    discussion: """
      reprise allow restart-app    this version only: any edit revokes it

      `reprise mcp` lets an assistant ask what a run would do. That runs the runbook's checks on \
      its hosts, and its secret commands locally, so it is limited to runbooks that a person has \
      reviewed. The assistant may choose the inputs.
      """)

  @Argument(help: ArgumentHelp("Files, or names of runbooks.", valueName: "file"))
  var files: [String]
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    for name in files {
      let (directory, file) = try RunbookDirectory.find(name, in: place.directory)
      let loaded = try directory.load(file)
      let inventory = try RunbookDirectory.inventory(
        of: loaded.plan, sources: loaded.sources, override: nil
      ).inventory
      let read = try AllowedRunbooks.allow(loaded.sources, inventory, as: file)
      Output.standard.write(
        "Assistants may plan \(loaded.plan.name) until someone changes "
          + Words.list(read.map(\.name), most: 12) + ".\n")
    }
    return .done
  }
}
