import RunbookCore
import RunbookEngine
import Synchronization

/// The journal of a run that this process owns.
///
/// A class because it holds the ownership, until `release()` or the last reference goes away. The store's
/// thread commits waiting appends together, in order of arrival.
package final class RunJournal: Journal {
  private let run: String
  /// This owner's epoch; every commit asserts that it is still the newest.
  private let epoch: Int
  private let backend: any Backend
  private let thread: JournalThread
  private let ownership: any Ownership
  private let queue = Mutex(AppendQueue())
  /// Touched by the store's thread only, one commit at a time.
  private let chain: Mutex<ChainWriter>

  init(
    run: String, epoch: Int, backend: any Backend, thread: JournalThread,
    ownership: any Ownership, head: ChainHead, beginning: Beginning?
  ) {
    self.run = run
    self.epoch = epoch
    self.backend = backend
    self.thread = thread
    self.ownership = ownership
    chain = Mutex(ChainWriter(run: run, epoch: epoch, head: head, beginning: beginning))
  }

  package func append(_ entries: [JournalEntry]) async throws(JournalError) {
    guard !entries.isEmpty else { return }
    let result: Result<Void, JournalError> = await withCheckedContinuation { continuation in
      let mustSchedule = queue.withLock {
        $0.add(WaitingAppend(entries: entries, continuation: continuation))
      }
      if mustSchedule { thread.perform { self.commitNext() } }
    }
    try result.get()
  }

  package func output(
    of key: AttemptKey, _ stream: OutputStream, limit: Int
  ) async throws(JournalError) -> [UInt8] {
    try await thread.run { [self] () throws(JournalError) in
      let (head, last) = chain.withLock { ($0.head.number, $0.last) }
      guard let head else { return [] }
      let bytes = { @Sendable (number: Int, db: any Database) in
        try OutputRows.bytes(of: OutputName(run: number, key: key, stream: stream), limit, db)
      }
      guard ownership.mayLoseCommits else { return try backend.read { try bytes(head, $0) } }
      // A read could reach a lagging replica, or a primary that lost commits: rewrite those, then read.
      return try backend.write { [ownership] db in
        try bytes(try last?.insert(db, as: ownership).number ?? head, db)
      }
    }
  }

  package func requests() async throws(JournalError) -> [OperatorRequest] {
    try await thread.run { [self] () throws(JournalError) in
      guard let number = chain.withLock({ $0.head.number }) else { return [] }
      if ownership.isLost { throw .superseded(run: run, epoch: epoch) }
      return try backend.read { db in
        try RequestRows.waiting(run: number, db)
      }
    }
  }

  package func refuse(_ requests: [Int]) async throws(JournalError) {
    try await thread.run { [self] () throws(JournalError) in
      try backend.write { db in
        for request in requests { try RequestRows.refuse(request, db) }
      }
    }
  }

  package func keepSnapshot(of state: RunState) async {
    // A snapshot only saves time. If the state can't be written any more, the next commit reports that.
    try? await thread.run { [self] () throws(JournalError) in
      let head: ChainHead = chain.withLock { $0.head }
      guard head.sequence >= SnapshotRows.fewestEvents, !ownership.isLost,
        let body = state.snapshot
      else { return }
      try backend.write { db in try SnapshotRows.replace(with: body, at: head, db) }
    }
  }

  package func tell(_ notice: @escaping @Sendable (String) -> Void) { ownership.tell(notice) }

  package func release() async {
    await withCheckedContinuation { continuation in
      thread.perform {
        self.ownership.release()
        continuation.resume()
      }
    }
  }

  /// Commits as many waiting appends as fit into one transaction. Runs on the store's thread.
  private func commitNext() {
    let (group, hasMore) = queue.withLock { $0.takeGroup() }
    let result = commit(group)
    for waiting in group { waiting.continuation.resume(returning: result) }
    if hasMore { thread.perform { self.commitNext() } }
  }

  private func commit(_ group: [WaitingAppend]) -> Result<Void, JournalError> {
    if ownership.isLost {
      return .failure(.superseded(run: run, epoch: epoch))
    }
    return chain.withLock { chain in
      Result { () throws(JournalError) in
        // Encoding and hashing come before the write lock is taken.
        let batch = chain.batch(group.flatMap(\.entries))
        let head = try backend.write { [ownership] in try batch.insert($0, as: ownership) }
        chain.wrote(batch, head, mayBeLost: ownership.mayLoseCommits)
      }
    }
  }
}

/// An append whose caller waits for its commit.
struct WaitingAppend: Sendable {
  var entries: [JournalEntry]
  var continuation: CheckedContinuation<Result<Void, JournalError>, Never>

  var size: Int { entries.reduce(0) { $0 + $1.output.count } }
}

/// Appends that wait, oldest first. It can't grow without bound: each caller waits for its own append.
struct AppendQueue: Sendable {
  private var waiting: [WaitingAppend] = []
  private var isScheduled = false

  /// Bounds of one transaction; a single append may be larger.
  private static let mostEntries = 4096
  private static let mostBytes = 8 << 20

  /// - Returns: true if the caller must schedule the next commit.
  mutating func add(_ append: WaitingAppend) -> Bool {
    waiting.append(append)
    defer { isScheduled = true }
    return !isScheduled
  }

  /// The appends of the next transaction, and whether there are more, to be committed next.
  mutating func takeGroup() -> ([WaitingAppend], hasMore: Bool) {
    var entries = 0
    var bytes = 0
    var end = 0
    while end < waiting.count {
      entries += waiting[end].entries.count
      bytes += waiting[end].size
      guard end == 0 || entries <= Self.mostEntries && bytes <= Self.mostBytes else { break }
      end += 1
    }
    let group = Array(waiting[..<end])
    waiting.removeFirst(end)
    isScheduled = !waiting.isEmpty
    return (group, isScheduled)
  }
}
