import Dispatch
import Glibc
import RunbookCore
import RunbookEngine
import Synchronization

/// Stores runs in a PostgreSQL database shared by any number of machines.
///
/// The owner of a run holds a lease and renews it; once it expires, any process may take the run. Every
/// commit checks the owner, the epoch and the last event, so a superseded owner can't change anything. No
/// session state outlives a transaction, so PgBouncer may pool by session or by transaction.
final class PostgresBackend: Backend {
  private let address: PostgresAddress
  private let connection = Mutex<PostgresDatabase?>(nil)
  private let listeners = Mutex(Listeners())

  private struct Listeners {
    /// Runs that this process owns.
    var owned = 0
    /// An outage has been reported, and its end has not.
    var isAway = false
    var tell: (@Sendable (String) -> Void)?
  }

  /// How long a lease lasts without renewal, in milliseconds.
  static let lease = 15_000

  init(_ address: PostgresAddress, forWriting: Bool) throws(JournalError) {
    self.address = address
    guard !address.hasPasswordInHost else {
      throw PostgresSetup.mistake(PostgresAddress.unescaped, at: address.shown)
    }
    do {
      try prepareSchema(forWriting: forWriting)
    } catch {
      throw PostgresSetup.diagnose(opening: error)
    }
  }

  private func prepareSchema(forWriting: Bool) throws(JournalError) {
    let found = try attempt(isForWriting: forWriting) { db in
      try db.transaction(.reading) { try PostgresSchema.version(db) }
    }
    if found == Schema.version { return }
    if found == 0, !forWriting { throw .notFound(path: address.shown) }
    do throws(JournalError) {
      try attempt { db in
        try db.transaction(.writing) { try PostgresSchema.migrate(db, address.shown) }
      }
    } catch {
      // Migration fails on a replica, for example, but a reader can use the older schema.
      if forWriting || found > Schema.version { throw error }
    }
  }

  func read<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success {
    try patiently(isForWriting: false) { db in try db.transaction(.reading) { try work(db) } }
  }

  func write<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success {
    try patiently { db in try db.transaction(.writing) { try work(db) } }
  }

  /// Retries while the database is unavailable. The owner of a run can afford to wait long: its actions keep
  /// running on the hosts, nothing new starts without a commit, and no other process can take the run.
  private func patiently<Success: Sendable>(
    isForWriting: Bool = true, _ work: @Sendable (PostgresDatabase) throws -> Success
  ) throws(JournalError) -> Success {
    var firstFailure: ContinuousClock.Instant?
    while true {
      do throws(JournalError) {
        let result = try attempt(isForWriting: isForWriting, work)
        // Only a write proves that the outage is over: a replica answers reads throughout.
        if isForWriting, setAway(false) { tell("the state is reachable again") }
        return result
      } catch {
        guard case .away(_, let reason) = error else { throw error }
        let owns = listeners.withLock { $0.owned > 0 }
        let start = firstFailure ?? .now
        firstFailure = start
        let waited = ContinuousClock.now - start
        guard waited < (owns ? .seconds(600) : .seconds(5)) else { throw error }
        if waited > .seconds(1), setAway(true) {
          tell(
            "the state at \(address.shown) is not responding (\(reason)): nothing new starts until it is back"
          )
        }
        usleep(200_000)
      }
    }
  }

  /// Returns true if the value changed.
  private func setAway(_ isAway: Bool) -> Bool {
    listeners.withLock { listeners in
      defer { listeners.isAway = isAway }
      return listeners.isAway != isAway
    }
  }

  private func tell(_ notice: String) { listeners.withLock(\.tell)?(notice) }

  private func attempt<Success: Sendable>(
    isForWriting: Bool = true, _ work: @Sendable (PostgresDatabase) throws -> Success
  ) throws(JournalError) -> Success {
    try JournalError.mappingErrors(path: address.shown) {
      try connection.withLock { connection in
        let db = try connection ?? connect(isForWriting: isForWriting)
        connection = db
        do {
          return try Self.waitingForLocks(db, work)
        } catch let error as PostgresError where error.isTransient {
          connection = nil
          throw error
        }
      }
    } own: { error in
      (error as? PostgresError)?.journalError(address.shown)
    }
  }

