import RunbookCore

/// Rows with aligned columns, two blanks apart.
package struct TextTable {
  private var rows: [[Line]] = []
  /// The indexes of right-aligned columns, such as durations.
  let rightAligned: Set<Int>

  package init(header: [String] = [], rightAligned: Set<Int> = []) {
    self.rightAligned = rightAligned
    if !header.isEmpty { rows.append(header.map { Line($0, .quiet) }) }
  }

  package mutating func add(_ cells: [Line]) { rows.append(cells) }

  package var lines: [Line] { rows.map(layout) }

  /// Replaces the rows by one that needs the same columns.
  mutating func keepOnlyWidths() { rows = [widths.map { Line(blanks($0)) }] }

  private var widths: [Int] {
    let count = rows.map(\.count).max() ?? 0
    return (0..<count).map { column in
      rows.map { row in
        // The last cell of a short row spans the remaining columns, so it does not widen its own.
        let isMeasured = row.count == count || column + 1 < row.count
        return column < row.count && isMeasured ? row[column].width : 0
      }.max() ?? 0
    }
  }

  /// Lays out any row in the columns that the added rows need.
  var layout: ([Line]) -> Line {
    return { [rightAligned, widths] row in
      var line = Line()
      // Measuring is what a long table spends its time on, so each cell is measured once.
      var (column, used) = (0, 0)
      for (index, cell) in row.enumerated() {
        let width: Int = cell.width
        if width > 0 {
          let slack: Int = rightAligned.contains(index) ? widths[index] - width : 0
          let gap: Int = max(0, column + slack - used)
          line.append(blanks(gap))
          line.append(cell)
          used += gap + width
        }
        column += widths[index] + 2
      }
      return line
    }
  }
}
