import RunbookCore

/// Decides which part of a stream is journaled: half of the limit from its head, the rest from its tail.
///
/// The tail is known only when the action has ended. Until then, output after the head stays on the host,
/// which frees the bytes that can no longer be part of the tail.
struct OutputShare: Hashable {
  /// Skip everything before this offset now.
  var skipsTo: Int?
  /// Bytes from the present offset on that may be journaled now.
  var room: Int

  /// While the action runs, bytes are skipped and freed only in pieces larger than this.
  private static let slack = 1 << 20

  /// - Parameters:
  ///   - size: the size of the stream's current generation on the host.
  ///   - isOver: the stream will not grow any more.
  init(limit: Int, _ stream: StreamState, size: Int, isOver: Bool) {
    let left = max(0, limit - stream.kept)
    let head = Self.head(limit, stream)
    let waiting = size - stream.offset
    if isOver, waiting <= left {
      room = left
    } else if head > 0 {
      room = head
    } else {
      room = 0
      if isOver || waiting - left > max(limit, Self.slack) { skipsTo = size - left }
    }
  }

  /// How many more bytes fit in the head, which is journaled as it arrives.
  static func head(_ limit: Int, _ stream: StreamState) -> Int {
    max(0, limit - limit / 2 - stream.kept)
  }
}