  /// Repeats a transaction that timed out on a lock, whose holder may be a lost machine.
  private static func waitingForLocks<Success: Sendable>(
    _ db: PostgresDatabase, _ work: @Sendable (PostgresDatabase) throws -> Success
  ) throws -> Success {
    let deadline = ContinuousClock.now + PostgresDatabase.patience
    while true {
      do {
        return try work(db)
      } catch let error as PostgresError where error.isLockTimeout && .now < deadline {
        AbandonedTransactions.terminate(db)
      }
    }
  }

  /// Prefers the primary; a reader falls back to a replica.
  private func connect(isForWriting: Bool) throws -> PostgresDatabase {
    do {
      return try PostgresDatabase(address)
    } catch {
      if isForWriting { throw error }
      return try PostgresDatabase(address, isForWriting: false)
    }
  }

  func own(_ run: String, isNew: Bool) throws(JournalError) -> any Ownership {
    try own(run, isNew: isNew, drives: true)
  }

  /// - Parameter drives: false if this process only reserves the run for another, and so need not wait out
  ///   long outages or a locked row.
  private func own(
    _ run: String, isNew: Bool, drives: Bool
  ) throws(JournalError) -> any Ownership {
    let ownership = LeaseOwnership(self, run, drives: drives)
    var epoch = 0
    if !isNew {
      let reserved = getenv(Reservation.variable).map { String(cString: $0) }
      let taken = try write { [word = ownership.word] db in
        let owner = try db.first(
          "SELECT head.owner FROM head JOIN run ON run.number = head.run WHERE run.id = ?", run
        ) { try $0.optional(0, $0.text) }
        // If the owner ran on this machine and has died, don't wait for its lease to expire.
        let gone = owner.flatMap(\.self).flatMap { LeaseHolder($0).isGone ? $0 : nil }
        return try db.first(
          """
          UPDATE head SET owner = ?, lease_until = \(Self.leaseEnd)
          WHERE run = (
            SELECT run FROM head WHERE run = (SELECT number FROM run WHERE id = ?)
            FOR NO KEY UPDATE \(drives ? "" : "SKIP LOCKED")
          ) AND (
            owner IS NULL OR owner = ? OR owner = ? OR owner = ? OR lease_until < \(PostgresSQL.now))
          RETURNING epoch
          """, word, run, word, reserved, gone
        ) { try $0.int(0) }
      }
      guard let taken else {
        let owner = try owners(of: [run])[run]
        throw .owned(
          run: run, process: owner?.process ?? 0, isStopped: owner?.isStopped ?? false,
          machine: owner?.machine)
      }
      epoch = taken
    }
    if drives { listeners.withLock { $0.owned += 1 } }
    ownership.begin(epoch + 1)
    return ownership
  }

  func reserve(_ run: String) throws(JournalError) -> (any Ownership)? {
    do throws(JournalError) {
      return try own(run, isNew: false, drives: false)
    } catch .owned {
      try attempt { AbandonedTransactions.terminate($0) }
      return nil
    }
  }

  func owners(of runs: [String]) throws(JournalError) -> [String: RunOwner] {
    let all = try read { db in
      try db.all(
        """
        SELECT (SELECT id FROM run WHERE number = head.run), owner FROM head
        WHERE owner IS NOT NULL AND lease_until >= \(PostgresSQL.now)
        """
      ) { (try $0.text(0), try $0.text(1)) }
    }
    return Dictionary(all.map { ($0, LeaseHolder($1)) }) { $1 }.filter { !$1.isGone }
      .mapValues(\.owner)
  }

  /// Includes an owner whose lease has expired.
  func holder(of run: String) throws(JournalError) -> RunOwner? {
    let word = try read { db in
      try db.first(
        "SELECT head.owner FROM head JOIN run ON run.number = head.run WHERE run.id = ?", run
      ) { try $0.optional(0, $0.text) }
    }
    return word.flatMap(\.self).map(LeaseHolder.init).flatMap { $0.isGone ? nil : $0.owner }
  }

  fileprivate static let leaseEnd = "\(PostgresSQL.now) + \(lease)"

  fileprivate func listen(_ tell: @escaping @Sendable (String) -> Void) {
    listeners.withLock { $0.tell = tell }
  }

  /// Tries only once: if the database is unavailable, the lease simply expires.
  fileprivate func giveBack(_ word: String, drives: Bool) {
    if drives { listeners.withLock { $0.owned -= 1 } }
    _ = try? attempt { db in
      try db.transaction(.writing) {
        try db.run("UPDATE head SET owner = NULL, lease_until = NULL WHERE owner = ?", word)
      }
    }
  }
}

