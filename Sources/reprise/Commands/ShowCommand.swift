import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise show [RUN]`
struct ShowCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "show", abstract: "Show a run's steps and the state of each task.",
    discussion: """
      reprise show                  the most recently active run
      reprise show restart-app      the latest run of that runbook
      reprise show 7f3c --json | jq -r 'select(.state == "failed").host'
      """)

  @Argument(help: "A run id, id prefix or runbook name.") var run: String?
  @Flag(help: "One JSON object per task (\(Documents.json)).") var json = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let (store, summary) = try await common.location.openToRead(run)
    LargePages.prepare(forEvents: summary.eventCount)
    var state = try await store.state(of: summary.id)
    // The owner died before it could record that it left.
    if summary.state == .interrupted {
      state.apply(Fact(time: summary.lastEvent, event: .ownerLeft(.detached)))
    }
    if json {
      for task in TaskRecord.all(in: state, now: SystemClock().now()) {
        Output.standard.write(task.json + "\n")
      }
      return .done
    }
    let row = try await store.detailed(summary, state: state)
    var facts = Line(" · run \(summary.id) · ")
    facts.append(row.shown.glyph)
    facts.append(" \(row.word) · \(ClockText.local.dateAndTime(summary.started)) · by \(row.by)")
    let now = SystemClock().now()
    let head = Line(
      title: summary.identity.heading(summary.title), facts, width: common.tableWidth)
    let closing = await closing(summary, state, store)
    Output.standard.write(closing.stated.rendered(common.style))
    let tree =
      [head] + LimitText.lines(state.plan, state.binding) + StepGraphText(state, now: now).lines
    Output.standard.write(tree.rendered(common.style, width: common.tableWidth))
    let context = state.question == nil ? RunInput.lines(of: state) : ProposalText(state).lines(common.commands)
    let commit = state.description?.provenance.map { [Line("Commit: " + ReportWords(.en).text(of: $0), .quiet)] } ?? []
    Output.standard.write((commit + context + state.noteLines(.local)).rendered(common.style))
    Output.standard.write(closing.linesForObserver.rendered(common.style))
    return .done
  }

  /// The closing lines: the run's results, or why it stopped and the command to continue.
  @MainActor private func closing(
    _ summary: RunSummary, _ state: RunState, _ store: any RunStore
  ) async -> ClosingText {
    ClosingText(
      state, status: summary.state, clock: .local, commands: common.commands, now: SystemClock().now(),
      evidence: await store.evidence(of: state))
  }
}
