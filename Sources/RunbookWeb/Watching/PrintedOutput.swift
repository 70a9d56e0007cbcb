import Hummingbird
import NIOCore
import RunbookCore
import RunbookEngine
import RunbookReport

/// Reads a window of an action's output from the journal for a browser. However large the output is, only the
/// part that is shown or searched is read.
struct PrintedOutput {
  let store: any RunStore
  let place: OutputPage.Place
  let attempt: AttemptState

  private static let window = 64 << 10
  /// The most bytes that one search reads.
  private static let mostSearched = 256 << 20

  /// A page of output: around the next match of `wanted`, otherwise from the given position,
  /// otherwise the end.
  ///
  /// - Parameters:
  ///   - text: the position, `GENERATION.OFFSET`. With a trailing `~`, the page starts at the next line.
  ///   - isMore: whether the browser already shows everything before that position.
  func page(
    at text: String, find wanted: String, isMore: Bool, _ state: RunState,
    language: ReportWords.Language
  ) async throws(JournalError) -> OutputPage {
    let position = OutputPosition(text)
    var isAbout = position == nil || text.hasSuffix("~")
    var page = OutputPage(place, state, language: language)
    page.wanted = wanted
    let known = attempt[place.stream]
    let end = OutputPosition(generation: known.generation, offset: known.offset)
    let last = end.moved(by: -Self.window)
    var start = position ?? last
    if !wanted.isEmpty {
      let found = try await first(Array(wanted.utf8), from: position ?? OutputPosition())
      page.isNextSearch = position != nil
      page.afterFound = found.map { $0.moved(by: 1).text }
      start = found?.moved(by: -2048) ?? last
      isAbout = true
    }
    if isMore, (start.generation, start.offset) < (last.generation, last.offset) {
      // A browser that follows the output skips to the end, however much was printed since its last request.
      page.pieces.append(.passedOver(from: start.text))
      start = last
      isAbout = true
    }
    // Read one byte earlier, to see whether a line begins at `start`.
    let before = isAbout ? start.moved(by: -1) : start
    let pieces = try await store.output(
      of: place.run, key: place.key, place.stream, from: before, limit: Self.window + 1)
    var isLineStart = before == start
    var next = start
    for piece in pieces {
      next = piece.end
      guard case .bytes(let bytes, _) = piece else {
        if case .gap(let length, _) = piece { page.pieces.append(.missing(length)) }
        isLineStart = true
        continue
      }
      var shown = bytes[...]
      if !isLineStart {
        isLineStart = true
        // A line is shown whole or not at all, unless it is longer than the window.
        if let lineEnd = bytes.firstIndex(of: 0x0A) {
          shown = bytes[(lineEnd + 1)...]
        } else {
          shown = bytes.dropFirst()
        }
      }
      page.pieces.append(.text(Array(shown)))
    }
    let isAtEnd = next.generation == end.generation && next.offset >= end.offset
    if case .text(let last)? = page.pieces.last {
      // Don't end in the middle of a line if more follows, or of a character or colour code that is still being written.
      let rest =
        isAtEnd
        ? attempt.isInFlight ? ChunkJoiner.unfinished(last) : 0
        : last.lastIndex(of: 0x0A).map { last.count - $0 - 1 } ?? ChunkJoiner.unfinished(last)
      page.pieces[page.pieces.count - 1] = .text(Array(last.dropLast(rest)))
      next = next.moved(by: -rest)
    }
    if start.offset > 0 || start.generation > 0 {
      page.earlier = start.moved(by: -Self.window).text + "~"
    }
    if !isAtEnd { page.later = next.text }
    if isAtEnd, attempt.isInFlight || state.tasks[place.task]?.outcome == nil {
      page.next = next.text
    }
    return page
  }

  /// Sends all of the stored output, byte for byte.
  func send(to writer: inout any ResponseBodyWriter) async throws {
    var position = OutputPosition()
    while true {
      let pieces = try await store.output(
        of: place.run, key: place.key, place.stream, from: position, limit: 256 << 10)
      guard let last = pieces.last else { return }
      for case .bytes(let bytes, _) in pieces where !bytes.isEmpty {
        try await writer.write(ByteBuffer(bytes: bytes))
      }
      position = last.end
    }
  }

  private func first(
    _ wanted: [UInt8], from start: OutputPosition
  ) async throws(JournalError) -> OutputPosition? {
    var position = start
    var searched = 0
    // The end of the bytes searched so far: a match may start there.
    var tail: [UInt8] = []
    while searched < Self.mostSearched {
      let pieces = try await store.output(
        of: place.run, key: place.key, place.stream, from: position, limit: 1 << 20)
      guard let last = pieces.last else { return nil }
      for piece in pieces {
        guard case .bytes(let bytes, let at) = piece else {
          tail = []
          continue
        }
        let both = tail + bytes
        if let found = TextSearch.first(wanted, in: both[...]) {
          return at.moved(by: found - tail.count)
        }
        tail = Array(both.suffix(wanted.count - 1))
        searched += bytes.count
      }
      position = last.end
    }
    return nil
  }
}

extension OutputPosition {
  /// `GENERATION.OFFSET`
  init?(_ text: String) {
    let numbers = text.prefix { $0 != "~" }.split(separator: ".").compactMap { Int($0) }
    guard numbers.count == 2, numbers.allSatisfy({ (0...(1 << 50)).contains($0) }) else {
      return nil
    }
    self.init(generation: numbers[0], offset: numbers[1])
  }

  fileprivate var text: String { "\(generation).\(offset)" }

  /// Never before the beginning of its generation.
  fileprivate func moved(by count: Int) -> OutputPosition {
    OutputPosition(generation: generation, offset: max(0, offset + count))
  }
}
