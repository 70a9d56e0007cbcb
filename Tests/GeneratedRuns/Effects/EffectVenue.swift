@testable import RunbookCore

/// An engine and two hosts for an `EffectRunbook`: modelled, or the built program with real sshd and real files.
package protocol EffectVenue {
  var setting: EffectSetting { get }
  /// Nil before the run has started.
  func state() async throws -> RunState?
  /// Returns false if the engine refuses the command.
  func perform(_ command: EffectCommand) async throws -> Bool
  /// The host never answers again.
  func lose(_ host: String)
  func elect(_ host: String) throws
  /// Lets the last step's check hold, and ends all accidents.
  func calm() throws
  /// Lets every user run every `apply`.
  func grantRights() throws
  /// What the hosts have executed since the last call.
  func takeLog() throws -> [String]
  func aftermath() throws -> Aftermath
}

/// The part of the world that one task changes.
package struct Site: Hashable, Sendable, CustomStringConvertible {
  package var step: Int
  /// For a local step, the host of its batch, or `local`.
  package var host: String
  package var item: String?
  /// Only for a step with two delegates.
  var delegate: String?

  package init(step: Int, host: String, item: String?) {
    self.step = step
    self.host = host
    self.item = item
  }

  package var description: String {
    "s\(step) on \(host)\(delegate.map { "@" + $0 } ?? "")\(item.map { " for " + $0 } ?? "")"
  }
}

/// What the hosts look like. The engine has no part in reporting it.
package struct Aftermath: Sendable {
  /// These differ from how they started.
  package var changed: Set<Site> = []
  /// No check has held there since the last change.
  package var unchecked: Set<Site> = []
  /// The service has loaded something else than the file has.
  package var unapplied: Set<Site> = []
  /// Where the second alternative of a `first of` has run, by the first step of the first.
  package var replaced: Set<Site> = []
  /// Where the rollback of a step that leaves nothing has run.
  package var tidied: Set<Site> = []
  /// Where a rollback has tried to remove what no action had made.
  package var wrongUndos: Set<Site> = []
  /// Where the last action did not succeed, and nobody has vouched for it.
  var unfinished: Set<Site> = []
  /// What was repeated or undone without a reason.
  var surprises: [String] = []

  package init() {}
}
