import RunbookCore
import RunbookEngine

/// A byte stream to a `/bin/sh` on a host, nothing more.
///
/// The remote exit status is deliberately left out: libssh2 reports 0 when none arrived
/// (libssh2/libssh2#2515), so it can't be trusted.
package protocol ByteChannel: Sendable {
  /// How long this host may take to answer the handshake, if that is longer than `LinkTiming` allows.
  var patience: Duration { get }
  /// Queues bytes for the remote shell's standard input; never blocks. A closed channel drops them: its
  /// `closed` event has already reported the reason.
  func write(_ bytes: [UInt8])
  /// Returns when at most `limit` bytes are still queued, or the channel is closed. A sender of bulk data
  /// calls this before each piece.
  func drained(to limit: Int) async
  /// Ends the channel and frees what it holds. Safe to call twice.
  func close()
}

/// An event from the remote end. Events arrive in order, on any thread.
package enum ByteChannelEvent: Sendable {
  /// The far shell's standard output.
  case output([UInt8])
  /// The far shell's standard error.
  case error([UInt8])
  /// The last event: the far end or the connection is gone, and why.
  case closed(String)
}

/// A channel that was opened before its host's turn.
package struct EarlyLogin: Sendable {
  let channel: any ByteChannel
  /// Whether the host's name still leads where it did.
  let leadsToHost: @Sendable () async -> Bool
}

/// Opens byte channels: the part in which local, libssh2 and OpenSSH transports differ.
package protocol Dialer: Sendable {
  /// Starts `command` through the login shell of `host` without a terminal.
  func dial(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel
  /// Like `dial`, for a channel that will send so much that speed matters more than the time to connect.
  func dialForBulk(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel
  /// How many calls of `dialEarly` may be underway without holding up other dials.
  var earlyLogins: Int { get }
  /// Like `dial`, but it asks nobody and accepts no new host key. Nil if the host has to wait for its turn.
  func dialEarly(
    _ host: Host, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> EarlyLogin?
  func shutDown() async
}

extension Dialer {
  package var earlyLogins: Int { 0 }

  package func dialEarly(
    _ host: Host, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> EarlyLogin? { nil }

  package func dialForBulk(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    try await dial(host, command: command, receive: receive)
  }
}
