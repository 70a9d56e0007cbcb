import RunbookCore
import RunbookEngine
import RunbookReport

/// Reads one page of a run's log from the journal. However long the log is, a page reads and shows a bounded part of it.
struct LogReader: Sendable {
  struct Passage: Sendable {
    /// The number of its entry; nil for a line that is still being written.
    let number: Int?
    let entry: LogIndex.Entry
    /// Without the last line end.
    let text: [UInt8]
  }

  struct Page {
    var passages: [Passage] = []
    /// The numbers of the entries that were read.
    var range: Range<Int>
  }

  let store: any RunStore
  let run: String
  let words: ReportWords
  /// Only the lines that contain this, or whose task's name does; empty for all.
  let wanted: [UInt8]

  private static let mostBytes: Int = 256 << 10
  private static let mostPassages: Int = 1000
  private static let mostEntries: Int = 20_000
  /// A longer line is shown in parts.
  private static let longestLine: Int = 4096

  /// As much as fits a page, from one end of the range.
  func page(of entries: [LogIndex.Entry], in range: Range<Int>, fromEnd: Bool) async throws -> Page
  {
    var rest: Range<Int> = fromEnd ? range.suffix(Self.mostEntries) : range.prefix(Self.mostEntries)
    var (passages, size): ([Passage], Int) = ([], 0)
    var isFull: Bool { size >= Self.mostBytes || passages.count >= Self.mostPassages }
    while !rest.isEmpty, !isFull {
      let numbers: [Int] = fromEnd ? Array(rest.suffix(32).reversed()) : Array(rest.prefix(32))
      let texts: [[UInt8]?] = try await read(numbers.map { entries[$0] })
      for (number, text) in zip(numbers, texts) where !isFull {
        rest = fromEnd ? rest.dropLast() : rest.dropFirst()
        guard let text else { continue }
        passages.append(Passage(number: number, entry: entries[number], text: text))
        size += text.count
      }
    }
    return fromEnd
      ? Page(passages: passages.reversed(), range: rest.upperBound..<range.upperBound)
      : Page(passages: passages, range: range.lowerBound..<rest.lowerBound)
  }

  func unfinished(_ entries: [LogIndex.Entry]) async throws -> [Passage] {
    try await zip(entries, read(entries)).compactMap { entry, text in
      text.map { Passage(number: nil, entry: entry, text: $0.dropLast(ChunkJoiner.unfinished($0))) }
    }
  }

  /// All at once: one after the other, each read would wait for all other work on the store.
  private func read(_ entries: [LogIndex.Entry]) async throws -> [[UInt8]?] {
    let readings: [Task<[UInt8]?, any Error>] = entries.map { entry in
      Task { try await matching(text(of: entry), of: entry.task) }
    }
    var texts: [[UInt8]?] = []
    for reading in readings { texts.append(try await reading.value) }
    return texts
  }

  private func matching(_ text: [UInt8], of task: TaskID) -> [UInt8]? {
    if text.isEmpty { return nil }
    let lines: [UInt8] = text.last == 0x0A ? text.dropLast() : text
    // `TextSearch` knows the capitals of ASCII only.
    let wide: String? =
      wanted.contains { $0 >= 0x80 } ? String(decoding: wanted, as: UTF8.self).lowercased() : nil
    func matches(_ line: ArraySlice<UInt8>) -> Bool {
      if let wide {
        return ColouredText.plain(String(decoding: line, as: UTF8.self)).lowercased().contains(wide)
      }
      guard line.contains(0x1B) else { return TextSearch.first(wanted, in: line) != nil }
      let plain: String = ColouredText.plain(String(decoding: line, as: UTF8.self))
      return TextSearch.first(wanted, in: ArraySlice(plain.utf8)) != nil
    }
    if wanted.isEmpty || matches(ArraySlice(task.name.utf8)) { return lines }
    guard matches(lines[...]) else { return nil }
    let found: [ArraySlice<UInt8>] = lines.split(separator: 0x0A).filter(matches)
    return found.isEmpty ? nil : Array(found.joined(separator: [0x0A]))
  }

  private func text(of entry: LogIndex.Entry) async throws -> [UInt8] {
    switch entry.content {
    case .lines(let stream, let generation, let range):
      let (bytes, start) = try await output(of: entry, stream, generation, range)
      let first: Int = Self.lineStart(before: range.lowerBound - start, in: bytes)
      let end: Int = Self.lineStart(before: bytes.count, in: bytes)
      return Array(bytes[min(first, end)..<end])
    case .rest(let stream, let end):
      let (bytes, _) = try await output(of: entry, stream, end.generation, end.offset..<end.offset)
      return Array(bytes[Self.lineStart(before: bytes.count, in: bytes)...])
    case .gap:
      return Array(words("some output was not kept", "une partie de la sortie manque").utf8)
    case .checks(let event):
      return try await FailedChecks.output(ofEvent: event, of: run, in: store)
    case .failure(let failure, let isInconclusive):
      return Array(words.failure(failure, isInconclusive).utf8)
    case .doubt(let doubt): return Array(words.doubt(doubt).utf8)
    }
  }

  /// The bytes of the range, after those that may belong to its first line, and the offset of the first.
  private func output(
    of entry: LogIndex.Entry, _ stream: OutputStream, _ generation: Int, _ range: Range<Int>
  ) async throws -> (bytes: [UInt8], start: Int) {
    var start: Int = max(0, range.lowerBound - Self.longestLine)
    guard let key = entry.key, start < range.upperBound else { return ([], start) }
    let pieces: [OutputPiece] = try await store.output(
      of: run, key: key, stream, from: OutputPosition(generation: generation, offset: start),
      limit: range.upperBound - start)
    var bytes: [UInt8] = []
    for case .bytes(let more, let at) in pieces
    where at.generation == generation && at.offset < range.upperBound {
      // What precedes a gap is another line.
      if at.offset != start + bytes.count { (bytes, start) = ([], at.offset) }
      bytes += more.prefix(range.upperBound - at.offset)
    }
    return (bytes, start)
  }

  /// It depends only on the bytes before the position, so neighbouring entries agree on who shows which line.
  private static func lineStart(before position: Int, in bytes: [UInt8]) -> Int {
    let end: Int = min(max(position, 0), bytes.count)
    let before: ArraySlice<UInt8> = bytes[..<end].suffix(longestLine)
    if let lineEnd = before.lastIndex(of: 0x0A) { return lineEnd + 1 }
    return before.count < longestLine ? 0 : end - ChunkJoiner.unfinished(Array(before))
  }
}
