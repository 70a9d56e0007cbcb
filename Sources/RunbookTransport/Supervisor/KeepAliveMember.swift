import Glibc
import RunbookSystem

/// Lets an I/O thread watch a link's deadlines. It has no descriptors.
final class KeepAliveMember: IOMember {
  private weak let link: SupervisorLink?
  private(set) var wakeAt: Deadline?
  let hasBacklog = false

  init(link: SupervisorLink) { self.link = link }

  func addInterests(to entries: inout [pollfd]) {}

  /// The link writes an empty piece when a deadline changes, only to trigger `serve`.
  func queue(_ bytes: [UInt8]) {}

  func serve() -> IOProgress {
    switch link?.beat() {
    case .at(let deadline)?: wakeAt = deadline
    case .idle?: wakeAt = nil
    case .over?, nil: return .finished
    }
    return .open
  }

  func dispose() {}
}
