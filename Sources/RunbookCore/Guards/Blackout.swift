/// Why an environment admits no work now: it is outside its windows, frozen, or both.
package struct Blackout: Codable, Hashable, Sendable {
  /// What has to be overridden.
  package let safeguards: [Safeguard]
  package let reason: String

  package init(safeguards: [Safeguard], reason: String) {
    (self.safeguards, self.reason) = (safeguards, reason)
  }
}
