extension Line {
  /// How a line that is too wide for the terminal goes on in the next row.
  struct Fold: Codable, Hashable, Sendable {
    let indent: Int
    /// False if the line may hold a command, which blanks inside its quotes would change.
    var splitsQuotes: Bool = false
  }

  private typealias Cell = (character: Character, span: Int)

  /// The same, to be folded below its own beginning unless it says otherwise.
  var foldable: Line {
    var line: Line = self
    let indent: Int = spans.map(\.text).joined().prefix { $0 == " " }.count
    line.fold = fold ?? Fold(indent: indent + 2)
    return line
  }

  /// Fills each row with blanks before a word that would not fit. The terminal then breaks the line between words,
  /// and it still is one line for whoever copies a command from it.
  func folded(at columns: Int) -> Line {
    guard let fold, width > columns, columns > 0 else { return self }
    let indent: Int = min(fold.indent, columns / 3)
    var (cells, column): ([Cell], Int) = ([], 0)
    for (gap, word) in words(fold, room: columns - indent) {
      let length: Int = Self.width(of: word)
      var blanks: Int = gap
      if column + gap + length > columns, length < columns {
        blanks = columns - column + min(indent, columns - length)
        // A line's own indentation gives way to its first word.
        if cells.isEmpty { blanks = min(indent, columns - length) }
      }
      cells += [Cell](repeating: (" ", word[0].span), count: blanks) + word
      column = (column + blanks + length - 1) % columns + 1
    }
    var line: Line = Line()
    for run in cells.indices.filter({ $0 == 0 || cells[$0].span != cells[$0 - 1].span }) {
      let span: Span = spans[cells[run].span]
      let text: String = String(
        cells[run...].prefix { $0.span == cells[run].span }.map(\.character))
      if span.isExact { line.append(exact: text, span.tone) } else { line.append(text, span.tone) }
    }
    return line
  }

  /// Each word with the number of blanks before it. A quotation or a quiet remark counts as one word.
  private func words(_ fold: Fold, room: Int) -> [(gap: Int, word: [Cell])] {
    let cells: [Cell] = spans.enumerated().flatMap { position, span in
      span.text.map { (character: $0, span: position) }
    }
    var (words, last): ([(gap: Int, word: [Cell])], Int) = ([], 0)
    while let start = cells[last...].firstIndex(where: { $0.character != " " }) {
      let plain: Int = cells[start...].firstIndex { $0.character == " " } ?? cells.count
      var end: Int = Self.endOfWord(at: start, in: cells)
      if fold.splitsQuotes, Self.width(of: Array(cells[start..<end])) > room { end = plain }
      if spans[cells[start].span].tone == .quiet {
        let remark: [Cell] = Array(cells[start...].prefix { $0.span == cells[start].span })
        if Self.width(of: remark) <= room, remark.last?.character != " " {
          end = max(end, start + remark.count)
        }
      }
      words.append((start - last, Array(cells[start..<end])))
      last = end
    }
    return words
  }

  /// The first blank outside quotes. An apostrophe, as in `can't`, opens none.
  private static func endOfWord(at start: Int, in cells: [Cell]) -> Int {
    var position: Int = start
    while position < cells.count, cells[position].character != " " {
      let character: Character = cells[position].character
      let isApostrophe: Bool =
        position > start && cells[position - 1].character.isLetter && cells[start].character != "-"
      if character == "\\" {
        position += 1
      } else if character == "\"" || character == "'" && !isApostrophe {
        position = closing(quoteAt: position, in: cells) ?? position
      }
      position += 1
    }
    return min(position, cells.count)
  }

  private static func closing(quoteAt start: Int, in cells: [Cell]) -> Int? {
    let quote: Character = cells[start].character
    return (start + 1..<cells.count).first {
      cells[$0].character == quote && (quote == "'" || cells[$0 - 1].character != "\\")
    }
  }

  private static func width(of cells: [Cell]) -> Int {
    cells.reduce(0) { $0 + Printable.width($1.character) }
  }
}
