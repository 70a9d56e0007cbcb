import ArgumentParser
import RunbookApp
import RunbookDrafting

/// `reprise new NAME`
struct NewCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "new", abstract: "Create a runbook, also from commands or a wiki page.",
    discussion: """
      reprise new restart-app                            prompts for commands and hosts
      fc -ln -20 | reprise new restart-app --from -      from the last 20 commands
      reprise new restart-app --from notes.sh --on db    from a file, on the group db
      reprise new restart-app --from wiki.md             from a Markdown page
      reprise new restart-app --from-run 7f3c            from a run of `reprise exec`

      Prompts for each command's check and rollback. Enter skips a question and Ctrl-D skips the \
      rest. Without a terminal, or with --yes, there are no prompts. Gaps are marked in the \
      runbook and listed at the end.

      An interactive command, such as an editor, becomes a manual step with a confirmation. Values \
      that look like passwords are not saved: the runbook prompts for them. Review it before you \
      share it.

      From a page, headings become phases, shell blocks become steps, instructions become manual \
      steps and placeholders become inputs. A section titled Rollback becomes NAME-rollback.
      """)

  static let isOutputOnly = false

  @Argument(help: "Lower-case letters, digits and `-`; or a path that ends in .runbook.")
  var name: String
  @Option(help: ArgumentHelp("Commands or a Markdown page; - is standard input.", valueName: "file"))
  var from: String?
  @Option(help: ArgumentHelp("A run of `reprise exec`; `exec` is the latest.", valueName: "run"))
  var fromRun: String?
  @Option(
    help: ArgumentHelp("A group or hosts of the inventory, or all.", valueName: "hosts"))
  var on: String?
  @Flag(name: .customLong("yes"), help: "Don't prompt.") var asksNothing = false
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  func validate() throws {
    if fromRun != nil, from != nil || on != nil { throw ValidationError("--from-run takes its command and its hosts from the run") }
  }

  @MainActor func execute() async throws -> ExitStatus {
    let draft = NewRunbook(
      name: name, from: from, on: on, asksNothing: asksNothing, runbooks: place.directoryOption,
      commands: common.commands
    )
    if let fromRun {
      let store = try await common.location.openStore()
      try await draft.create(repeating: store.state(of: store.find(fromRun).id))
    } else {
      try draft.create()
    }
    return .done
  }
}
