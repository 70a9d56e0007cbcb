import ArgumentParser
import Glibc
import Runbook
import RunbookApp

/// `reprise mcp`
struct McpCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "mcp", abstract: "Let an assistant read runs, check and plan runbooks.",
    discussion: """
      reprise mcp                  an assistant starts it, and speaks the Model Context Protocol with it

      It reads runs, their history and what their actions printed, finds mistakes in runbooks, plans those that \
      `reprise allow` names, and proposes commands. It starts nothing that changes a host, and answers no \
      question of a run: people do that.
      """)

  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    // Pass the state in the environment: it may hold a password, and anyone can read a process's arguments.
    if common.stateOption != nil { setenv(StateLocation.stateVariable, common.location.state, 1) }
    let places =
      common.location.stateFlags + (place.directoryOption.map { ["--runbooks", $0] } ?? [])
    var server = AssistantServer(state: common.location.stateFlags, places: places)
    return server.run()
  }
}
