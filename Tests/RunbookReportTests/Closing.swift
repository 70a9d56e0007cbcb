import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

/// The closing lines of a story. Each use also checks that `show` offers the commands of its `RunSituation`, which are
/// those that the page lists, and no others. The closing lines leave out only what they point to `show` for.
struct Closing {
  let story: Story
  var evidence = RunEvidence()
  var commands = Commands()

  func lines(ended outcome: RunOutcome) -> [Line] { lines(.ended(outcome)) }
  func lines(stopped reason: StopReason) -> [Line] { lines(.stopped(reason)) }
  var asked: [Line] { lines(.running) }

  func shown(ended outcome: RunOutcome) -> [Line] { text(.ended(outcome)).linesForObserver }

  private func text(_ status: RunSummary.State) -> ClosingText {
    ClosingText(
      story.state, status: status, clock: .utc, commands: commands, now: story.now,
      evidence: evidence)
  }

  private func printed(in lines: [Line]) -> Set<String> {
    Set(
      lines.flatMap(\.spans).map { String($0.text.drop { $0 == " " }) }
        .filter { $0.hasPrefix("reprise ") && !$0.hasPrefix("reprise logs ") })
  }

  private func lines(_ status: RunSummary.State) -> [Line] {
    let (state, closing) = (story.state, text(status))
    let next: NextCommands = RunSituation(state, status: status).next
    let offered: Set<String> = Set(next.all.map { commands.text(of: $0, state) })
    #expect(printed(in: closing.linesForObserver) == offered)
    let pointer: String = commands.show(state.runID)
    var expected: Set<String> = offered
    if printed(in: closing.lines).contains(pointer) {
      let aside: [NextCommand] = next.alternatives.filter {
        switch $0 {
        case .rollback, .finishedByHand, .skipRollback, .rerunKept: true
        case .actAgain: !state.tasks.values.contains { $0.outcome == .failed(.unfinished) }
        default: false
        }
      }
      expected = offered.subtracting(aside.map { commands.text(of: $0, state) }).union([pointer])
    }
    #expect(printed(in: closing.lines) == expected)
    return closing.lines
  }
}