/// A lease on a run, renewed until it is given back.
private final class LeaseOwnership: Ownership {
  /// Identifies this owner uniquely.
  let word = LeaseHolder.next
  private let backend: PostgresBackend
  private let run: String
  private let drives: Bool
  private enum Standing { case toBegin, held, lost, givenBack }
  private let standing = Mutex(Standing.toBegin)
  private let queue = DispatchQueue(label: "lease")

  init(_ backend: PostgresBackend, _ run: String, drives: Bool) {
    self.backend = backend
    self.run = run
    self.drives = drives
  }

  deinit { release() }

  /// - Parameter epoch: the one that this owner writes with.
  func begin(_ epoch: Int) {
    standing.withLock { $0 = .held }
    renewLater(epoch)
  }

  private func renewLater(_ epoch: Int) {
    queue.asyncAfter(deadline: .now() + .milliseconds(PostgresBackend.lease / 4)) { [weak self] in
      guard let self, !isLost else { return }
      renew(epoch)
      renewLater(epoch)
    }
  }

  /// After a failover the database may have no record of this owner. So the lease counts as lost only if
  /// another owner has taken the run.
  private func renew(_ epoch: Int) {
    let isLost = try? backend.write { [run, word] db in
      // Losing a renewal is harmless, so don't wait for the disk.
      try db.run("SELECT set_config('synchronous_commit', 'off', true)")
      try db.run(
        """
        UPDATE head SET lease_until = \(PostgresBackend.leaseEnd)
        WHERE run = (SELECT number FROM run WHERE id = ?) AND owner = ?
        """, run, word)
      // No row does not mean lost: a new run has none before its first commit.
      return try db.first(
        """
        SELECT 1 FROM head JOIN run ON run.number = head.run
        WHERE run.id = ? AND (epoch > ? OR owner <> ? AND lease_until >= \(PostgresSQL.now))
        """, run, epoch, word
      ) { _ in true } ?? false
    }
    if isLost == true { standing.withLock { if $0 == .held { $0 = .lost } } }
  }

  func assert(_ number: Int, _ db: any Database) throws -> Bool {
    try db.first(
      """
      UPDATE head SET owner = ?, lease_until = \(PostgresBackend.leaseEnd)
      WHERE run = ? AND (owner = ? OR owner IS NULL OR lease_until < \(PostgresSQL.now)) RETURNING run
      """, word, number, word
    ) { _ in true } ?? false
  }

  func release() {
    let was = standing.withLock { standing in
      defer { standing = .givenBack }
      return standing
    }
    if was == .held || was == .lost { backend.giveBack(word, drives: drives) }
  }

  var isLost: Bool { standing.withLock { $0 != .held } }
  var mayLoseCommits: Bool { true }
  func tell(_ notice: @escaping @Sendable (String) -> Void) { backend.listen(notice) }
}

/// The holder of a lease, stored in the database as `PROCESS MACHINE SPACE NUMBER`.
private struct LeaseHolder {
  private let process: Int
  private let machine: String
  private let isHere: Bool

  init(_ word: String) {
    let parts = word.split(separator: " ").map(String.init)
    process = parts.first.flatMap { Int($0) } ?? 0
    machine = parts.count > 1 ? parts[1] : ""
    isHere = parts.count > 2 && parts[2] == Self.space
  }

  /// The holder ran on this machine and has exited.
  var isGone: Bool { isHere && kill(pid_t(truncatingIfNeeded: process), 0) != 0 && errno == ESRCH }

  var owner: RunOwner {
    RunOwner(
      process: process, isStopped: isHere && RunOwner.isStopped(process),
      machine: isHere ? nil : machine)
  }

  /// A new token for this process, made unique by a random number.
  static var next: String {
    "\(getpid()) \(RunOwner.thisMachine) \(space) \(UInt64.random(in: .min ... .max))"
  }

  /// The scope in which pids are comparable: this machine's boot id and PID namespace.
  private static let space: String = {
    var link = [CChar](repeating: 0, count: 64)
    readlink("/proc/self/ns/pid", &link, link.count - 1)
    let boot = contents(of: "/proc/sys/kernel/random/boot_id") ?? ""
    return (boot.prefix(36) + link.prefix { $0 != 0 }.map { Character(Unicode.Scalar(UInt8($0))) })
      .filter { $0.isLetter || $0.isNumber }
  }()
}
