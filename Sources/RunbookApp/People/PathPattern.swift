/// A path made of a runbook's text and a guest's values.
struct PathPattern {
  enum Piece {
    case fixed(String)
    /// Any one of these texts: a loop has several.
    case given([String])
    /// Known only during the run, such as an output or a host's name.
    case unknown
    /// The answer to another `ask`, which the guest may also choose.
    case answer
  }

  /// How a guest's value would leave the directory that the fixed text names.
  enum Escape: Error {
    case wholePath, absolute, parent, lineBreak

    var rule: String {
      switch self {
      case .wholePath: "you can't choose all of it."
      case .absolute: "your value must not make it absolute."
      case .parent: "your value must not put `..` in it."
      case .lineBreak: "your value must be a single line."
      }
    }
  }

  /// What the text so far ends with. Following a set of these covers all combinations of the items of
  /// nested loops in linear time.
  private enum Position {
    case start, root, separator, dot, dotDot, name
  }

  let pieces: [Piece]

  /// Nil if the path stays in its directory with every given value.
  ///
  /// - Parameter mayChooseAll: a path that begins with a value names no directory, and may be anything.
  func escape(mayChooseAll: Bool) -> Escape? {
    guard let first = pieces.firstIndex(where: \.isGiven) else { return nil }
    if mayChooseAll, !pieces[..<first].contains(where: \.namesSomething) { return nil }
    do throws(Escape) {
      var positions: Set<Position> = [.start]
      for piece in pieces[..<first] {
        positions = try advance(positions, over: piece, isChecked: false)
      }
      if positions.contains(.root) || !pieces.contains(where: \.namesSomething) {
        return .wholePath
      }
      for piece in pieces[first...] + [.fixed("/")] {
        positions = try advance(positions, over: piece, isChecked: true)
      }
      return nil
    } catch {
      return error
    }
  }

  private func advance(
    _ positions: Set<Position>, over piece: Piece, isChecked: Bool
  ) throws(Escape) -> Set<Position> {
    let texts: [String]
    switch piece {
    case .fixed(let text): texts = [text]
    case .given(let values): texts = values
    case .unknown, .answer: texts = ["x", "x/"]
    }
    var reached: Set<Position> = []
    for text in texts {
      // `stash` separates its patterns by line breaks, so a second line would be a path of its own.
      if piece.isGiven, text.utf8.contains(UInt8(ascii: "\n")) { throw .lineBreak }
      for var position in positions {
        for byte in text.utf8 {
          if isChecked { try check(byte, at: position) }
          position = next(after: byte, at: position)
        }
        reached.insert(position)
      }
    }
    return reached
  }

  private func check(_ byte: UInt8, at position: Position) throws(Escape) {
    switch (position, Unicode.Scalar(byte)) {
    case (.start, "/"), (.start, "~"): throw .absolute
    case (.dotDot, "/"): throw .parent
    default: break
    }
  }

  private func next(after byte: UInt8, at position: Position) -> Position {
    switch (position, Unicode.Scalar(byte)) {
    case (.start, "/"), (.root, "/"): .root
    case (_, "/"): .separator
    case (.start, "."), (.root, "."), (.separator, "."): .dot
    case (.dot, "."): .dotDot
    default: .name
    }
  }
}

extension PathPattern.Piece {
  var isGiven: Bool {
    if case .given = self { true } else { false }
  }

  /// Whether the runbook contributes more than separators here.
  fileprivate var namesSomething: Bool {
    switch self {
    case .fixed(let text): text.utf8.contains { !"./".utf8.contains($0) }
    case .given, .answer: false
    case .unknown: true
    }
  }
}
