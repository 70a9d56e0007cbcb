import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise copy RUN --to STATE`
struct CopyCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "copy", abstract: "Copy a run to another state.",
    discussion: """
      reprise copy 7f3c --to /var/lib/reprise                 before its database is repaired
      reprise copy 7f3c --to postgres://reprise@db/reprise    so that others can resume it

      Copies the run's events, output and hashes. Only the destination can then resume it or roll it \
      back, and the original points there. It can be copied back.
      """)

  static let isOutputOnly = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Option(help: ArgumentHelp("A directory, or postgres://…", valueName: "state")) var to: String
  @Flag(help: "Copy a run whose machine is lost, even if a read-only state lists it as the owner.")
  var ownerIsGone = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let summary = try await store.find(run)
    let place = StateLocation.shown(to)
    let there = Commands(stateFlags: ["--state", place])
    // Open the target like any other state first, to catch a mistyped address.
    _ = try await StateLocation.openStore(to, forNewRun: true)
    var isTold = true
    do throws(JournalError) {
      isTold = try await store.copy(
        summary.id, to: StateLocation.isDatabase(to) ? to : Path.whole(to),
        ownerIsGone: ownerIsGone)
    } catch .lockHeld(let name, let holder) {
      throw CommandError.usage(
        "run \(holder) in \(place) holds the lock \"\(name)\", which run \(summary.id) holds here",
        help: "copy it when that one has ended: `\(there.show(holder))`")
    }
    if !isTold {
      Output.error.write(
        "\(common.location.shownState) can't be written: it does not record that the run has moved. "
          + (summary.isOver ? "Roll it back" : "Resume it") + " in one place only.\n")
    }
    let lead = try await arrival(of: summary.id, in: place)
    let lines =
      summary.isOver
      ? Line(lead + "To see it:  ").ending(with: there.show(summary.id))
      : Line(lead + "To continue there:  ").ending(with: there.resume(summary.id))
    Output.standard.write(lines.rendered(common.style))
    return .done
  }

  @MainActor private func arrival(of run: String, in place: String) async throws -> String {
    let target = try await StateLocation.openStore(to, forNewRun: true)
    let copy = try await target.summary(of: run)
    let limit = copy.copiedTo.map { ", but only its copy in \($0) can roll it back" }
    return "Run \(run) is now in \(place)\(limit ?? ""). "
  }
}
