import RunbookCore

/// What a person says to a step that is about to change its hosts.
package enum PauseAnswer: Sendable {
  case thisStep, allSteps, stop
}

/// Holds each step's first change until a person lets it go. Nothing of this is journaled, since a held task has simply not
/// started yet.
///
/// A class like the driver's other parts.
final class ChangePause {
  /// The steps that may change their hosts; nil if all may.
  private(set) var allowed: Set<Instance>?
  private var isAsking: Bool = false
  private let context: DriverContext

  init(_ context: DriverContext) {
    self.context = context
    allowed = context.options.pause == nil ? nil : []
  }

  /// One question is open at a time.
  func ask(about step: Instance, in state: RunState, _ group: inout DiscardingTaskGroup) {
    guard !isAsking, let ask = context.options.pause else { return }
    isAsking = true
    group.addTask { [context] in context.mailbox.put(.paused(step, await ask(step, state))) }
  }

  func take(_ answer: PauseAnswer, about step: Instance) {
    switch answer {
    case .thisStep: allowed?.insert(step)
    case .allSteps: allowed = nil
    case .stop: return context.mailbox.put(.command(.detach))
    }
    isAsking = false
  }
}
