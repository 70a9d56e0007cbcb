import RunbookPlan

/// The names declared in one use of a file, and which of them have been read.
final class SymbolTable {
  private let reporter: FileReporter
  private let usage: DeclarationUsage
  private(set) var values: [String: Symbol]
  /// The keys of `values`, for finding them in code. Secrets map to 1, all others to 0.
  private(set) var words: WordTable
  private(set) var used: Set<String>
  /// Names that get no further errors: they were reported, or their declaration may not have been parsed.
  private(set) var lostWords: Set<String> = []
  /// `from output` groups whose output was already reported as possibly missing.
  private(set) var brokenGroups: Set<String> = []
  /// Whether a used part or the name of a declaration is missing. Any unknown name might come from there.
  private var isIncomplete: Bool = false
  /// Whether a file with code could not be read. It might have used any name.
  private(set) var lacksCode: Bool = false

  init(inheriting site: SymbolTable?, _ reporter: FileReporter, _ usage: DeclarationUsage) {
    self.reporter = reporter
    self.usage = usage
    // The site's symbols are declared without `mustBeUsed`, so they can be shared as they are.
    values = site?.values ?? [:]
    words = site?.words ?? WordTable()
    used = site?.used ?? []
  }

  func reserve(_ count: Int) { values.reserveCapacity(values.count + count) }

  /// Declares a name. A duplicate is reported, and the name keeps its first meaning.
  func declare(_ name: Name, _ symbol: Symbol) {
    let text = name.text
    if text == "host" || text.hasPrefix("host_") || text.hasPrefix("reprise_") {
      lostWords.insert(text)
      return reporter.report(
        .reservedName, "`\(text)` is a built-in variable", name.range,
        help: "`host`, `host_…` and `reprise_…` are set for every step; choose another name")
    }
    guard claim(text, symbol, at: name.range) else { return }
    switch symbol.kind {
    case .group:
      _ = claim(text + "_addresses", derived(symbol, .addresses(of: text)), at: name.range)
    case .output(let output) where output.reference.isByHost:
      _ = claim(text + "_by_host", derived(symbol, .byHost(of: text)), at: name.range)
    case .value, .secret, .output, .addresses, .byHost: break
    }
  }

  private func derived(_ symbol: Symbol, _ kind: Symbol.Kind) -> Symbol {
    symbol.with(kind: kind, mustBeUsed: false)
  }

  private func claim(_ name: String, _ symbol: Symbol, at range: SourceRange) -> Bool {
    guard let known = values.updateValue(symbol, forKey: name) else {
      if case .secret = symbol.kind { words.add(name, 1) } else { words.add(name, 0) }
      return true
    }
    values[name] = known
    let new = symbol.with(place: Place(reporter.file, range), mustBeUsed: symbol.mustBeUsed)
    var (first, second) = (known, new)
    // Names are declared by kind, not in source order. Report the one that comes later in the file.
    if known.place.file === reporter.file, range.start < known.place.range.start {
      (first, second) = (second, first)
    }
    let note = Diagnostic.Note(text: "first declared as \(first.noun) here", place: first.place)
    reporter.report(
      .twoMeanings, "`\(name)` is already declared", second.place.range,
      help: "choose another name", notes: [note])
    return false
  }

  /// The symbol of a name, marked as used.
  func use(_ name: String) -> Symbol? {
    guard let symbol = values[name] else { return nil }
    // Fast path: most reads are of a name that is already marked.
    guard used.insert(name).inserted else { return symbol }
    switch symbol.kind {
    case .addresses(let base), .byHost(let base): used.insert(base)
    case .value, .secret, .group, .output: break
    }
    usage.mark(symbol.meaning)
    return symbol
  }

  /// The name for "did you mean", or nil. That name counts as used, so that a typo causes only one error.
  func suggestion(for word: String, among names: [String]) -> String? {
    guard let near = Suggestion.nearest(to: word, among: names) else {
      // Report an undeclared name once, however often it is read.
      lostWords.insert(word)
      return nil
    }
    _ = use(near)
    // The typo may be in the declaration, so don't report the other reads of this word.
    lostWords.insert(word)
    return near
  }

  func suggestionHelp(for word: String, among names: [String]) -> String? {
    suggestion(for: word, among: names).map { "did you mean `\($0)`?" }
  }

  /// Candidates for "did you mean", in a stable order.
  func candidates(_ condition: (Symbol) -> Bool = { _ in true }) -> [String] {
    values.filter { condition($0.value) }.keys.sorted()
  }

  /// Runs `body`, whose reads count as uses only if `group` is used.
  func deferringUses<Result>(to group: GroupID, _ body: () -> Result) -> Result {
    let outer = used
    used = []
    defer { used = outer }
    return usage.attributingInputs(to: group, body)
  }

  func silence(_ names: some Sequence<String>) { lostWords.formUnion(names) }

  func silenceUnknownNames() { isIncomplete = true }

  func noteMissingCode() { lacksCode = true }

  func markBroken(group: String) { brokenGroups.insert(group) }

  /// Whether an error about this name might only be a consequence of an earlier error.
  func isDoubtful(_ name: String) -> Bool { isIncomplete || lostWords.contains(name) }
}
