import ArgumentParser
import RunbookApp
import RunbookCore

/// `reprise lsp`
struct LspCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "lsp", abstract: "Start the language server for editors.",
    discussion: """
      reprise lsp                  started by an editor (Language Server Protocol)

      Provides diagnostics, completion, documentation, go to definition, rename and formatting. \
      The editor guide covers setup for Vim, Neovim and VS Code.
      """)

  /// Accepted and ignored: editors pass it to every language server.
  @Flag(help: .hidden) var stdio = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus { LanguageServer().run() }
}
