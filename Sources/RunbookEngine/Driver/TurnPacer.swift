import RunbookCore

/// Spaces the driver's turns while much is underway.
///
/// A turn looks at every effect and commits once. With a turn for each answer, a step's cost would grow with the
/// square of its hosts. So after a turn with many effects, the next one waits a moment, or until half of them have
/// answered. The last answer of a step therefore never waits.
struct TurnPacer {
  /// With fewer effects, turns are not spaced.
  private static let leastEffects: Int = 8
  /// Milliseconds.
  private static let longestPause: Int = 50

  private var awaitedInputs: Int = 0
  private var deadline: Timestamp = .init(milliseconds: 0)

  mutating func turned(effects: Int, at now: Timestamp) {
    awaitedInputs = effects < Self.leastEffects ? 0 : effects / 2
    deadline = now + min(effects / 2, Self.longestPause)
  }

  /// The time until which the turn for these inputs may wait for more; nil if it is due.
  mutating func pause(after inputs: [DriverContext.Input], at now: Timestamp) -> Timestamp? {
    awaitedInputs = inputs.allSatisfy(\.mayWait) ? awaitedInputs - inputs.count : 0
    return awaitedInputs > 0 && now < deadline ? deadline : nil
  }
}

extension DriverContext.Input {
  /// False for what a person asks, and for what ends the run or must be handled at once.
  fileprivate var mayWait: Bool {
    switch self {
    case .connected, .notConnected, .report, .printed, .stamped, .hashed, .filesRead,
      .uploadChecked,
      .packed, .rendered,
      .brought,
      .downloaded, .timer(_?):
      true
    case .command, .requests, .paused, .journalFailed, .timer(nil): false
    }
  }
}
