import RunbookPlan

/// An inventory as rows of fields under a header: TSV or CSV.
struct InventoryTable {
  private typealias Field = TableScanner.Field
  private typealias Record = TableScanner.Record

  private let header: TableHeader
  private let file: SourceFile
  private let declaration: InventoryDeclaration
  /// The files of the runbook.
  private let sources: [SourceFile]
  private var diagnostics: [Diagnostic] = []

  init(_ header: TableHeader, _ declaration: InventoryDeclaration, _ sources: [SourceFile]) {
    self.header = header
    self.declaration = declaration
    self.sources = sources
    file = header.rows.file
  }

  mutating func parse() -> (inventory: Inventory?, diagnostics: [Diagnostic]) {
    var inventory = read()
    let credentials = Set(header.columns.filter(Inventory.mayHoldCredentials))
    if credentials.isEmpty { return (inventory, diagnostics) }
    inventory.privateColumns = credentials
    for index in inventory.rows.indices {
      inventory.rows[index].problem = inventory.rows[index].problem.map(withoutRows)
    }
    return (inventory, diagnostics.map(withoutRows))
  }

  /// The diagnostic with its line numbers, but without the text of the table.
  private func withoutRows(_ diagnostic: Diagnostic) -> Diagnostic {
    guard let place = diagnostic.place, place.file === file else { return diagnostic }
    var result = diagnostic
    result.place = Place(file, place.range, isQuoted: false)
    result.notes = diagnostic.notes.map {
      .init(text: $0.text, place: Place(file, $0.place.range, isQuoted: false))
    }
    return result
  }

  private mutating func read() -> Inventory {
    if let problem = header.record.quoteProblem { diagnostics.append(problem) }
    let (columns, headings) = (header.columns, header.record.fields)
    let name = column(declaration.nameColumn, or: "name", columns, headings)
    let address = optional(declaration.addressColumn, or: "address", columns, headings)
    let user = optional(declaration.userColumn, or: "user", columns, headings)
    let port = optional(declaration.portColumn, or: "port", columns, headings)
    var inventory = Inventory(file: file, columns: columns, ambiguousColumns: ambiguousColumns)
    for case let index? in [name, address, user, port] {
      if let problem = inventory.ambiguousColumns[columns[index]] { diagnostics.append(problem) }
    }
    guard let name, diagnostics.isEmpty,
      let records = records(name: name, startsWithHost: name == 0 || address == 0)
    else {
      inventory.knowsHosts = false
      return inventory
    }

    var rules = HostRules(file)
    let isPadded = Set(records.map(\.fields.count)).count == 1
    for record in records {
      let fields = record.fields
      var values: [String: String] = [:]
      for (column, field) in zip(columns, fields) { values[column] = field.text }
      func value(_ index: Int?) -> String {
        index.map { $0 < fields.count ? fields[$0].text : "" } ?? ""
      }
      // Where no column has addresses, hosts are reached by their names, as `ssh NAME` does.
      let target = HostAddress.withoutPrefixLength(value(address ?? name))
      var host = Host(name: value(name), address: target, columns: values)
      host.user = value(user).isEmpty ? nil : value(user)
      host.port = HostRules.port(value(port))
      let problem =
        record.quoteProblem ?? countProblem(record, isPadded: isPadded)
        ?? rules.problem(host, port: value(port), at: record.range)
      inventory.rows.append(.init(host: host, range: record.range, problem: problem))
    }
    RouteReader.apply(to: &inventory)
    if address == nil { inventory.addressHints = AddressHint.all(in: inventory, headings: headings) }
    return inventory
  }

  /// The rows without comments, empty rows and repeated headers. Nil if an unclosed quote has
  /// swallowed some.
  private mutating func records(name: Int, startsWithHost: Bool) -> [Record]? {
    var scanner = header.rows
    var rows: [Record] = []
    var disabled: [Record] = []
    while let record = scanner.next() {
      if record.isUnterminated, let problem = record.quoteProblem {
        diagnostics.append(problem)
        return nil
      }
      let fields = record.fields
      if record.isComment || startsWithHost && fields[0].text.hasPrefix("#") {
        if !startsWithHost, record.width > name, countProblem(record) == nil {
          disabled.append(record)
        }
      } else if record.width > 0, name >= fields.count || !fields[name].text.hasPrefix("#"),
        !fields.elementsEqual(header.record.fields, by: { $0.text == $1.text })
      {
        rows.append(record)
      }
    }
    if !disabled.isEmpty { warnAboutData(in: disabled, beside: rows) }
    return rows
  }

