import RunbookCore

/// Keeps a colour code or a character whole when the end of a chunk of output cuts it.
package struct ChunkJoiner: Sendable {
  private struct Source: Hashable {
    let task: TaskID
    let stream: OutputStream
  }

  private var held: [Source: [UInt8]] = [:]

  package init() {}

  /// What was held back, and then the chunk without its unfinished end.
  package mutating func join(_ chunk: [UInt8], of task: TaskID, _ stream: OutputStream) -> [UInt8] {
    let bytes: [UInt8] = release(task, stream) + chunk
    let count: Int = Self.unfinished(bytes)
    if count > 0 { held[Source(task: task, stream: stream)] = bytes.suffix(count) }
    return bytes.dropLast(count)
  }

  /// What is held back, for when nothing follows.
  package mutating func release(_ task: TaskID, _ stream: OutputStream) -> [UInt8] {
    held.removeValue(forKey: Source(task: task, stream: stream)) ?? []
  }

  /// The number of trailing bytes that can't be shown before the next ones are known.
  package static func unfinished(_ bytes: [UInt8]) -> Int {
    max(ColourCode.unfinished(bytes), UTF8.unfinished(bytes))
  }
}
