import RunbookCore
import RunbookEngine
import Synchronization

/// An in-memory journal that can simulate a crash of the engine at any event.
package actor MemoryJournal: Journal {
  /// The stored data. A value, so that a run can be resumed from the same point more than once.
  package struct Contents: Sendable {
    package var facts: [Fact] = []
    /// The state of the run after these events; nil if it is not tracked.
    package var state: RunState?
    /// Attempts whose intent is committed.
    package private(set) var intents: [AttemptKey: Attempt] = [:]
    fileprivate var outputs: [AttemptKey: [OutputStream: [UInt8]]] = [:]
    /// The current offset of each stream. It restarts at 0 if the action's output starts over.
    private var offsets: [AttemptKey: [OutputStream: Int]] = [:]

    package init(facts: [Fact] = [], state: RunState? = nil) {
      self.facts = facts
      self.state = state
    }

    package mutating func append(_ entry: JournalEntry) {
      facts.append(entry.fact)
      state?.apply(entry.fact)
      switch entry.fact.event {
      case .attemptStarted(_, let attempt): intents[attempt.key] = attempt
      case .outputReceived(let key, let stream, _, let offset, let length):
        let known = offsets[key]?[stream] ?? 0
        precondition(
          length == entry.output.count && (offset == known || offset == 0),
          "output of \(key) at \(offset), \(known) bytes known")
        offsets[key, default: [:]][stream] = offset + length
        outputs[key, default: [:]][stream, default: []] += entry.output
      default: break
      }
    }
  }

  private nonisolated let kept: Mutex<Contents>
  private var pending: [OperatorRequest] = []
  private var crashAt: Int?
  private let fault: Fault?
  private var watch: Watch?
  private var kill: (@Sendable () -> Void)?
  private var isDue: @Sendable ([Fact]) -> Bool = { _ in true }
  private var hasLostOne = false
  private var notCommitted: [JournalEntry] = []

  /// Called for each commit before the engine acts on it, with the whole contents and the new entries.
  /// Returning false crashes the engine.
  package typealias Watch = @Sendable (Contents, [JournalEntry]) -> Bool

  /// A journal defect that tests inject, to prove that it is detected.
  package enum Fault: Sendable {
    /// The first `taskEnded` is missing when the journal is read again.
    case losesAnEvent
    case changesOutput
    /// Entries are acknowledged, but committed only with the next append.
    case commitsLate
  }

  package init(_ facts: [Fact] = [], fault: Fault? = nil) {
    kept = Mutex(Contents(facts: facts))
    self.fault = fault
  }

  package init(_ contents: Contents) {
    kept = Mutex(contents)
    fault = nil
  }

  package func setWatch(_ watch: Watch?) { self.watch = watch }

  /// Nonisolated, for callers that can't await.
  package nonisolated var contents: Contents { kept.withLock { $0 } }
  package var facts: [Fact] { contents.facts }

  /// Crashes the engine once the journal holds `count` events. The rest of that transaction is lost, as if
  /// the engine were killed between two commits.
  package func crash(at count: Int?) { crashAt = count }

  /// - Parameter kill: called at the crash, to simulate `kill -9`. A failed journal write alone would still
  ///   let the engine clean up on its hosts.
  package func setKills(_ kill: (@Sendable () -> Void)?) { self.kill = kill }

  private func crash() -> JournalError {
    kill?()
    return .other("crash")
  }

  /// - Parameter isDue: decides from the events so far whether the engine sees the request yet.
  package func request(
    _ kind: OperatorRequest.Kind, by person: String,
    when isDue: @escaping @Sendable ([Fact]) -> Bool = { _ in true }
  ) {
    pending.append(OperatorRequest(id: pending.count + 1, kind: kind, by: person))
    self.isDue = isDue
  }

  /// - Parameter step: the request is made when this step has begun; at once where it is nil.
  package func request(
    _ kind: OperatorRequest.Kind, by person: String, during step: StepPath?
  ) {
    request(kind, by: person) { facts in
      step == nil
        || facts.contains { fact in
          if case .attemptStarted(let id, _) = fact.event { id.step == step } else { false }
        }
    }
  }

  package func append(_ new: [JournalEntry]) async throws(JournalError) {
    var entries = new
    if fault == .commitsLate { swap(&entries, &notCommitted) }
    for var entry in entries {
      if isFull { throw crash() }
      if let request = entry.request { pending.removeAll { $0.id == request } }
      if case .taskEnded = entry.fact.event, fault == .losesAnEvent, !hasLostOne {
        hasLostOne = true
        continue
      }
      if fault == .changesOutput { entry.output = entry.output.map { $0 ^ 1 } }
      kept.withLock { $0.append(entry) }
    }
    if isFull { throw crash() }
    if let watch, !watch(contents, entries) { throw crash() }
  }

  private var isFull: Bool {
    crashAt.map { count in kept.withLock { $0.facts.count } >= count } ?? false
  }

  package func output(
    of key: AttemptKey, _ stream: OutputStream, limit: Int
  ) async throws(JournalError) -> [UInt8] {
    Array((contents.outputs[key]?[stream] ?? []).prefix(limit))
  }

  package func refuse(_ requests: [Int]) async throws(JournalError) {
    pending.removeAll { requests.contains($0.id) }
  }

  package func requests() async throws(JournalError) -> [OperatorRequest] {
    pending.isEmpty || isDue(facts) ? pending : []
  }

  package func release() async {}
}
