import RunbookPlan

/// The hosts of a site as its inventory file lists them, mistakes included.
///
/// An invalid row is kept together with its diagnostic. It becomes an error only if a group selects it.
package struct Inventory: Sendable {
  package struct Row: Sendable {
    package var host: Host
    /// Where its line begins.
    var range: SourceRange
    package var problem: Diagnostic?
    /// The name by which Ansible's groups list the host.
    var ansibleName: String = ""
    /// Variables that exist but have no usable value.
    var obstacles: [String: AnsibleVariables.Obstacle] = [:]
    /// Columns that were lists.
    var lists: Set<String> = []
    /// For templates: Ansible's variables, with their own names and types.
    var ansibleVariables: [String: JSON]?
  }

  package let file: SourceFile
  /// Cleaned names, in the order of the file.
  package var columns: [String]
  package var rows: [Row] = []
  /// False where the header has mistakes, so that no row can be read.
  var knowsHosts = true
  var ansibleGroups: AnsibleGroups?
  /// The variables that are known to come from encrypted files.
  var vaultedVariables: Set<String> = []
  /// `ansible_managed` of Ansible's configuration.
  var managedText: JSON?
  /// Names that several columns share. An error only if the runbook uses them.
  var ambiguousColumns: [String: Diagnostic] = [:]
  /// Columns that are stored with a run only if the runbook reads them.
  package var privateColumns: Set<String> = []
  /// Whether diagnostics may list values. A host list looks just like a file with a token in it.
  var isQuotable: Bool = true
  var addressHints: [AddressHint] = []

  /// Parses a table, a host list or the JSON of `ansible-inventory --list`, whichever the file holds.
  ///
  /// Returns the diagnostics about the whole file. Those about a single row are stored in the row.
  ///
  /// - Parameter sources: the runbook's files, so that an unknown column is marked where the
  ///   runbook names it.
  package static func parse(
    _ file: SourceFile, declaration: InventoryDeclaration, sources: [SourceFile] = []
  ) -> (inventory: Inventory?, diagnostics: [Diagnostic]) {
    let file = file.normalized
    if let invalid = firstInvalidByte(file.bytes) ?? file.bytes.firstIndex(of: 0) {
      let range = SourceRange(invalid, invalid + 1)
      return (
        nil,
        [
          Diagnostic(
            .notUTF8, "this " + (file.encodingFlaw?.reason ?? "is not UTF-8"),
            at: Place(file, range, isQuoted: false),
            help: "save the file as text in UTF-8; export a spreadsheet as CSV")
        ]
      )
    }
    let first = file.bytes.first { ![0x20, 0x09, 0x0D, 0x0A].contains($0) }
    if first == UInt8(ascii: "{") {
      return AnsibleInventory.parse(file, declaration: declaration)
    }
    let nameColumn = declaration.nameColumn ?? "name"
    let header = TableHeader.find(in: file, column: nameColumn)
    if header == nil, file.name.lowercased().hasSuffix(".json"), first != nil {
      return AnsibleInventory.parse(file, declaration: declaration)
    }
    if header == nil, AnsibleSource.matches(file) {
      return (nil, [AnsibleOutline.refusal(of: file) ?? AnsibleSource.notRun(on: file)])
    }
    if let header = header ?? TableHeader.guess(in: file) {
      var table = InventoryTable(header, declaration, sources)
      return table.parse()
    }
    // A runbook that names columns expects a header, which must not be taken for a host.
    let expectsHeader = declaration.nameColumn != nil && file.name.hasSuffix(declaration.path)
    if !expectsHeader, let list = HostList.parse(file) { return (list, []) }
    if !expectsHeader, let problem = HostList.refusal(of: file) { return (nil, [problem]) }
    let problem = Diagnostic(
      .inventoryHeader,
      first == nil
        ? "this inventory is empty" : "expected a header row with a column `\(nameColumn)`",
      at: Place(file, SourceRange(0, 0), isQuoted: false),
      help: "separate columns with tabs, commas or semicolons, not spaces"
        + (expectsHeader ? "" : "; or list one `[user@]host[:port]` per line"))
    return (nil, [problem])
  }

  /// The name of a column as runbooks write it: lower-case, with `_` for all but letters and digits.
  package static func cleaned(_ column: String) -> String {
    String(
      column.lowercased().unicodeScalars.map { scalar -> Character in
        switch scalar {
        case "a"..."z", "0"..."9", "_": Character(scalar)
        default: "_"
        }
      })
  }

  /// Whether a cleaned column name says that its values are credentials, as `password__root_` does.
  static func namesCredential(_ column: String) -> Bool {
    let heading: String = column.firstRange(of: "__").map { String(column[..<$0.lowerBound]) } ?? column
    return CredentialName.fits(column) || CredentialName.fits(heading)
      || heading.hasSuffix("mot_de_passe") || heading.hasSuffix("kennwort")
  }

  /// Also for a name that only mentions one, as `password_age` does.
  static func mayHoldCredentials(_ column: String) -> Bool {
    namesCredential(column)
      || ["passw", "mot_de_passe", "kennwort"].contains { column.contains($0) }
  }

  private static func firstInvalidByte(_ bytes: [UInt8]) -> Int? {
    if String(validating: bytes, as: UTF8.self) != nil { return nil }
    // Binary search for the longest valid prefix.
    var low = 0
    var high = bytes.count
    while high - low > 4 {
      let middle = (low + high) / 2
      var end = middle
      while end > low, bytes[end] & 0xC0 == 0x80 { end -= 1 }
      if end == low { break }
      if String(validating: bytes[low..<end], as: UTF8.self) != nil {
        low = end
      } else {
        high = end
      }
    }
    return low
  }
}

