import ArgumentParser
import Runbook
import RunbookApp

/// `reprise lsp`
struct LspCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "lsp", abstract: "Help an editor while somebody writes a runbook.",
    discussion: """
      reprise lsp                  an editor starts it, and speaks the Language Server Protocol with it

      Mistakes while one types, completion, documentation, definitions, renaming, formatting. The \
      guide's page on editors has the lines for Vim, Neovim and VS Code.
      """)

  /// Accepted and ignored: editors pass it to every language server.
  @Flag(help: .hidden) var stdio = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus { LanguageServer().run() }
}
