extension Line {
  /// The same, as a sentence that a terminal may break between words.
  var asProse: Line {
    var line: Line = self
    line.isProse = true
    return line
  }

  /// Only prose is broken, and none that quotes a command: that must stay whole to be copied.
  func wrapped(at columns: Int) -> [Line] {
    if endsWithCommand, width > columns {
      return withCommandBelow.flatMap { (fold == nil ? $0 : $0.foldable).wrapped(at: columns) }
    }
    guard isProse, width > columns, !spans.contains(where: { $0.isExact || $0.text.contains("`") }),
      spans.first?.text.first != " "
    else { return [folded(at: columns)] }
    var (lines, word): ([Line], Line) = ([Line()], Line())
    func placeWord() {
      let last: Int = lines.count - 1
      if lines[last].width > 0, lines[last].width + 1 + word.width > columns {
        lines.append(word)
      } else {
        if lines[last].width > 0 { lines[last].append(" ") }
        lines[last].append(word)
      }
      word = Line()
    }
    for span in spans {
      for (position, piece) in span.text.split(separator: " ", omittingEmptySubsequences: false)
        .enumerated()
      {
        if position > 0 { placeWord() }
        word.append(String(piece), span.tone)
      }
    }
    placeWord()
    return lines
  }
}
