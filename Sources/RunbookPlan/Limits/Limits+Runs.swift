/// Runs, hosts and the journal.
extension Limits {
  /// The default of `--output-limit`, in whole MiB.
  package static let storedOutputBytes: Int = 64 << 20
  /// For a check without `within`, or an `output from`.
  package static let checkMilliseconds: Int = 60_000
  /// As long as the checksum of a very large file may take.
  package static let checksumMilliseconds: Int = 1_800_000
  /// With less free space only rollbacks start: a status or output that can't be written would be
  /// lost.
  package static let leastFreeBytes: Int = 1 << 20

  /// The tasks of a `step … for GROUP` that are at work on the engine's machine at once.
  package static let tasksOnEngine: Int = 32

  package static let logins: Int = 128
  package static let openSSHLogins: Int = 64
  package static let descriptorsPerLogin: Int = 64
  /// By default, sshd begins to drop connections when ten have not logged in yet (MaxStartups).
  package static let loginsPerServer: Int = 8
  package static let proxiedLoginSeconds: Int = 2
  /// The most bytes of login banner to skip before the nonce.
  package static let bannerBytes: Int = 64 << 10
  /// For the connection, and again for the answer to the handshake.
  package static let connectSeconds: Int = 10

  /// Well below the lease, so that an owner who waits for a lost writer's lock can still renew in
  /// time.
  package static let idleWriterSeconds: Int = 5
  package static let idleReaderSeconds: Int = 60
  /// Journals store fingerprints, so another width would make their secrets seem changed.
  package static let fingerprintBits: Int = 16
  package static let snapshotBytes: Int = 32 << 20
}
