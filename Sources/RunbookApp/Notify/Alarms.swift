import RunbookCore
import RunbookEngine
import RunbookReport

/// A message that is due, and what it reports as failed or recovered.
struct DueMessage: Sendable {
  var notice: Notice
  /// Empty if it is simply the next notice of its run.
  var subjects: Set<Verdict.Subject> = []
  /// A success after nothing worse than a dead process, which has perhaps not been reported.
  var followsOnlyDeaths: Bool = false
  /// It reports a dead process, which is noticed a minute late.
  var isDeath: Bool = false
}

extension DueMessage {
  /// For a failure that no event reports.
  init(failure: Notice, in state: RunState) {
    self.init(notice: failure, subjects: [Verdict.Subject(of: failure, in: state)])
  }
}

/// Chooses what a receiver with `on failure` is told: failures, and the success that mends one.
///
/// Verdicts are compared by their times and not by the order of their runs, since an old run may be resumed.
@MainActor struct Alarms {
  let store: any RunStore
  let messenger: Messenger

  /// How many runs are searched for the last verdict on a subject.
  private static let horizon: Int = 1000

  func due(of notices: Notices, after event: Int) async throws(JournalError) -> [DueMessage] {
    let own = Verdict.all(of: notices)
    var due: [DueMessage] = []
    for verdict in own where verdict.notice.event > event && !verdict.isDeath {
      if verdict.isSuccess {
        let earlier = own.filter { $0.notice.event < verdict.notice.event }
        if let recovery = try await recovery(verdict, after: earlier, notices.state) {
          due.append(recovery)
        }
      } else if try await !isRepeated(verdict) {
        due.append(DueMessage(notice: verdict.notice, subjects: verdict.subjects))
      }
    }
    return due
  }

  /// Whether it is a recovery from a failure of another run, which is still on its way to this receiver.
  func mustWait(_ message: DueMessage, of run: String, to receiver: ReceiverDeclaration)
    async throws(JournalError) -> Bool
  {
    guard message.notice.isSuccess, !message.subjects.isEmpty else { return false }
    for other in try await store.untold() where other.run != run {
      guard let notices = try? await messenger.read(other.run, upTo: other.last),
        let its = notices.state.plan.receivers?.dropFirst(other.number).first,
        its.address == receiver.address, its.secrets.map(\.source) == receiver.secrets.map(\.source)
      else { continue }
      let isUntold = Verdict.all(of: notices).contains {
        !$0.isSuccess && !$0.isDeath && $0.notice.event > other.event
          && $0.time < message.notice.time && !$0.subjects.isDisjoint(with: message.subjects)
      }
      if isUntold { return true }
    }
    return false
  }

  /// Whether the same work has succeeded since the failure.
  func isMended(_ failure: DueMessage) async throws(JournalError) -> Bool {
    let time: Timestamp = failure.notice.time
    for subject in failure.subjects {
      for run in try await store.runs(subject.query(limit: Self.horizon, activeSince: time))
      where await verdicts(of: run).contains(where: {
        $0.isSuccess && $0.time > time && $0.subjects.contains(subject)
      }) {
        return true
      }
    }
    return false
  }

  /// Nil if the success mends nothing, or if the failure is back by now.
  private func recovery(_ success: Verdict, after own: [Verdict], _ state: RunState)
    async throws(JournalError) -> DueMessage?
  {
    var message = DueMessage(notice: success.notice, followsOnlyDeaths: true)
    message.notice.text += " · recovered"
    for subject in success.subjects {
      let others = try await history(of: subject, around: success, state)
      if let last = others.last(where: { !$0.isDeath }), !last.isSuccess, last.time > success.time {
        continue
      }
      let standing: [Verdict] =
        Array(others.filter { $0.time <= success.time }.reversed().prefix { !$0.isSuccess })
        + own.filter { $0.subjects.contains(subject) }
      if !standing.isEmpty { message.subjects.insert(subject) }
      if standing.contains(where: { !$0.isDeath }) { message.followsOnlyDeaths = false }
    }
    return message.subjects.isEmpty ? nil : message
  }

  /// The verdicts of other runs, oldest first, from the last one before the success until now.
  private func history(of subject: Verdict.Subject, around success: Verdict, _ state: RunState)
    async throws(JournalError) -> [Verdict]
  {
    let binding: Binding? = subject == .work(Work(state)) ? state.binding : nil
    func verdicts(on run: RunSummary) async -> [Verdict] {
      guard run.id != success.run.id, run.notStarted?.isOverlap != true else { return [] }
      if let binding, let its = try? await store.bindings(of: run.id),
        its.allSatisfy({ $0.isSurelyOtherWork(than: binding) })
      {
        return []
      }
      return await self.verdicts(of: run).filter { $0.subjects.contains(subject) }
    }
    var since: Timestamp = state.startedAt ?? success.time
    var runs = try await RunCursor(
      subject.query(limit: Self.horizon, before: success.run.id), in: store)
    while let run = try await runs.next() {
      let found = await verdicts(on: run).filter { $0.time <= success.time }
      since = min(since, found.last?.time ?? since)
      if found.contains(where: { !$0.isDeath }) { break }
    }
    var history: [Verdict] = []
    for run in try await store.runs(subject.query(limit: Self.horizon, activeSince: since)) {
      history = await verdicts(on: run) + history
    }
    return history.sorted { $0.time < $1.time }
  }

  /// Whether the schedule's previous run has failed for the same cause on the same day in UTC, and nothing has mended that.
  private func isRepeated(_ failure: Verdict) async throws(JournalError) -> Bool {
    let (run, today) = (failure.run, failure.time.startOfDay)
    guard run.isScheduled else { return false }
    let previous = RunQuery(limit: 10, before: run.id, activeSince: today) {
      $0.identity == run.identity && $0.operator == run.operator && $0.notStarted?.isPlanned != true
    }
    var earlier: [Verdict] = []
    for other in try await store.runs(previous)
    where earlier.isEmpty && other.notStarted?.isOverlap != true {
      earlier = await verdicts(of: other).filter { !$0.isDeath && $0.time <= failure.time }
    }
    let same = earlier.last {
      $0.notice.trouble == failure.notice.trouble && $0.subjects == failure.subjects
    }
    guard let same, same.time >= today else { return false }
    let active = RunQuery(activeSince: same.time) { $0.identity == run.identity && $0.hasStarted }
    for other in try await store.runs(active) {
      let isMended = await verdicts(of: other).contains {
        $0.isSuccess && (same.time...failure.time).contains($0.time)
          && $0.subjects.isSuperset(of: failure.subjects)
      }
      if isMended { return false }
    }
    return true
  }

  /// None for an unreadable run, which must not silence another.
  private func verdicts(of run: RunSummary) async -> [Verdict] {
    if run.state == .ended(.succeeded), let end = run.ended,
      (try? await store.bindings(of: run.id))?.count == 1,
      let source = try? await store.source(of: run.id),
      let success = Verdict.success(of: source, at: end)
    {
      return [success]
    }
    guard let notices = try? await messenger.read(run.id, upTo: run.eventCount) else { return [] }
    return Verdict.all(of: notices, isInterrupted: run.state == .interrupted)
  }
}

extension Binding {
  /// Spares reading the plan and the events of most runs that have done other work.
  fileprivate func isSurelyOtherWork(than other: Binding) -> Bool {
    if (selection == nil) != (other.selection == nil) { return true }
    return givenInputs?.contains { inputs[$0] != other.inputs[$0] ?? inputs[$0] } == true
  }
}
