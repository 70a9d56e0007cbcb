import Glibc
import RunbookCore

/// The frames that a caller may not have got yet, and the connection on which they are being sent.
///
/// A caller confirms what it has by asking for more. So a connection is ended after a while, and after a part of what may be kept.
struct UnreadFrames {
  private struct Follower {
    let socket: Int32
    var position: Int
    let lastPosition: Int
    let end: Deadline = Deadline(after: .seconds(60))
    var heartbeat: Deadline = Deadline(after: .zero)
  }

  private var bytes: [UInt8] = []
  /// The position of the first of them.
  private var start: Int = 0
  private var follower: Follower?
  /// The command has ended, so no frame follows.
  var isComplete: Bool = false

  var isFull: Bool { bytes.count >= Limits.unreadBytes }
  var isFollowed: Bool { follower != nil }

  /// What to wait for before the next `send`.
  var interest: pollfd {
    guard let follower else { return pollfd(fd: -1, events: 0, revents: 0) }
    let hasMore: Bool = follower.position < start + bytes.count
    return pollfd(fd: follower.socket, events: hasMore ? Int16(POLLOUT) : 0, revents: 0)
  }

  mutating func append(_ kind: Frame.Kind, _ content: [UInt8]) {
    bytes += Frame.encoded(kind, content)
  }

  /// A later connection replaces the earlier one, which may be dead without anybody knowing.
  mutating func follow(on socket: Int32, from position: Int) {
    guard (start...start + bytes.count).contains(position) else {
      _ = close(socket)
      return
    }
    hangUp()
    bytes.removeFirst(position - start)
    start = position
    follower = Follower(
      socket: socket, position: position, lastPosition: position + Limits.unreadBytes / 2)
  }

  mutating func send() {
    guard var now = follower else { return }
    let rest: ArraySlice<UInt8> = bytes[(now.position - start)...]
    if !rest.isEmpty {
      let count: Int = rest.withUnsafeBytes { write(now.socket, $0.baseAddress, $0.count) }
      if count < 0, errno != EAGAIN { return hangUp() }
      now.position += max(0, count)
    } else if now.heartbeat.hasPassed {
      let frame: [UInt8] = Frame.encoded(.heartbeat)
      guard write(now.socket, frame, frame.count) == frame.count else { return hangUp() }
      now.heartbeat = Deadline(after: .seconds(5))
    }
    follower = now
    let hasAll: Bool = isComplete && now.position == start + bytes.count
    if hasAll || now.position >= now.lastPosition || now.end.hasPassed { hangUp() }
  }

  mutating func hangUp() {
    if let socket = follower.take()?.socket { close(socket) }
  }
}
