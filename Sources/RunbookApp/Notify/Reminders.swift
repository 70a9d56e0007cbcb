import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Reminds the receivers of a run that has waited for a person too long: once, and then daily for a week.
///
/// A reminder is no event, since only a run's owner can write those. The servers agree on who sends it through one setting,
/// which says for each receiver when it may be sent to next. A class because it remembers which runs have no receivers.
@MainActor package final class Reminders {
  private let store: any RunStore
  private let messenger: Messenger
  private let usual: Period
  private var silent: Set<String> = []
  private var sending: Set<String> = []

  private static let day: Int = 86_400_000
  private static let most: Int = 7
  /// Milliseconds until a message that failed, or whose sender died, is sent again.
  private static let lease: Int = 120_000

  /// - Parameter usual: for runs whose environment does not say how long they may wait.
  package init(store: any RunStore, messenger: Messenger, after usual: Period) {
    (self.store, self.messenger, self.usual) = (store, messenger, usual)
  }

  package func start() {
    Task {
      while (try? await Task.sleep(for: .seconds(3))) != nil {
        // Whatever depends on the state reports its errors.
        for run in (try? await store.openRuns()) ?? [] { try? await look(at: run) }
      }
    }
  }

  private func look(at run: RunSummary) async throws {
    let period =
      ServiceConfiguration.current?.content.environment(named: run.environment)?.remindAfter
      ?? usual
    let (now, owner) = (SystemClock.wall, "\(run.id) \(run.owner?.process ?? -run.position)")
    guard let patience = period.milliseconds, now >= run.started + patience,
      now < run.lastEvent + (patience + Self.most * Self.day),
      !silent.contains(owner)
    else { return }
    // Only a new owner can adopt a runbook that has receivers.
    if !messenger.knows(run.id), try await store.state(of: run.id).plan.receivers == nil {
      silent.insert(owner)
      return
    }
    let notices = try await messenger.read(run.id, upTo: run.eventCount)
    guard let (since, text) = notices.reminder(at: now, status: run.state), now >= since + patience
    else { return }
    let count = (now.milliseconds - since.milliseconds - patience) / Self.day + 1
    var notice = text
    notice.repetition = count
    for (number, receiver) in (notices.state.plan.receivers ?? []).enumerated()
    where count <= Self.most && (receiver.isForFailures != true || notice.trouble != nil) {
      let key = "\(run.id)/\(since.milliseconds)/\(number)"
      guard sending.insert(key).inserted else { continue }
      Task { [notice] in
        defer { sending.remove(key) }
        guard try await hold(key, until: now + Self.lease, isOurs: false),
          await messenger.send(notice, of: notices, to: receiver)
        else { return }
        _ = try await hold(key, until: since + (patience + count * Self.day), isOurs: true)
      }
    }
  }

  /// Keeps everybody from sending until that time. False if somebody else already does.
  private func hold(_ key: String, until: Timestamp, isOurs: Bool) async throws -> Bool {
    let now = SystemClock.wall.milliseconds
    var isHeld = false
    try await store.updateSetting("reminders") { text in
      let lines = (text ?? "").split(separator: "\n").filter {
        $0.split(separator: " ").last.flatMap { Int($0) } ?? 0 > now
      }
      let others = lines.filter { !$0.hasPrefix(key + " ") }
      isHeld = isOurs || others.count == lines.count
      return (isHeld ? others + ["\(key) \(until.milliseconds)"] : lines).joined(separator: "\n")
    }
    return isHeld
  }
}
