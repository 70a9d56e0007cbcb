import RunbookCore

/// A piece of what a command on the server sends to its caller: a kind, two bytes for the length, and that many bytes.
package struct Frame: Equatable, Sendable {
  package enum Kind: UInt8, Sendable {
    /// Shows that the connection is alive. It alone does not count for the position in the stream.
    case heartbeat = 0
    case output = 1
    case error = 2
    /// A question follows. What has been typed so far does not answer it.
    case prompt = 3
    case hideTyping = 4
    case showTyping = 5
    /// Its one byte is the exit status.
    case exit = 6
    /// The caller is to answer with `present`.
    case rollCall = 7
  }

  package static let mostBytes: Int = 0xFFFF
  private static let headBytes: Int = 3

  /// Nil for one of a later release, which is skipped.
  package let kind: Kind?
  package let bytes: [UInt8]

  /// In the stream.
  package var length: Int { kind == .heartbeat ? 0 : Self.headBytes + bytes.count }

  package static func encoded(_ kind: Kind, _ bytes: some Collection<UInt8> = []) -> [UInt8] {
    precondition(bytes.count <= mostBytes, "a frame of \(bytes.count) bytes")
    return [kind.rawValue, UInt8(bytes.count >> 8), UInt8(bytes.count & 0xFF)] + bytes
  }

  /// Removes the whole frames from the front of `buffer`.
  package static func take(from buffer: inout [UInt8]) -> [Frame] {
    var (frames, start): ([Frame], Int) = ([], 0)
    while start + headBytes <= buffer.count {
      let end: Int = start + headBytes + Int(buffer[start + 1]) << 8 + Int(buffer[start + 2])
      guard end <= buffer.count else { break }
      frames.append(
        Frame(kind: Kind(rawValue: buffer[start]), bytes: Array(buffer[start + headBytes..<end])))
      start = end
    }
    buffer.removeFirst(start)
    return frames
  }
}

/// What the caller has done at their terminal.
package struct CallerInput: Codable, Sendable {
  package enum Kind: String, Codable, Sendable {
    case line
    /// Ctrl-D.
    case end
    /// Ctrl-C, SIGTERM or SIGHUP.
    case interrupt
    case resize
    /// The answer to a `rollCall`.
    case present
    /// The caller needs no more output.
    case leave
  }

  package let kind: Kind
  /// It counts from 1, so that an input which is sent twice is taken once.
  package var number: Int = 0
  /// How many `prompt` frames the caller had got when the line was typed.
  package var prompts: Int?
  package var text: String?
  package var width: UInt16?
  package var height: UInt16?

  package init(_ kind: Kind) { self.kind = kind }
}
