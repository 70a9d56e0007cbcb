/// Why a run may not work now: its environment is outside its windows or frozen, or other runs are in its way.
package struct Blackout: Codable, Hashable, Sendable {
  /// What has to be overridden.
  package let safeguards: [Safeguard]
  package let reason: String

  package init(safeguards: [Safeguard], reason: String) {
    (self.safeguards, self.reason) = (safeguards, reason)
  }

  package var isAboutOtherRuns: Bool { !safeguards.contains(where: Safeguard.calendar.contains) }
}
