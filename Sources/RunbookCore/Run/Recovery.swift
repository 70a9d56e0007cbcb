/// What a status request found out about an attempt that was in flight when the engine died or
/// the connection was lost.
package struct Situation: Hashable, Sendable {
  package enum Claim: Hashable, Sendable { case absent, torn, whole }
  package var claim: Claim
  /// The exchange's final record is there.
  package var hasEnd = false
  /// The action's exit status is there.
  package var hasActionStatus = false
  package var wrapperIsAlive = false
  package var actionIsAlive = false
  /// The host has not rebooted since the attempt started.
  package var isSameBoot = true
  /// The state directory has not been replaced since the attempt started.
  package var isSameDirectory = true
  /// False for a read-only exchange.
  package var hasAction = true

  package init(
    claim: Claim, hasEnd: Bool = false, hasActionStatus: Bool = false, wrapperIsAlive: Bool = false,
    actionIsAlive: Bool = false, isSameBoot: Bool = true, isSameDirectory: Bool = true,
    hasAction: Bool = true
  ) {
    self.claim = claim
    self.hasEnd = hasEnd
    self.hasActionStatus = hasActionStatus
    self.wrapperIsAlive = wrapperIsAlive
    self.actionIsAlive = actionIsAlive
    self.isSameBoot = isSameBoot
    self.isSameDirectory = isSameDirectory
    self.hasAction = hasAction
  }
}

/// Decides how to recover an attempt that was in flight. The first row that fits the situation wins.
package enum Recovery {
  package enum Decision: Hashable, Sendable {
    /// Send the same attempt again, under the same key.
    case start
    /// Follow the running attempt from the journaled offsets.
    case reattach
    /// Use the exchange's final record.
    case takeEnd(mayLackOutput: Bool)
    /// Use the action's exit status, and run the checks and outputs in further exchanges.
    case takeActionStatus(mayLackOutput: Bool)
    /// Wait for the action's process group to end. The outcome is then in doubt.
    case waitForGroup
    case doubt(Doubt)
  }

  package struct Row: Sendable {
    package var label: String
    package var fits: @Sendable (Situation) -> Bool
    package var verdict: @Sendable (Situation) -> Decision
  }

  package static let table: [Row] = [
    Row(label: "it ended, and its record is there") {
      $0.hasEnd
    } verdict: {
      .takeEnd(mayLackOutput: !$0.isSameBoot)
    },
    Row(label: "its wrapper is at work") {
      $0.wrapperIsAlive && $0.isSameBoot
    } verdict: { _ in
      .reattach
    },
    Row(label: "the action ended; the wrapper went away while it asked checks") {
      $0.hasActionStatus
    } verdict: {
      .takeActionStatus(mayLackOutput: !$0.isSameBoot)
    },
    Row(label: "only looking was underway: asked again") {
      !$0.hasAction
    } verdict: { _ in
      .start
    },
    Row(label: "no claim; boot id and directory id unchanged") {
      $0.claim == .absent && $0.isSameBoot && $0.isSameDirectory
    } verdict: { _ in
      .start
    },
    Row(label: "no claim; the directory is another one") {
      $0.claim == .absent && !$0.isSameDirectory
    } verdict: { _ in
      .doubt(.directoryReplaced)
    },
    Row(label: "no claim; the host rebooted") {
      $0.claim == .absent
    } verdict: { _ in
      .doubt(.rebootedBeforeClaim)
    },
    Row(label: "a claim, and the host rebooted") {
      !$0.isSameBoot
    } verdict: { _ in
      .doubt(.rebooted)
    },
    Row(label: "the wrapper was killed, the group is alive") {
      $0.actionIsAlive
    } verdict: { _ in
      .waitForGroup
    },
    Row(label: "a claim that is not whole, nobody alive") {
      $0.claim == .torn
    } verdict: { _ in
      .doubt(.claimTorn)
    },
    Row(label: "a claim, no status, nobody alive") {
      $0.claim == .whole
    } verdict: { _ in
      .doubt(.wrapperDied)
    },
  ]

  /// The first row that fits, and its verdict. The last three rows cover all remaining situations; a test
  /// tries every combination.
  package static func decide(_ situation: Situation) -> (label: String, verdict: Decision) {
    for row in table where row.fits(situation) {
      return (row.label, row.verdict(situation))
    }
    preconditionFailure("no row of the recovery table fits \(situation)")
  }
}
