/// When to poll a check next, unless its time has run out.
enum PollTime {
  case at(Timestamp)
  case over
}

extension RunState {
  /// When to poll a check next: at least once after `since`, and once at the deadline.
  func nextPollTime(
    of checks: [Check], at position: Int, _ environment: Int, _ task: TaskState,
    answers: [ProbeAnswer], since: Timestamp, atOnce: Bool, now: Timestamp
  ) -> PollTime {
    if task.failedCheck.flatMap(task.answer(ofCheck:))?.hasGivenUp == true { return .over }
    let check = position < checks.count ? checks[position] : nil
    let length = amount(check?.length, environment: environment) ?? 0
    let every = pause(after: check, environment: environment)
    let deadline = lastTry(of: check, since: since, environment: environment)
    // The check timed out, using up all of `within`. Another poll could take just as long.
    let wasLate =
      length == 0
      && answers.contains {
        $0.timedOut && $0.index == position && $0.stage == .check
      }
    guard let last = task.lastPollAt, last >= since, task.lastPoll != nil else {
      if atOnce { return .at(since) }
      return wasLate ? .over : .at(min(since + every, deadline))
    }
    return last >= deadline || wasLate && now >= deadline
      ? .over : .at(min(last + every, deadline))
  }

  /// A check with `for` must start holding early enough to finish inside `within`.
  func lastTry(of check: Check?, since: Timestamp, environment: Int) -> Timestamp {
    let within = amount(check?.within, environment: environment) ?? 0
    return since + max(0, within - (amount(check?.length, environment: environment) ?? 0))
  }
}
