import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

/// The closing lines of a story. Each use also checks that they offer the commands of its `RunSituation`, which are
/// those that the page lists, and no others.
struct Closing {
  let story: Story
  var evidence = RunEvidence()
  var commands = Commands()

  func lines(ended outcome: RunOutcome) -> [Line] { lines(.ended(outcome)) }
  func lines(stopped reason: StopReason) -> [Line] { lines(.stopped(reason)) }
  var asked: [Line] { lines(.running) }

  private func lines(_ status: RunSummary.State) -> [Line] {
    let state = story.state
    let lines = ClosingText(
      state, status: status, clock: .utc, commands: commands, now: story.now, evidence: evidence
    ).lines
    let printed = lines.flatMap(\.spans).map { String($0.text.drop { $0 == " " }) }
      .filter { $0.hasPrefix("reprise ") && !$0.hasPrefix("reprise logs ") }
    let offered = RunSituation(state, status: status).next.all.map { commands.text(of: $0, state) }
    #expect(Set(printed) == Set(offered))
    return lines
  }
}