  /// `#prod` beside `prod` is clearly commented out, but `#12` may be the number of a rack.
  private mutating func warnAboutData(in disabled: [Record], beside rows: [Record]) {
    let known = Set(rows.map { $0.fields[0].text })
    let doubtful = disabled.map { $0.fields[0] }.first {
      !$0.text.hasPrefix("# ") && !known.contains(String($0.text.dropFirst()))
    }
    guard let doubtful else { return }
    diagnostics.append(
      Diagnostic(
        .skippedRows, "this row starts with `#` and is skipped", at: Place(file, doubtful.range),
        help: "put a space after `#` for a comment, or double quotes around a value",
        severity: .warning))
  }

  private func countProblem(_ record: Record, isPadded: Bool = false) -> Diagnostic? {
    let (found, wanted) = (record.fields.count, header.record.fields.count)
    // Surplus empty fields are padding only if all rows have them. Otherwise cells may have shifted.
    let isTooWide = record.width > wanted || found > wanted && !isPadded
    guard found < header.record.width || isTooWide else { return nil }
    return Diagnostic(
      .inventoryRow,
      "this row has \(found) field\(found == 1 ? "" : "s"), and the header has \(wanted)",
      at: Place(file, record.range),
      help: "fields are separated by \(header.rows.separator); fill the row in")
  }

  // MARK: - Columns

  private var ambiguousColumns: [String: Diagnostic] {
    var seen: [String: Field] = [:]
    var problems: [String: Diagnostic] = [:]
    for (field, column) in zip(header.record.fields, header.columns) {
      guard let first = seen.updateValue(field, forKey: column) else { continue }
      problems[column] = Diagnostic(
        .inventoryHeader, "two columns are called `\(column)`", at: Place(file, field.range),
        help: "rename one; upper case and special characters make no difference",
        notes: [.init(text: "the first one", place: Place(file, first.range))])
    }
    return problems
  }

  private mutating func column(
    _ declared: String?, or usual: String, _ columns: [String], _ header: [Field]
  ) -> Int? {
    let wanted = declared ?? usual
    if let index = columns.firstIndex(of: wanted) { return index }
    guard let first = header.first, let last = header.last else { return nil }
    let known = columns.filter { !$0.isEmpty }.map { "`\($0)`" }.joined(separator: ", ")
    let place =
      declared.flatMap { declarationPlace(of: $0, after: usual) }
      ?? Place(file, first.range.through(last.range))
    diagnostics.append(
      Diagnostic(
        .inventoryHeader,
        place.file === file
          ? "no column is called `\(wanted)`"
          : "no column of `\(file.name)` is called `\(wanted)`", at: place,
        help: Suggestion.help(for: wanted, among: columns)
          ?? "say which column it is: `inventory \"…\" { \(usual) COLUMN }`; there are \(known)"))
    return nil
  }

  /// Finds a column's name in the runbook's `inventory` declaration, after the word for its role.
  private func declarationPlace(of column: String, after role: String) -> Place? {
    guard let source = sources.first(where: { $0.name == declaration.origin.file }),
      let start = source.offset(of: declaration.origin)
    else { return nil }
    let piece = SourceFile(name: source.name, bytes: Array(source.bytes[start...].prefix(2_000)))
    let tokens = Lexer.lex(piece).tokens
    for (before, token) in zip(tokens, tokens.dropFirst()) {
      if before.kind == .rightBrace { return nil }
      let text = piece.text(token.range)
      let written = token.kind == .string ? String(text.dropFirst().dropLast()) : text
      if piece.text(before.range) == role, Inventory.cleaned(written) == column {
        return Place(source, SourceRange(start + token.start, start + token.end))
      }
    }
    return nil
  }

  /// The address, user and port columns are optional, but a declared one must exist.
  private mutating func optional(
    _ declared: String?, or usual: String, _ columns: [String], _ header: [Field]
  ) -> Int? {
    if declared == nil { return columns.firstIndex(of: usual) }
    return column(declared, or: usual, columns, header)
  }
}
