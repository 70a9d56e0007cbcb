@testable import RunbookCore
@testable import RunbookRehearsal

extension Choices {
  /// Neighbouring seeds would otherwise draw the same numbers, shifted by a few places.
  init(scrambling seed: UInt64) {
    var first = Choices(seed: seed &* 2 &+ 1)
    self.init(seed: first.next())
  }

  mutating func pick<Option>(_ options: Option...) -> Option { pick(from: options) }

  mutating func pick<Option>(from options: [Option]) -> Option {
    options[Int.random(in: options.indices, using: &self)]
  }

  /// One or two of the names.
  mutating func some(of names: [String]) -> [String] {
    names.shuffled(using: &self).prefix(pick(1, 1, 2)).sorted()
  }
}
