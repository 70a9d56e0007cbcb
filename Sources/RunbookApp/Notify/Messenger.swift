import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Sends the `notify` messages of runs, derived from their journals.
///
/// Any process that uses the state may send them: the run's own, `serve` or `standby`. The first to take the
/// lease on a receiver sends the message. If it dies, another takes over, so a message may arrive twice with
/// the same id. No run waits for a message.
///
/// A class because it caches the events that it has read.
@MainActor package final class Messenger {
  private let store: any RunStore
  private let state: String
  private let precedence: Int
  private let say: (String) -> Void
  private let clock = SystemClock()
  private var runs: [String: Notices] = [:]
  /// When each of those was last needed.
  private var used: [String: Timestamp] = [:]
  /// Receivers with a message in flight, as `[run, receiver number]`.
  private var atWork: Set<[String]> = []
  /// Receivers whose address can't be read on this machine, and when to try again.
  private var resting: [[String]: Timestamp] = [:]
  /// Addresses that have sent `Retry-After`, which holds for the messages of all runs.
  private var throttled: [String: Timestamp] = [:]
  /// Runs whose owner died, and when this process first noticed.
  private var lost: [String: Timestamp] = [:]
  /// Problems already reported, so that each is reported once.
  private var complaints: Set<String> = []
  private var lacksCurl = false
  /// Send the messages of no other run.
  private var only: String?
  private var rounds: Task<Void, Never>?

  /// Milliseconds that a process has for one message.
  private static let lease = 60_000
  /// An undelivered message is dropped after this many milliseconds.
  private static let patience = 24 * 3_600_000

  /// - Parameters:
  ///   - state: the location of the state, used to find the web page's address for links.
  ///   - precedence: milliseconds for which a message that fails with status 500 holds back the next.
  ///   - run: the one that this process drives. If a service has started it, that sends the others' messages.
  ///   - say: reports to the operator why messages can't be sent.
  package init(
    _ store: any RunStore, state: String, precedence: Int = 60_000, for run: String? = nil, say: @escaping (String) -> Void
  ) {
    self.precedence = precedence
    only = Person.isServed || Person.isStandby ? run : nil
    self.store = store
    self.state = state
    self.say = say
  }

  /// - Parameter isUrgent: false to poll slowly, when only messages left by other processes are expected.
  package func start(isUrgent: Bool) {
    rounds = Task {
      while !Task.isCancelled {
        await tell()
        await clock.sleep(until: clock.now() + (isUrgent ? 500 : 10_000))
      }
    }
  }

  /// Spends a few seconds on the last messages of a run. The next process sends any that remain.
  package func finish(_ run: String) async {
    rounds?.cancel()
    let (deadline, deadlineForOthers) = (clock.now() + 5_000, clock.now() + 1_000)
    repeat {
      // `tell` skips a receiver with a message in flight, so only a round that began idle proves
      // that all is sent.
      let wasIdle = !isTelling(run)
      await tell()
      // A message of another run that is cut off now would come a minute late, and maybe twice.
      if wasIdle, atWork.isEmpty || !isTelling(run) && clock.now() > deadlineForOthers { return }
      if wasIdle, !isTelling(run) { only = run }
      await clock.sleep(until: clock.now() + 50)
    } while clock.now() < deadline
  }

  private func isTelling(_ run: String) -> Bool { atWork.contains { $0[0] == run } }

  /// Starts sending every message that is due.
  private func tell() async {
    // Ignore store errors: the code that depends on the state reports them.
    guard !lacksCurl, let receivers = try? await store.untold() else { return }
    let now = clock.now()
    forgetOldRuns(at: now)
    for receiver in receivers where receiver.until <= now && only ?? receiver.run == receiver.run {
      let key = [receiver.run, String(receiver.number)]
      guard !atWork.contains(key), resting[key] ?? now <= now else { continue }
      // Start nothing after the loop is cancelled: `finish` would not wait for it.
      guard let notices = try? await read(receiver.run, upTo: receiver.last),
        var due = try? await due(notices, to: receiver), !Task.isCancelled, !atWork.contains(key)
      else { continue }
      if due.isEmpty, !notices.isLeft {
        // While the run has an owner, more messages may follow.
        guard await isLost(receiver.run) else { continue }
        due = [DueMessage(failure: notices.death, in: notices.state)]
        due[0].isDeath = true
      }
      atWork.insert(key)
      Task { [due] in
        try? await tell(receiver, due, notices)
        atWork.remove(key)
      }
    }
  }

  /// A server would otherwise keep every run of the year.
  private func forgetOldRuns(at now: Timestamp) {
    used = used.filter { now < $0.value + 120_000 }
    runs = runs.filter { used[$0.key] != nil }
    lost = lost.filter { used[$0.key] != nil }
    resting = resting.filter { now < $0.value }
  }

  private var alarms: Alarms { Alarms(store: store, messenger: self) }

  /// The messages that the receiver wants and has not had.
  private func due(_ notices: Notices, to receiver: ReceiverPosition) async throws(JournalError) -> [DueMessage] {
    guard notices.state.plan.receivers?.dropFirst(receiver.number).first?.isForFailures == true
    else { return notices.all.filter { $0.event > receiver.event }.map { DueMessage(notice: $0) } }
    return try await alarms.due(of: notices, after: receiver.event)
  }

  /// Whether the run has been interrupted for over a minute. One that is resumed sooner needs no message.
  private func isLost(_ run: String) async -> Bool {
    guard let summary = try? await store.summary(of: run), summary.state == .interrupted else {
      lost[run] = nil
      return false
    }
    let since = lost[run] ?? clock.now()
    lost[run] = since
    return clock.now() > since + 60_000
  }

  /// Sends a message that reports no event. False if it should be tried again.
  func send(_ notice: Notice, of notices: Notices, to receiver: ReceiverDeclaration) async -> Bool {
    guard let (address, destination) = await destination(of: receiver, notices.state) else { return false }
    // A pager escalates by itself, and a reminder would reopen an incident that is resolved.
    if destination.isPager, notice.kind == .reminds || notice.trouble == nil { return true }
    guard throttled[address].map({ $0 <= clock.now() }) ?? true else { return false }
    return await send(DueMessage(failure: notice, in: notices.state), of: notices.state, to: destination).isSettled
  }

  func knows(_ run: String) -> Bool { runs[run] != nil }

  func read(_ run: String, upTo last: Int) async throws(JournalError) -> Notices {
    used[run] = clock.now()
    if runs[run] == nil {
      let source = try await store.source(of: run)
      runs[run] = runs[run] ?? Notices(plan: source.plan, binding: source.binding)
    }
    while let event = runs[run]?.event, event < last {
      let page = try await store.facts(of: run, after: event, limit: 1000)
      if page.isEmpty { break }
      for stored in page where stored.sequence > runs[run]?.event ?? 0 {
        runs[run]?.take(stored.fact)
      }
    }
    guard let notices = runs[run] else { throw .noSuchRun(run, suggestions: []) }
    return notices
  }

  /// - Parameter due: empty if none of the remaining events needs a message.
  private func tell(
    _ receiver: ReceiverPosition, _ due: [DueMessage], _ notices: Notices
  ) async throws(JournalError) {
    func pass(to event: Int) async throws(JournalError) {
      var told = receiver
      (told.event, told.until) = (event, Timestamp(milliseconds: 0))
      _ = try await store.move(receiver, to: told)
    }
    guard let next = due.first, next.notice.time > clock.now() + -Self.patience,
      let declared = notices.state.plan.receivers?.dropFirst(receiver.number).first
    else { return try await pass(to: due.first?.notice.event ?? notices.event) }
    if try await alarms.mustWait(next, of: receiver.run, to: declared) { return }
    guard let (address, destination) = await destination(of: declared, notices.state) else {
      resting[[receiver.run, String(receiver.number)]] = clock.now() + 60_000
      return
    }
    // Only the address says whether this is a pager, which takes nothing but failures and recoveries. It is also told of the
    // recovery from a death, since it ignores one that it does not know.
    var wanted = destination.isPager ? due : due.filter { !$0.followsOnlyDeaths }
    if destination.isPager, next.subjects.isEmpty {
      wanted = try await alarms.due(of: notices, after: receiver.event)
      if let first = wanted.first, try await alarms.mustWait(first, of: receiver.run, to: declared) { return }
    }
    // Nothing would resolve the incident of a death whose recovery is past.
    if destination.isPager, next.isDeath, try await alarms.isMended(next) { wanted = [] }
    if wanted.isEmpty { return try await pass(to: due[due.count - 1].notice.event) }
    var held = receiver
    if let until = throttled[address], until > clock.now() {
      held.until = until
      _ = try await store.move(receiver, to: held)
      return
    }
    held.until = clock.now() + Self.lease
    guard try await store.move(receiver, to: held) else { return }
    let (event, until) = await deliver(wanted, of: notices.state, to: destination, at: address, declared)
    var told = receiver
    (told.event, told.until) = (event ?? receiver.event, until ?? Timestamp(milliseconds: 0))
    _ = try await store.move(held, to: told)
  }

  /// Sends the first message. Returns the last event that is dealt with, or else when to try again.
  private func deliver(
    _ due: [DueMessage], of state: RunState, to destination: Receiver, at address: String, _ declared: ReceiverDeclaration
  ) async -> (event: Int?, until: Timestamp?) {
    let notice = due[0].notice
    let age = clock.now().milliseconds - notice.time.milliseconds
    let failed = "\(destination.name) delivery failed: the receiver in \(declared.origin.place)"
    switch await send(due[0], of: state, to: destination) {
    case .lacksCurl:
      lacksCurl = true
      complain(once: "notifications can't be sent (`notify`): curl is not installed")
      return (nil, nil)
    case .accepted(let warning):
      if let warning { complain(once: "\(failed) \(warning); the others have the message") }
      return (notice.event, nil)
    case .refused(let problem):
      complain(once: "\(failed) \(problem); the message is dropped")
      return (notice.event, nil)
    case .failed(let problem, let retryAfter, let mayBeMessage):
      // Only the next message can tell whether the trouble is with this one. A pager's recovery is no substitute for it.
      if mayBeMessage, age > precedence, !destination.isPager, let later = due.dropFirst().first,
        await send(later, of: state, to: destination).isAccepted
      {
        complain(once: "\(failed) \(problem); the message is dropped")
        return (later.notice.event, nil)
      }
      complain(once: "\(failed) \(problem); retrying for up to a day")
      // Back off: the older the message, the longer the pause.
      let until = clock.now() + (retryAfter.map { max($0, 1_000) } ?? min(max(age / 2, 2_000), 600_000))
      if retryAfter != nil { throttled[address] = until }
      return (nil, until)
    }
  }

  private func send(_ message: DueMessage, of run: RunState, to destination: Receiver) async -> Delivery {
    let page = try? await InvitationStore(store, state: state).read().address
    let link = page.map { $0 + (RunID.isValid(run.runID) ? Markup.address("run", run.runID) : Markup.address("schedules")) }
    switch destination {
    case .chat(let webhook):
      let chat = ChatMessage(message.notice, of: run, link: link)
      return await blocking { webhook.post(chat) }
    case .mail(let relay):
      let (mail, machine) = (MailMessage(message, of: run, link: link), Person.current.machine)
      return await blocking { relay.send(mail, from: machine) }
    // Whoever has typed an `exec` sees its result.
    case .pager where run.binding.command != nil: return .accepted()
    case .pager(let pager):
      guard let events = try? await PagerEvent.all(for: message, of: run, link: link, in: store) else {
        return .failed("can't be told while the state is unusable")
      }
      return await blocking { pager.send(events) }
    }
  }

  private func complain(once text: String) {
    if complaints.insert(text).inserted { say(text) }
  }

  /// Nil if its address can't be built here.
  private func destination(
    of receiver: ReceiverDeclaration, _ state: RunState
  ) async -> (address: String, destination: Receiver)? {
    do throws(Receiver.Problem) {
      let address = try await receiver.url(in: state)
      return (address, try Receiver(address))
    } catch {
      complain(once: "can't notify the receiver in \(receiver.origin.place): \(error.text)")
      return nil
    }
  }
}
