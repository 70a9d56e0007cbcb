import RunbookCore

/// A value for an `ask`, given before the driver starts.
package struct PresetAnswer: Hashable, Sendable {
  package enum Target: Hashable, Sendable {
    /// The next question for a value of this name, and no later one.
    case next(name: String)
    /// Every question of the step. For tests.
    case every(StepPath)
  }

  package var target: Target
  package var text: String
  package var person: String

  package init(_ target: Target, text: String, by person: String) {
    self.target = target
    self.text = text
    self.person = person
  }

  package func fits(_ step: Step) -> Bool {
    guard let asked = step.askedValue, (try? asked.parse(answer: text)) != nil else { return false }
    return target == .next(name: asked.name) || target == .every(step.path)
  }
}
