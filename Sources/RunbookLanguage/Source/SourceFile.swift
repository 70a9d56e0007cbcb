import RunbookPlan

/// The text of one file, with the name that is shown to the user.
///
/// All positions in `Language` are byte offsets into `bytes`; lines and columns are computed only for
/// diagnostics and the plan. A class, because every symbol and diagnostic points to its file: there is one
/// reference to copy, and the text never changes.
package final class SourceFile: Sendable {
  /// The path to show, relative to the user's working directory.
  package let name: String
  package let bytes: [UInt8]
  /// The offset at which each line begins.
  let lineStarts: [Int]
  /// Whether the whole file is one piece of code, as in `run file "deploy.sh"`.
  package let isScript: Bool
  /// The file's permissions, if its group or others can't read it.
  package let privateMode: Int?
  /// Whether others can't read it.
  var isPrivate: Bool { privateMode.map { $0 & 0o004 == 0 } ?? false }

  package init(name: String, bytes: [UInt8], isScript: Bool = false, mode: Int = 0o644) {
    privateMode = mode & 0o044 == 0o044 ? nil : mode & 0o777
    self.isScript = isScript
    self.name = name
    self.bytes = bytes
    var starts = [0]
    for (offset, byte) in bytes.enumerated() where byte == UInt8(ascii: "\n") {
      starts.append(offset + 1)
    }
    lineStarts = starts
  }

  package convenience init(name: String, text: String) {
    self.init(name: name, bytes: Array(text.utf8))
  }

  /// The name without directories and extension: `precheck` of `runbooks/parts/precheck.runbook`.
  package var stem: String {
    let base = name.split(separator: "/").last.map(String.init) ?? name
    return base.hasSuffix(".runbook") ? String(base.dropLast(".runbook".count)) : base
  }

  /// Whether this is `site.runbook`, which holds the declarations shared by all runbooks of a directory.
  var isSite: Bool { name.split(separator: "/").last == "site.runbook" }

  /// The text of a range. Invalid UTF-8 is replaced.
  func text(_ range: SourceRange) -> String {
    String(decoding: bytes[range.start..<range.end], as: UTF8.self)
  }

  /// The line, counted from 1, that holds an offset.
  func line(at offset: Int) -> Int {
    var low = 0
    var high = lineStarts.count
    while high - low > 1 {
      let middle = (low + high) / 2
      if lineStarts[middle] <= offset { low = middle } else { high = middle }
    }
    return low + 1
  }

  /// Like `line(at:)`, but faster for offsets in nearly ascending order.
  ///
  /// - Parameter near: the line of the previous lookup, counted from 0.
  func line(at offset: Int, near: inout Int) -> Int {
    if near < lineStarts.count, lineStarts[near] <= offset {
      for line in near..<min(near + 8, lineStarts.count)
      where line + 1 == lineStarts.count || lineStarts[line + 1] > offset {
        near = line
        return line + 1
      }
    }
    let line = line(at: offset)
    near = line - 1
    return line
  }

  /// The bytes of a line without its line break.
  func range(ofLine line: Int) -> SourceRange {
    let start = lineStarts[line - 1]
    var end = line < lineStarts.count ? lineStarts[line] - 1 : bytes.count
    if end > start, bytes[end - 1] == UInt8(ascii: "\r") { end -= 1 }
    return SourceRange(start, max(start, end))
  }

  /// Line and column of an offset for the plan; the column counts characters from 1.
  package func origin(at offset: Int) -> Origin {
    origin(at: offset, onLine: line(at: offset))
  }

  func origin(at offset: Int, onLine line: Int) -> Origin {
    var start = lineStarts[line - 1]
    if start == 0, startsWithByteOrderMark { start = 3 }
    var column = 1
    for byte in bytes[min(start, offset)..<offset] where byte & 0xC0 != 0x80 { column += 1 }
    return Origin(file: name, line: line, column: column)
  }

  /// The offset of an origin; nil if this file has no such line and column.
  func offset(of origin: Origin) -> Int? {
    guard origin.line >= 1, origin.line <= lineStarts.count else { return nil }
    let range = range(ofLine: origin.line)
    var offset = range.start
    if offset == 0, startsWithByteOrderMark { offset = 3 }
    var column = 1
    while offset < range.end {
      if bytes[offset] & 0xC0 != 0x80 {
        if column == origin.column { return offset }
        column += 1
      }
      offset += 1
    }
    return column == origin.column ? offset : nil
  }

  var startsWithByteOrderMark: Bool { bytes.starts(with: [0xEF, 0xBB, 0xBF]) }
}
