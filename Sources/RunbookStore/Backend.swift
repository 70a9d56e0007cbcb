import RunbookCore
import RunbookEngine

/// A database that stores runs and tracks their owners. Calls block, so only the journal's own threads make
/// them.
protocol Backend: Sendable {
  /// Does `work` on one snapshot.
  func read<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success

  /// Runs `work` in one transaction. If the connection is lost, `work` runs again, even if the commit
  /// succeeded and only its acknowledgement was lost.
  func write<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success

  /// Makes this process the owner of a new run, or of one without an owner.
  ///
  /// - Throws: `owned` if another process owns the run.
  func own(_ run: String, isNew: Bool) throws(JournalError) -> any Ownership

  /// Reserves a run for a process that is about to be started; nil if another process got it first.
  func reserve(_ run: String) throws(JournalError) -> (any Ownership)?

  /// The processes that drive these runs now.
  func owners(of runs: [String]) throws(JournalError) -> [String: RunOwner]

  /// The process that may still be driving a run in a read-only database, where it can't renew its lease.
  func holder(of run: String) throws(JournalError) -> RunOwner?
}

/// This process's ownership of a run, until `release`.
protocol Ownership: Sendable {
  /// Checks the ownership inside a commit's transaction. False: another process has taken the run.
  ///
  /// - Parameter number: the run's number in the database.
  func assert(_ number: Int, _ db: any Database) throws -> Bool

  /// The token with which a child process takes over the run that was reserved for it.
  var word: String { get }

  /// Gives up the run. This process must not write to it afterwards.
  func release()

  /// The run was released, or another process is known to have taken it.
  var isLost: Bool { get }

  /// The database may lose its newest commits by failing over to a lagging replica.
  var mayLoseCommits: Bool { get }

  /// Registers a callback that tells the operator when the database holds up the run.
  func tell(_ notice: @escaping @Sendable (String) -> Void)
}
