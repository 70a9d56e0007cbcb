import CLibSSH2
import Glibc
import RunbookSystem

/// One SSH session with its channel, served by an I/O thread.
///
/// libssh2 sends through this member, which accepts all bytes and buffers those that the socket can't take.
/// libssh2 1.10 must never see a full socket: during rekeying that corrupts its state (libssh2/libssh2#2110;
/// likewise with its NEWKEYS message).
final class SSHSessionMember: IOMember {
  /// A turn ends after this many bytes of output, so that other hosts get theirs.
  private static let turnLimit = 512 << 10
  private static let readSize = 64 << 10
  /// The receive window, which bounds libssh2's queue. It is topped up when half of it is used.
  private static let window = 512 << 10
  /// The most bytes to queue for a host that is not reading.
  private static let queueLimit = 64 << 20

  private enum Stream: Int32 {
    case output = 0
    case error = 1  // SSH_EXTENDED_DATA_STDERR
  }

  private let handover: SSHSessionHandover
  private let receive: @Sendable (ByteChannelEvent) -> Void
  private var outgoing: ArraySlice<[UInt8]> = []
  private var outgoingStart = 0
  private var outgoingCount = 0
  var waitingCount: Int { outgoingCount }
  /// Bytes from libssh2 that the socket has not accepted yet.
  private var unsent: ArraySlice<UInt8> = []
  /// A window adjustment that got EAGAIN: it must be retried with the same size.
  private var grantUnderWay = 0
  private(set) var hasBacklog = true

  init(
    _ handover: SSHSessionHandover, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) {
    self.handover = handover
    self.receive = receive
    // The login's disconnect callback writes to `abstract`, which from here on points to this object.
    libssh2_session_callback_set(handover.session, LIBSSH2_CALLBACK_DISCONNECT, nil)
    libssh2_session_abstract(handover.session)?.pointee =
      Unmanaged.passUnretained(self).toOpaque()
    libssh2_session_callback_set(
      handover.session, LIBSSH2_CALLBACK_SEND,
      unsafeBitCast(sendThroughMember, to: UnsafeMutableRawPointer.self))
  }

  private var session: OpaquePointer { handover.session }
  private var channel: OpaquePointer { handover.channel }

  func addInterests(to entries: inout [pollfd]) {
    let events = Int32(unsent.isEmpty ? POLLIN : POLLIN | POLLOUT)
    entries.append(
      pollfd(fd: handover.socket, events: Int16(truncatingIfNeeded: events), revents: 0))
  }

  func queue(_ bytes: [UInt8]) {
    guard !bytes.isEmpty else { return }
    outgoing.append(bytes)
    outgoingCount += bytes.count
  }

  func serve() -> IOProgress {
    hasBacklog = false
    guard outgoingCount <= Self.queueLimit else {
      return finish("the host is not reading its input: \(outgoingCount >> 20) MiB are queued")
    }
    if let reason = sendRest() ?? flush() ?? readAll() { return finish(reason) }
    // Reading may have opened the send window, so write again. Writing may pull incoming data into libssh2's
    // queue, and `epoll` won't wake us for that.
    let queued = queuedCount
    if let reason = flush() { return finish(reason) }
    if queuedCount > queued { hasBacklog = true }
    if !hasBacklog, libssh2_channel_eof(channel) == 1 {
      return finish("the remote shell exited")
    }
    return .open
  }

  func dispose() {
    LibSSH2.dispose(of: session, socket: handover.socket)
  }

  private func finish(_ reason: String) -> IOProgress {
    receive(.closed(reason))
    return .finished
  }

  /// Writes until the server or the socket takes no more; returns the reason if the connection is lost.
  private func flush() -> String? {
    while unsent.isEmpty, let chunk = outgoing.first {
      let count = chunk.withUnsafeBytes { bytes in
        libssh2_channel_write_ex(
          channel, 0, bytes.baseAddress!.assumingMemoryBound(to: CChar.self) + outgoingStart,
          bytes.count - outgoingStart)
      }
      // The server's window is full, or rekeying is in progress; reading resolves both. The call must be
      // retried with the same bytes, so they stay first in the queue.
      if count == Int(LIBSSH2_ERROR_EAGAIN) { return nil }
      guard count >= 0 else { return lostReason(Int32(count)) }
      outgoingStart += count
      outgoingCount -= count
      if outgoingStart == chunk.count {
        outgoing.removeFirst()
        outgoingStart = 0
      }
      if count == 0 { return nil }
    }
    return nil
  }

