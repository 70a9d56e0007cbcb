import RunbookCore

/// Frees the row locks of a machine that was lost in the middle of a transaction.
///
/// The server's idle timeout covers a loss between two round trips. It does not run while a pipeline or a
/// message is incomplete, and TCP keepalives only reach as far as a pooler. So a process that finds a row
/// locked also terminates the writers that have fallen silent. One that is still alive retries.
enum AbandonedTransactions {
  /// The statement that bounds a transaction. The advisory lock blocks nobody: it marks our writers, so that
  /// no other application's session is ever terminated.
  static func limits(for kind: Transaction) -> String {
    switch kind {
    case .reading:
      "SELECT set_config('idle_in_transaction_session_timeout', '\(Limits.idleReaderSeconds)s', true)"
    case .writing:
      """
      SELECT set_config('idle_in_transaction_session_timeout', '\(Limits.idleWriterSeconds)s', true),
        set_config('lock_timeout', '1s', true), set_config('tcp_keepalives_idle', '5', true),
        set_config('tcp_keepalives_interval', '2', true), set_config('tcp_keepalives_count', '3', true),
        pg_advisory_xact_lock_shared(\(Schema.applicationID), 1)
      """
    }
  }

  /// Best effort: a role may only terminate its own sessions, and those of roles that it is a member of.
  static func terminate(_ db: any Database) {
    try? db.transaction(.reading) {
      try db.run(
        """
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity JOIN pg_locks USING (pid)
        WHERE locktype = 'advisory' AND classid = \(Schema.applicationID) AND objid = 1 AND objsubid = 2
          AND datname = current_database() AND pg_has_role(usesysid, 'USAGE')
          AND wait_event_type = 'Client' AND state_change < clock_timestamp() - interval '\(Limits.idleWriterSeconds)s'
        """)
    }
  }
}
