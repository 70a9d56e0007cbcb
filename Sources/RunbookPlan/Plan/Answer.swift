/// Which question of a step a probe asks.
package enum ProbeStage: String, Codable, Hashable, Sendable {
  case require, unless, check, output
}

/// The three answers of a check.
package enum Answer: String, Codable, Hashable, Sendable {
  case holds, doesNotHold, cannotTell
}