  /// Reads a bounded amount from both streams; returns the reason if the connection is lost.
  private func readAll() -> String? {
    var total = 0
    var isSecondLook = false
    while total < Self.turnLimit {
      if let reason = grant() { return reason }
      var got = 0
      for stream in [Stream.output, .error] {
        switch read(stream) {
        case .failure(let reason): return reason.text
        case .success(let count): got += count
        }
      }
      // Reading one stream may pull the other's data into libssh2's queue.
      if got == 0 && (queuedCount == 0 || isSecondLook) { return nil }
      isSecondLook = got == 0
      total += got
    }
    hasBacklog = true
    return nil
  }

  /// Tops up the receive window when half of it is used; returns the reason if the connection is lost.
  ///
  /// `libssh2_channel_read_ex` must never do this itself. If its adjustment gets EAGAIN, as during rekeying,
  /// it sends a second one of negative size, and the server disconnects. It makes no adjustment as long as
  /// the read buffer fits into the window.
  private func grant() -> String? {
    if grantUnderWay == 0 {
      guard remainingWindow < Self.window / 2 else { return nil }
      grantUnderWay = Self.window - remainingWindow
    }
    let code = libssh2_channel_receive_window_adjust2(channel, UInt(grantUnderWay), 1, nil)
    if code == LIBSSH2_ERROR_EAGAIN { return nil }
    grantUnderWay = 0
    return code < 0 ? lostReason(code) : nil
  }

  /// Bytes granted and not yet read, whether or not they have arrived.
  private var remainingWindow: Int {
    Int(libssh2_channel_window_read_ex(channel, nil, nil))
  }

  /// Bytes that have arrived on either stream and are not yet read.
  private var queuedCount: Int {
    var count: UInt = 0
    libssh2_channel_window_read_ex(channel, &count, nil)
    return Int(count)
  }

  private func read(_ stream: Stream) -> Result<Int, LostReason> {
    let size = min(Self.readSize, remainingWindow)
    guard size > 0 else { return .success(0) }
    let (count, bytes) = withUnsafeTemporaryAllocation(of: CChar.self, capacity: size) { buffer in
      let count = libssh2_channel_read_ex(channel, stream.rawValue, buffer.baseAddress, size)
      // Copy to an array of the exact size, so that the receiver does not retain the whole buffer.
      let taken = UnsafeRawBufferPointer(start: buffer.baseAddress, count: max(count, 0))
      return (count, Array(taken))
    }
    if count == Int(LIBSSH2_ERROR_EAGAIN) { return .success(0) }
    guard count >= 0 else { return .failure(LostReason(text: lostReason(Int32(count)))) }
    guard count > 0 else { return .success(0) }
    switch stream {
    case .output: receive(.output(bytes))
    case .error: receive(.error(bytes))
    }
    return .success(count)
  }

  private struct LostReason: Error { var text: String }

  private func lostReason(_ code: Int32) -> String {
    "the connection is lost: \(LibSSH2.lastError(of: session).lowercasedFirst) (libssh2 \(code))"
  }

  /// Sends `unsent`; returns the reason if the connection is lost.
  private func sendRest() -> String? {
    while !unsent.isEmpty {
      let count = unsent.withUnsafeBytes { bytes in
        retryOnInterrupt { send(handover.socket, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL)) }
      }
      if count < 0 {
        return errno == EAGAIN ? nil : "the connection is lost: \(systemMessage().lowercasedFirst)"
      }
      unsent = unsent.dropFirst(count)
    }
    return nil
  }

  /// Accepts a whole packet from libssh2. Returns its size, or a negative error number.
  fileprivate func take(_ packet: UnsafeRawBufferPointer) -> Int {
    var count = 0
    if unsent.isEmpty {
      count = send(handover.socket, packet.baseAddress, packet.count, Int32(MSG_NOSIGNAL))
      if count < 0 {
        guard errno == EAGAIN || errno == EINTR else { return -Int(errno) }
        count = 0
      }
    }
    unsent += packet[count...]
    return packet.count
  }
}

/// Replaces libssh2's `send`. The member is unretained: it disposes of the session before it is freed.
private let sendThroughMember:
  @convention(c) (
    Int32, UnsafeRawPointer?, Int, Int32, UnsafeMutablePointer<UnsafeMutableRawPointer?>?
  ) -> Int = { _, bytes, count, _, context in
    guard let raw = context?.pointee else { return -Int(EINVAL) }
    return Unmanaged<SSHSessionMember>.fromOpaque(raw).takeUnretainedValue()
      .take(UnsafeRawBufferPointer(start: bytes, count: count))
  }
