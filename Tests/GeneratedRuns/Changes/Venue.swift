@testable import RunbookCore

/// An engine and the machines that it works on: simulated, or the built program and real sshd.
package protocol Venue {
  var setting: Setting { get }
  /// What the operator can see of the run. The oracles don't use it.
  func state() async throws -> RunState
  func eventCount() async throws -> Int
  func perform(_ command: Command) async throws -> Reply
  /// Says yes, as someone who saw this view. The engine may refuse it.
  func approve(_ view: QuestionView) async throws
  func apply(_ change: WorldChange) async throws
  /// What has happened since the last call, in order.
  func observations() throws -> [Observation]
}

package enum WorldChange: Sendable {
  /// The machine never answers again.
  case lose(Machine)
  /// Lasting outputs print this name from now on.
  case elect(String)
}

package enum Reply: Hashable, Sendable {
  case refused(String)
  case ended(RunOutcome)
  /// It stopped, or was killed.
  case stopped(String)
}

/// An open question as a person saw it.
package struct QuestionView: Hashable, Sendable {
  package var question: Instance
  package var text: String
  package var mark: String
  /// What a terminal sends with its answer.
  var wording: String?
  /// The tasks that one answer covers.
  var tasks: [TaskID]

  init?(of state: RunState) {
    guard state.outcome == nil, let id = state.questions.first,
      let step = state.index.step(id.step), let template = step.question
    else { return nil }
    question = id.instance
    text = state.text(template, for: id, environment: step.environment)
    wording = state.wording(of: id)
    tasks = state.questions(of: id.instance)
    mark = state.mark(of: id.instance)
  }
}
