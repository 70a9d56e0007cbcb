import RunbookPlan

/// The header row of a table, which also determines the separator.
///
/// Diagnostics may quote a file only if it has one: a runbook can name any file as its inventory,
/// even one that holds secrets.
struct TableHeader {
  let record: TableScanner.Record
  /// Positioned after the header.
  let rows: TableScanner

  static let hostHeadings: Set<String> = [
    "address", "fqdn", "host", "host_name", "hostname", "hostnames", "hosts", "ip", "ip_address",
    "name", "names", "server", "servers",
  ]

  var columns: [String] { record.fields.map { Inventory.cleaned($0.text) } }

  /// The header that has this column, below any titles and comments.
  static func find(in file: SourceFile, column: String) -> TableHeader? {
    let all = scanners(of: file)
    let headers = all.flatMap(candidates) + all.compactMap(commented)
    return headers.filter { $0.columns.contains(column) }.max { $0.rank < $1.rank }
  }

  /// A row that looks like a header although it lacks the name column.
  static func guess(in file: SourceFile) -> TableHeader? {
    scanners(of: file).flatMap { scanner -> [TableHeader] in
      let rows = candidates(scanner)
      let named = rows.filter { !hostHeadings.isDisjoint(with: $0.columns) }
      return named + rows.prefix(1).filter(\.hasPlainHeadings)
    }.max { $0.rank < $1.rank }
  }

  private var rank: (Int, Int) { (record.isComment ? 0 : 1, record.filledCount) }

  private var hasPlainHeadings: Bool {
    record.fields.count > 1
      && record.fields.allSatisfy { field in
        field.text.count <= 64
          && field.text.allSatisfy { $0.isLetter || $0.isNumber || " _-.()/".contains($0) }
      }
  }

  /// One scanner for each separator, the one that the file's name suggests first.
  private static func scanners(of file: SourceFile) -> [TableScanner] {
    let usual: TableScanner.Separator = file.name.lowercased().hasSuffix(".csv") ? .commas : .tabs
    let others = TableScanner.Separator.allCases.filter { $0 != usual }
    return ([usual] + others).map { TableScanner(file, separator: $0) }
  }

  /// The rows with only titles above them. A title is narrower than the header, or has at most two
  /// cells and an empty row below it. Anything else could be a host, which must not be skipped.
  private static func candidates(_ scanner: TableScanner) -> [TableHeader] {
    var scanner = scanner
    var found: [TableHeader] = []
    var widest = 0
    var seen = 0
    while seen <= Limits.titleRows, let record = scanner.next() {
      if record.isComment { continue }
      if record.filledCount == 0 {
        if widest == 2 { widest = 1 }
        continue
      }
      if record.filledCount > widest { found.append(TableHeader(record: record, rows: scanner)) }
      widest = max(widest, record.filledCount)
      seen += 1
    }
    return found
  }

  /// A header that starts with `#`: the first leading comment that is as wide as the first row.
  private static func commented(_ scanner: TableScanner) -> TableHeader? {
    var scanner = scanner
    var byWidth: [Int: TableHeader] = [:]
    while var record = scanner.next() {
      let width = record.fields.count
      if record.filledCount == 0 { continue }
      guard record.isComment else { return byWidth[width] }
      guard record.filledCount > 1, byWidth[width] == nil else { continue }
      record.fields[0].text = SavedText.trimmed(String(record.fields[0].text.dropFirst()))
      byWidth[width] = TableHeader(record: record, rows: scanner)
    }
    return nil
  }
}