/// Validates hosts, for all inventory formats.
struct HostRules {
  let file: SourceFile
  /// Whether diagnostics may quote the source line. False if one line can hold several hosts.
  let isQuoted: Bool
  private var seen: [String: SourceRange] = [:]

  init(_ file: SourceFile, isQuoted: Bool = true) {
    self.file = file
    self.isQuoted = isQuoted
  }

  /// The diagnostic for an invalid host; nil for a valid one.
  mutating func problem(_ host: Host, port: String, at range: SourceRange) -> Diagnostic? {
    let place = Place(file, range, isQuoted: isQuoted)
    guard isUsable(host.name) else {
      return Diagnostic(
        .badHostName,
        host.name.isEmpty ? "this row has no name" : "`\(host.name)` can't be the name of a host",
        at: place, help: "a name is one word without `/`, and does not begin with `-`")
    }
    if let first = seen.updateValue(range, forKey: host.name) {
      seen[host.name] = first
      return Diagnostic(
        .duplicateHost, "host `\(host.name)` is listed twice", at: place,
        help: "remove one of the rows",
        notes: [.init(text: "the first one", place: Place(file, first, isQuoted: isQuoted))])
    }
    guard !host.address.isEmpty else {
      return Diagnostic(
        .missingAddress, "host `\(host.name)` has no address", at: place,
        help: "fill its address in")
    }
    guard !HostRange.occurs(in: host.address) else {
      return Diagnostic(
        .missingAddress, "`\(host.address)` is a range of hosts, not one address", at: place,
        help: "give each host its own row; only a host list without a header may have ranges")
    }
    guard isUsable(host.address), host.user.map(isUsable) ?? true else {
      return Diagnostic(
        .missingAddress, "host `\(host.name)` can't be reached by this address or user",
        at: place, help: "addresses and users are one word and do not begin with `-`")
    }
    if !port.isEmpty, host.port == nil {
      return Diagnostic(
        .badPort, "host `\(host.name)` has `\(port)` as its port", at: place,
        help: "a port is a number from 1 to 65535")
    }
    return nil
  }

  /// One word that neither ssh nor a list of words can misread.
  func isUsable(_ word: String) -> Bool {
    guard let first = word.utf8.first, first != UInt8(ascii: "-") else { return false }
    return !word.unicodeScalars.contains {
      $0.value <= 0x20 || $0.value == 0x7F || $0 == "/" || $0.properties.isWhitespace
    }
  }

  static func port(_ text: String) -> Int? {
    // Data frames export a column with empty cells as decimals: `2222.0`.
    guard let port = Int(text.hasSuffix(".0") ? text.dropLast(2) : text[...]),
      (1...65_535).contains(port)
    else { return nil }
    return port
  }
}
