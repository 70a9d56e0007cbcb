import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise note RUN TEXT`
struct NoteCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "note", abstract: "Add a note to a run's history.",
    discussion: """
      reprise note 7f3c "the disk of db-2 was full; Ada has freed 20 GB"

      The run may be running, stopped or over. The note is kept with your name and the time, and \
      can't be edited. It changes nothing else about the run.
      """)

  static let isOutputOnly: Bool = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Argument(help: "The note.") var text: [String]
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    guard let note = Remark(text.joined(separator: " ")) else {
      throw CommandError.usage("a note must have \(Remark.rule)", help: "link to a longer text")
    }
    // A guest only reads archives.
    if Caller.current != nil { _ = try await common.location.openStore().findToChange(run) }
    let (store, summary) = try await common.location.openToRead(run)
    let state: RunState = try await store.state(of: summary.id)
    guard Role.allowsNotes(Set(Role.allCases.filter { Caller.has($0, on: state) })) else {
      throw CommandError.forbidden(
        "a note needs another role than `view`", help: "ask whoever runs the server")
    }
    guard try await store.add(note, to: state, by: Person.current.signature) else {
      throw CommandError.usage(
        "run \(summary.id) already has \(Limits.notesPerRun) notes", help: "keep the rest elsewhere"
      )
    }
    Output.standard.write([Line("Noted in run \(summary.id).")].rendered(common.style))
    return .done
  }
}
