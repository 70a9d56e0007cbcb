import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookTransport

/// What a host says on its two streams, with lies and accidents drawn by seed, and what its reader may
/// make of it.
package struct HostConversation: CustomStringConvertible {
  /// What a promise was broken by.
  package struct Failure: Error, CustomStringConvertible {
    package var description: String
  }

  private enum Stream { case output, errors }

  private var pieces: [(stream: Stream, bytes: [UInt8])] = []

  package var size: Int { pieces.reduce(0) { $0 + $1.bytes.count } }
  package var description: String {
    pieces.map { "\($0.stream) \(String(decoding: $0.bytes, as: UTF8.self).debugDescription)" }
      .joined(separator: "\n")
  }

  private static let looks = [
    StatusRequest(key: "1.1", outputOffset: 5, limit: 64), StatusRequest(key: "q1.1", logOffset: 7),
    StatusRequest(key: "1.1", outputOffset: StatusRequest.beyond, errorOffset: 3),
  ]
  private static let frames: [HostFrame] =
    [
      .exchange(Exchange(key: "1.1", items: [], environment: [:])),
      .exchange(Exchange(key: "q1.1", items: [], environment: [:])),
    ] + looks.map { .requestStatus($0) } + [.ping(7)]

  private typealias Line = (stream: Stream, bytes: [UInt8])

  /// A conversation without a lie; the first word of each is its stream.
  private static let honest: [Line] = [
    "o Welcome\n", "o N G\n", "o N H boot directory 200000\n", "o N C 1_1\n", "o N R\n",
    "e \nN D 1_1 o 1234Nhello\n", "e \nN D 1_1 e oops\n",
    "e \nN D 1_1 l =R c 2 h 0 0 3 1 0 30NabcdN.N=R o 0 d 1 0 7 0 0 9N1234567N.N\n",
    "e sh: 1: Killed\n", "e \nN E 1_1 k 2 0 0 0 10 4 60 \n",
    "o N L 1_1 boot p 0 - 5 0 0 10 4 60 5 4 60 E k 2 0 0 0 10 4 60 \n",
    "o hello\nN.\n", "o oops\nN.\n",
    "o =R c 2 h 0 0 3 1 0 30\nabcd\n.\n=R o 0 d 1 0 0 0 0 9\n\n.\n\nN.\n",
    "o N L q1_1 boot a 1 1 0 0 7 0 0 35 0 0 28 \n", "o =R r 0 c 255 1 0 0 1 20\n\n.\n\nN.\n",
    "e \nN E q1_1 n 0 - 0 0 - - - No space left on device\n",
    "o N L 1_1 boot t 0 0 1125899906842624 3 0 10 4 60 -9 1 60 A 0\n", "o x\nN.\n", "o \nN.\n",
    "o N P 7\n", "o N S 4294967297\n", "o N Q\n",
  ].map { ($0.hasPrefix("o ") ? .output : .errors, Array($0.utf8.dropFirst(2))) }
  private static let words: [[UInt8]] = [
    "0", "1", "-1", "-0", "+1", "64", "65", "9999", "10000", "131072", "1125899906842624",
    "1125899906842625", "9223372036854775807", "9223372036854775808", "-9223372036854775808",
    "99999999999999999999", "1e9", "0x10", "", "-", " ", "N", "N.", "\n", "\nN.\n", "E", "L", "X",
    "P",
    "S", "C", "R", "c", "y", "k", "a", "2_1", "1_1", "q1_1", "=1B", "=", "=4", "\u{1B}[2J", "\u{0}",
    "\u{FEFF}", "é", "\u{7F}", ".", "=R",
  ].map { Array($0.utf8) }

  package init(seed: UInt64) {
    var choices = Choices(seed: seed)
    var lines = Self.honest
    for _ in 0..<Int.random(in: 0...6, using: &choices) {
      let place = Int.random(in: 0..<lines.count, using: &choices)
      switch Int.random(in: 0..<12, using: &choices) {
      case 0: lines.insert(lines[place], at: Int.random(in: 0...lines.count, using: &choices))
      case 1: if lines.count > 1 { lines.remove(at: place) }
      case 2: lines[place].stream = lines[place].stream == .output ? .errors : .output
      case 3: Self.breakBytes(&lines[place].bytes, &choices)
      default: Self.replaceWord(&lines[place].bytes, &choices)
      }
    }
    // As they come: in pieces that have nothing to do with lines, rarely byte by byte.
    var streams: [Line] = []
    for line in lines {
      if streams.last?.stream == line.stream {
        streams[streams.count - 1].bytes += line.bytes
      } else {
        streams.append(line)
      }
    }
    let most = choices.chance(1, in: 50) ? 1 : [16, 64, 4096].randomElement(using: &choices) ?? 1
    for (stream, bytes) in streams {
      var rest = bytes[...]
      while !rest.isEmpty {
        let piece = rest.prefix(Int.random(in: 1...most, using: &choices))
        pieces.append((stream, Array(piece)))
        rest = rest.dropFirst(piece.count)
      }
    }
  }

  private static func replaceWord(_ bytes: inout [UInt8], _ choices: inout Choices) {
    let words = bytes.split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
    guard let old = words.randomElement(using: &choices),
      let new = Self.words.randomElement(using: &choices)
    else { return }
    let isLast = old.last == UInt8(ascii: "\n")
    bytes.replaceSubrange(isLast ? old.indices.dropLast() : old.indices, with: new)
  }

  private static func breakBytes(_ bytes: inout [UInt8], _ choices: inout Choices) {
    let place = Int.random(in: 0...bytes.count, using: &choices)
    if choices.chance(1, in: 2) {
      bytes.removeSubrange(place..<Int.random(in: place...bytes.count, using: &choices))
    } else {
      let count = choices.chance(1, in: 100) ? 70_000 : 1
      bytes.insert(
        contentsOf: repeatElement(UInt8.random(in: 0...255, using: &choices), count: count),
        at: place)
    }
  }

  /// Throws where the reader lets pass what the engine could not take.
  package func check() throws(Failure) {
    var reader = SupervisorDecoder(nonce: "N")
    for frame in Self.frames { reader.expect(frame) }
    var isOver = false
    for piece in pieces {
      let messages =
        piece.stream == .output ? reader.takeOutput(piece.bytes) : reader.takeErrors(piece.bytes)
      for message in messages {
        if isOver { throw Failure(description: "after a violation: \(message)") }
        if case .violation = message { isOver = true }
        if !isFit(message) { throw Failure(description: "let pass: \(message)") }
      }
    }
    for var request in Self.looks {
      request.isAfterEnd = true
      if let report = reader.attachedAnswer(to: request), !isFit(report) { throw Failure(description: "let pass: \(report)") }
    }
  }

  private func isFit(_ message: SupervisorDecoder.Message) -> Bool {
    switch message {
    case .ready(let facts): facts.freeBytes >= 0
    case .report(.ended(let key, let end, _, _)): isKnown(key) && isFit(end)
    case .report(.notStarted(let key, _)): isKnown(key)
    case .report(.status(let sighting)): isFit(sighting)
    case .report(.pong(let number)): number == 7
    case .report(.stale(let epoch)): epoch >= 0
    case .report(.lost), .unfit, .goodbye, .violation: true
    }
  }

  private func isKnown(_ key: String) -> Bool { key == "1.1" || key == "q1.1" }

  private func isFit(_ sighting: StatusReport) -> Bool {
    let sizes = [sighting.outputSize, sighting.errorSize, sighting.logSize, sighting.logOffset]
    return Self.looks.contains { look in
      look.key == sighting.key && sighting.output.count <= look.limit
        && sighting.error.count <= look.limit
    } && sizes.allSatisfy { (0...1 << 51).contains($0) } && sighting.end.map(isFit) ?? true
      && sighting.end?.verdict != .alreadyClaimed
      && sighting.answers.allSatisfy {
        (0..<10_000).contains($0.index) && $0.text.count <= 65_536 && $0.errorText.count <= 4096
      }
  }

  private func isFit(_ end: ExchangeEnd) -> Bool {
    let sizes = [end.outputSize, end.errorSize, end.logSize]
    switch end.verdict {
    case .requireFailed(let index), .unlessCannotTell(let index), .checkFailed(let index),
      .outputFailed(let index, _):
      if !(0..<10_000).contains(index) { return false }
    case .complete, .satisfied, .actionFailed, .notStarted, .alreadyClaimed, .interrupted: break
    }
    return sizes.allSatisfy { (0...1 << 50).contains($0) } && (0...255).contains(end.status ?? 0)
  }
}
