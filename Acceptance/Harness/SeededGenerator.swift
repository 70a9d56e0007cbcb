/// The same seed gives the same numbers, so that a failure can be repeated.
struct SeededGenerator: RandomNumberGenerator {
  private static let gamma: UInt64 = 0x9E37_79B9_7F4A_7C15
  private var state: UInt64

  init(seed: UInt64) { state = seed &* Self.gamma | 1 }

  /// SplitMix64, like the simulator's `Choices`, which black-box tests can't import.
  mutating func next() -> UInt64 {
    state &+= Self.gamma
    let first = (state ^ (state >> 30)) &* 0xBF58_476D_1CE4_E5B9
    let second = (first ^ (first >> 27)) &* 0x94D0_49BB_1331_11EB
    return second ^ (second >> 31)
  }
}
