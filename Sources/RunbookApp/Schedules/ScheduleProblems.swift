import RunbookCore
import RunbookReport
import RunbookSystem

/// Reports schedules that can neither start a run nor record why, as when the state is full or unreachable.
///
/// Such a message is in no journal, so each server sends its own, once a day. A class because it remembers that.
@MainActor final class ScheduleProblems {
  private struct Problem {
    let since: Timestamp
    var text: String?
    var nextMessage: Timestamp
  }

  private let messenger: Messenger
  private let runbooks: String
  private var problems: [String: Problem] = [:]

  /// Milliseconds for which a problem may pass by itself.
  private static let patience: Int = 10_000
  private static let day: Int = 86_400_000

  init(messenger: Messenger, runbooks: String) {
    (self.messenger, self.runbooks) = (messenger, runbooks)
  }

  func clear(_ schedule: Schedule) { problems[schedule.name] = nil }

  /// Returns when to try again.
  func note(_ error: any Error, of schedule: Schedule) async -> Timestamp {
    let now = SystemClock.wall
    // A single failure usually means that another server was faster.
    guard var problem = problems[schedule.name] else {
      problems[schedule.name] = Problem(since: now, nextMessage: now + Self.patience)
      return now + 2000
    }
    let text =
      (error as? RunLauncher.Refusal)?.reason ?? CommandError(error).sentence(withHelp: false)
    if problem.text != text {
      Output.error.write("\(schedule.person) will be retried: \(Printable.text(text))\n")
    }
    problem.text = text
    // A start may have been due, and may still be made up for, since before the first failure.
    let isDue = schedule.next(after: problem.since + -schedule.grace) <= now
    if isDue, !schedule.isExternal, now >= problem.nextMessage {
      problem.nextMessage = now + (await announce(text, of: schedule, at: now) ? Self.day : 600_000)
    }
    problems[schedule.name] = problem
    return now + 10_000
  }

  /// Returns whether all receivers have been told.
  private func announce(_ reason: String, of schedule: Schedule, at now: Timestamp) async -> Bool {
    // The name is no valid id, so the message links to no run.
    let notices = StartRecord(schedule, in: runbooks).notices(
      ofUnwritten: NotStarted(.refused, reason: reason), as: "unrecorded:" + schedule.name)
    guard var notice = notices.all.last else { return true }
    notice.repetition = now.milliseconds / Self.day
    var isTold = true
    for receiver in notices.state.plan.receivers ?? [] {
      isTold = await messenger.send(notice, of: notices, to: receiver) && isTold
    }
    return isTold
  }
}
