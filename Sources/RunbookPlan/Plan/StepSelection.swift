/// The steps and phases that an operator has named at the start of a run.
package struct StepSelection: Codable, Hashable, Sendable {
  package var only: [String]
  package var skip: [String]
  package var startAt: String?

  package init(only: [String] = [], skip: [String] = [], startAt: String? = nil) {
    (self.only, self.skip, self.startAt) = (only, skip, startAt)
  }

  package var isEmpty: Bool { self == StepSelection() }

  /// The options of `run` that give it.
  package var arguments: [String] {
    (startAt.map { ["--start-at=" + $0] } ?? []) + only.map { "--only=" + $0 }
      + skip.map { "--skip=" + $0 }
  }
}
