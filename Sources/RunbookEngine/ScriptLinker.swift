import RunbookCore
import Synchronization

/// Joins the engine's shell files into the code that one call needs: without comments, indentation and unused
/// functions. A host's shell parses all of a script each time it runs it.
///
/// In those files a function starts with `NAME() {` or `NAME() (` in the first column. It ends on that line, or
/// at the next line that is not indented. Its name is written out wherever it is used. No quoted text has
/// indented lines, empty lines or lines that start with `#`, unless they don't matter.
enum ScriptLinker {
  /// Code outside functions has no name, and is always kept.
  private struct Piece {
    var name: ArraySlice<UInt8>?
    var text: [UInt8] = []
  }

  /// By call. There are only a few dozen.
  private static let linked = Mutex<[String: [(library: [[UInt8]], text: String)]]>([:])

  /// The result ends with a newline. It includes `reprise_apply`, which may follow any action.
  ///
  /// - Parameter call: empty if it is not known yet; then all functions are kept.
  static func link(_ library: [[UInt8]], for call: String) -> String {
    linked.withLock { linked in
      if let known = linked[call]?.first(where: { $0.library == library }) { return known.text }
      let all = library.flatMap(pieces)
      let kept = call.isEmpty ? all : needed(all, by: Array("\(call) reprise_apply".utf8))
      let text = String(decoding: kept.flatMap(\.text), as: UTF8.self)
      linked[call, default: []].append((library, text))
      return text
    }
  }

  private static func pieces(of file: [UInt8]) -> [Piece] {
    var pieces: [Piece] = []
    var isInFunction = false
    for line in file.split(separator: UInt8(ascii: "\n")) {
      let code = line.drop { $0 == UInt8(ascii: " ") }
      guard let first = code.first, first != UInt8(ascii: "#") else { continue }
      if isInFunction {
        isInFunction = code.count < line.count
      } else {
        let name = line.prefix(while: isWord)
        let rest = line[name.endIndex...]
        pieces.append(Piece(name: rest.starts(with: "() ".utf8) ? name : nil))
        isInFunction = rest.elementsEqual("() {".utf8) || rest.elementsEqual("() (".utf8)
      }
      pieces[pieces.count - 1].text += code + [UInt8(ascii: "\n")]
    }
    return pieces
  }

  private static func needed(_ pieces: [Piece], by call: [UInt8]) -> [Piece] {
    let definitions = Dictionary(grouping: pieces, by: \.name)
    var used: Set<ArraySlice<UInt8>?> = [nil]
    var unread = [call] + definitions[nil, default: []].map(\.text)
    while let text = unread.popLast() {
      for word in text.split(whereSeparator: { !isWord($0) }) where used.insert(word).inserted {
        unread += definitions[word, default: []].map(\.text)
      }
    }
    return pieces.filter { used.contains($0.name) }
  }

  private static func isWord(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: "_") || (48...57).contains(byte) || (97...122).contains(byte | 0x20)
  }
}
