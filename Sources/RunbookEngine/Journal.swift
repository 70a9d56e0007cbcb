import RunbookCore

/// One run's append-only record, as its owner sees it.
///
/// Whoever holds a `Journal` owns the run: the lock is taken when it is opened and every append
/// asserts the owner's epoch.
package protocol Journal: Sendable {
  /// Appends in order, in one transaction, and returns when it will survive a power cut.
  ///
  /// Nothing that depends on an entry may happen before this returns. On an error nothing of the
  /// batch is in the journal and the run must stop.
  func append(_ entries: [JournalEntry]) async throws(JournalError)

  /// The journaled bytes of an attempt's stream, in order, at most `limit` from the start.
  func output(
    of key: AttemptKey, _ stream: OutputStream, limit: Int
  ) async throws(JournalError) -> [UInt8]

  /// The pending requests of other processes (`approve`, `deny`, `stop`, `cancel`). `append` marks a request as
  /// handled in the same transaction as the event that results from it.
  func requests() async throws(JournalError) -> [OperatorRequest]

  /// Rejects requests that the run is not waiting for, so that they can't answer a later question. The
  /// requester sees the refusal.
  func refuse(_ requests: [Int]) async throws(JournalError)

  /// Offers the state after all appended entries, which may spare readers from replaying them. Never fails.
  func keepSnapshot(of state: RunState) async

  /// Registers a callback that tells the operator why the run is stalled, such as an unreachable database.
  func tell(_ notice: @escaping @Sendable (String) -> Void)

  /// Gives up ownership once earlier appends are done, so that another process can take the run over at once.
  /// A later append throws `superseded`.
  func release() async
}

extension Journal {
  package func keepSnapshot(of state: RunState) async {}
  package func tell(_ notice: @escaping @Sendable (String) -> Void) {}
}

/// A fact to append, with the output bytes that it refers to.
package struct JournalEntry: Hashable, Sendable {
  package var fact: Fact
  /// Only for `outputReceived`: exactly its `length` bytes.
  package var output: [UInt8]
  /// The request that this event answers.
  package var request: Int?

  package init(_ fact: Fact, output: [UInt8] = [], request: Int? = nil) {
    self.fact = fact
    self.output = output
    self.request = request
  }
}

/// What another process asks of a run's owner.
package struct OperatorRequest: Codable, Hashable, Sendable {
  package enum Kind: Codable, Hashable, Sendable {
    /// Names the batch that the person was asked about: the next batch needs its own answer.
    /// With a `mark`, it is refused unless the question still has that mark.
    case approve(Instance, comment: String? = nil, mark: String? = nil)
    case deny(Instance, comment: String? = nil, mark: String? = nil)
    case cancel
    /// A cancel that is refused if it would kill a changing action that the person has not seen.
    case cancelSeen(watermark: Int)
    /// Detach, as after Ctrl-C.
    case stop
    /// Refused unless none of these hosts answers.
    case continueWithout([String])
    case annotate(Annotation)
  }
  package var id: Int
  /// The group in whose name an answer is given, if the question does not name the person.
  package var group: String?
  package var kind: Kind
  package var by: String

  package init(id: Int, kind: Kind, by: String) {
    self.id = id
    self.kind = kind
    self.by = by
  }
}

/// Why the state can't be used. The exit code is 73, or 76 if a lock is held.
package enum JournalError: Error, Hashable, Sendable {
  case notFound(path: String)
  /// No run matches the name. The name is nil if none was given and there are no runs.
  case noSuchRun(String?, suggestions: [String])
  case ambiguousRun(String, matches: [String])
  case notWritable(path: String, reason: String)
  case full(path: String)
  case damaged(path: String, detail: String)
  case newerVersion(path: String, found: Int, supported: Int)
  case networkFilesystem(path: String, kind: String)
  /// Another user owns the directory, or a file of it.
  case foreign(path: String, owner: String)
  /// The journal is tracked by git and so is not trusted: the author of any commit could have written it.
  case tracked(path: String)
  case busy(path: String, seconds: Int)
  /// The database does not answer, or can only be read.
  case away(place: String, reason: String)
  /// The database's address, role or privileges are wrong: waiting will not help.
  case misconfigured(place: String, reason: String, remedy: String)
  /// Another process owns the run.
  /// - Parameter machine: nil for this one.
  case owned(run: String, process: Int, isStopped: Bool, machine: String? = nil)
  /// Another run holds a lock that this run needs.
  case lockHeld(name: String, run: String)
  /// The run was copied to another store and continues there.
  case copied(run: String, to: String)
  /// The owner's epoch is not the newest any more.
  case superseded(run: String, epoch: Int)
  /// The hosts know more than the journal: it is an older copy.
  case outdated(run: String, detail: String)
  /// A host that the run has used has no state of the run left. Either the journal is an old copy of a run
  /// that has ended, or the host was reinstalled.
  case forgotten(run: String, host: String)
  case other(String)
}

extension OperatorRequest {
  /// The stored `by` of an answer in a group's name. No name has a tab, so an older owner refuses it.
  package static func sender(_ person: String, of group: String?) -> String {
    person + (group.map { "\t" + $0 } ?? "")
  }

  package init(id: Int, kind: Kind, sender: String) {
    let parts: [String] = sender.pieces(between: "\t", maxSplits: 1)
    self.init(id: id, kind: kind, by: parts.first ?? "")
    group = parts.dropFirst().first
  }
}
