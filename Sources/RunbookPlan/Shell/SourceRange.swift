/// A half-open range of byte offsets in one file.
package struct SourceRange: Hashable, Sendable {
  package var start: Int
  package var end: Int

  package init(_ start: Int, _ end: Int) {
    self.start = start
    self.end = end
  }

  package var isEmpty: Bool { start >= end }

  /// From the beginning of this range to the end of another.
  package func through(_ other: SourceRange) -> SourceRange {
    SourceRange(start, max(end, other.end))
  }
}
