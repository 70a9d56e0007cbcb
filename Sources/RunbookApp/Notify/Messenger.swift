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
        due = [notices.death]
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

  /// The messages that the receiver wants and has not had.
  private func due(_ notices: Notices, to receiver: ReceiverPosition) async throws(JournalError) -> [Notice] {
    let new = notices.all.filter { $0.event > receiver.event }
    guard notices.state.plan.receivers?.dropFirst(receiver.number).first?.isForFailures == true,
      let run = notices.state.description
    else { return new }
    guard new.contains(where: { $0.trouble != nil || $0.kind == .ends }) else { return [] }
    let isRoutine = run.operator.hasPrefix(Schedule.personPrefix)
    let earlier = try await standingFailures(before: run, ofSameStarter: isRoutine)
    return notices.changesOfState(after: earlier, isRoutine: isRoutine).filter { $0.event > receiver.event }
  }

  /// Those of the last run of its runbook that has failed or succeeded.
  private func standingFailures(before run: RunDescription, ofSameStarter: Bool) async throws(JournalError) -> [Notice] {
    let query = RunQuery(limit: 10, before: run.id) {
      $0.identity == run.identity && $0.notStarted?.isPlanned != true && (!ofSameStarter || $0.operator == run.operator)
    }
    for earlier in try await store.runs(query) where earlier.notStarted?.isOverlap != true {
      if earlier.state == .ended(.succeeded) { return [] }
      // An unreadable run must not silence this one.
      guard let notices = try? await read(earlier.id, upTo: earlier.eventCount) else { continue }
      if let failures = notices.standingFailures { return failures }
    }
    return []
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

  /// Posts a message that reports no event. False if it should be tried again.
  func send(_ notice: Notice, of notices: Notices, to receiver: ReceiverDeclaration) async -> Bool {
    guard let address = await address(receiver, notices.state), throttled[address].map({ $0 <= clock.now() }) ?? true,
      case .responded(let response) = await post(notice, of: notices, to: address)
    else { return false }
    return response.isAccepted || response.isRefusal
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
    _ receiver: ReceiverPosition, _ due: [Notice], _ notices: Notices
  ) async throws(JournalError) {
    let next = due.first
    var told = receiver
    told.until = Timestamp(milliseconds: 0)
    guard let notice = next, notice.time > clock.now() + -Self.patience,
      let declared = notices.state.plan.receivers?.dropFirst(receiver.number).first
    else {
      told.event = next?.event ?? notices.event
      _ = try await store.move(receiver, to: told)
      return
    }
    guard let address = await address(declared, notices.state) else {
      resting[[receiver.run, String(receiver.number)]] = clock.now() + 60_000
      return
    }
    if let until = throttled[address], until > clock.now() {
      told.until = until
      _ = try await store.move(receiver, to: told)
      return
    }
    var claimed = receiver
    claimed.until = clock.now() + Self.lease
    guard try await store.move(receiver, to: claimed) else { return }
    let age = clock.now().milliseconds - notice.time.milliseconds
    // Back off: the older the message, the longer the pause.
    let pause = min(max(age / 2, 2_000), 600_000)
    let failed = "webhook delivery failed: the receiver in \(declared.origin.place)"
    switch await post(notice, of: notices, to: address) {
    case .lacksCurl:
      lacksCurl = true
      complain(once: "notifications can't be sent (`notify`): curl is not installed")
    case .noResponse(let problem):
      complain(once: "\(failed) \(problem); retrying for up to a day")
      told.until = clock.now() + pause
    case .responded(let response) where response.isAccepted: told.event = notice.event
    case .responded(let response) where response.isRefusal:
      complain(once: "\(failed) responded with status \(response.status); the message is dropped")
      told.event = notice.event
    case .responded(let response):
      // Status 500 may be about this message or about the receiver. Only the next message can tell.
      if response.status == 500, response.retryAfter == nil, age > precedence,
        let later = due.dropFirst().first,
        case .responded(let next) = await post(later, of: notices, to: address), next.isAccepted
      {
        complain(once: "\(failed) responded with status 500; the message is dropped")
        told.event = later.event
        break
      }
      complain(once: "\(failed) responded with status \(response.status); retrying for up to a day")
      told.until = clock.now() + (response.retryAfter.map { max($0, 1_000) } ?? pause)
      if response.retryAfter != nil { throttled[address] = told.until }
    }
    _ = try await store.move(claimed, to: told)
  }

  private func post(
    _ notice: Notice, of notices: Notices, to address: String
  ) async -> Webhook.Outcome {
    let page = try? await InvitationStore(store, state: state).read().address
    let run = notices.state.runID
    let link = page.map { $0 + (RunID.isValid(run) ? Markup.address("run", run) : Markup.address("schedules")) }
    let message = ChatMessage(notice, of: notices.state, link: link)
    return await blocking { Webhook(address: address).post(message) }
  }

  private func complain(once text: String) {
    if complaints.insert(text).inserted { say(text) }
  }

  /// The receiver's URL, with its secrets read afresh for each message; nil if it can't be built here.
  private func address(_ receiver: ReceiverDeclaration, _ state: RunState) async -> String? {
    let reader = SecretReading(
      state.plan, state.binding, directory: state.description?.directory ?? "")
    var address = ""
    for piece in receiver.address.pieces {
      guard case .name(let name) = piece,
        let secret = receiver.secrets.first(where: { $0.id == name })
      else {
        address += state.text(
          Template([piece]), for: TaskID(""), environment: receiver.environment)
        continue
      }
      do throws(SecretProblem) {
        address += String(decoding: try await reader.read(secret), as: UTF8.self)
      } catch {
        complain(
          once: "can't notify the receiver in \(receiver.origin.place): "
            + "the secret \(error.name) can't be read: \(error.reason)")
        return nil
      }
    }
    let isWhole =
      ["http://", "https://"].contains(where: address.hasPrefix)
      && address.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    if !isWhole {
      complain(
        once:
          "can't notify the receiver in \(receiver.origin.place): its address is not "
          + "an HTTP or HTTPS URL")
    }
    return isWhole ? address : nil
  }
}
