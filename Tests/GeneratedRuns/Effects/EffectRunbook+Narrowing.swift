@testable import RunbookCore
@testable import RunbookRehearsal

/// What is left out is drawn first, and then a way to say it. So the oracles know it without asking the engine.
extension EffectRunbook {
  mutating func drawPattern(_ choices: inout Choices) {
    guard let host = limit, let position = Self.hosts.firstIndex(of: host) else { return }
    let (other, digit) = (Self.hosts[1 - position], position + 1)
    pattern = choices.pick(
      host, "g:!\(other)", "!\(other):&g", "*\(digit)", "db?:&\(host)", "g[\(position)]",
      "g[\(position - 2)]", "~d.\(digit)$")
  }

  /// Leaves the runbook whole where `run` would refuse the selection for a missing output.
  mutating func drawSelection(_ choices: inout Choices) throws {
    let paths = try compile().index.steps.filter { !$0.followsOthers }.map(\.path)
    func path(_ step: Step) -> String { paths.first { $0.hasSuffix("/" + step.name) } ?? "" }
    var narrowed = self
    var out = [choices.pick(from: steps)] + steps.filter { _ in choices.chance(1, in: 5) }
    switch choices.pick(0, 1, prelude == nil ? 2 : 0) {
    case 0: narrowed.selection.skip = out.map(path)
    case 1: narrowed.selection.only = paths.filter { !out.map(path).contains($0) }
    default:
      narrowed.selection.startAt = path(out[0])
      out = Array(steps.prefix { $0.id != out[0].id })
    }
    narrowed.omitted = Set(out.map(\.id))
    if try narrowed.compile().firstReaderOfOmitted == nil { self = narrowed }
  }
}
