import ArgumentParser
import Glibc
import RunbookApp
import RunbookCore

/// `reprise mcp`
struct McpCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "mcp", abstract: "Let an assistant read runs, check and plan runbooks.",
    discussion: """
      reprise mcp                  started by an assistant (Model Context Protocol)

      The assistant can read runs, history and logs, check runbooks, plan those permitted by \
      `reprise allow`, and propose commands. It can't change a host or approve a step.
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
