/// Hosts as Ansible's `--limit` names them: `web-*`, `web:&eu:!web-2`, `db[0]`, `~(web|db)-\d`.
package struct HostPattern {
  package enum Problem: Error, Hashable, Sendable {
    case noMatch(String)
    case invalid(String, reason: String)
    /// Each term matches, but together they select nothing.
    case nothingLeft
  }

  private struct Term {
    /// `&`, `!`, or nil for a union.
    let sign: Character?
    let text: String

    init(_ word: String) {
      sign = word.first.flatMap { "&!".contains($0) ? $0 : nil }
      text = String(word.dropFirst(sign == nil ? 0 : 1))
    }
  }

  private var terms: [Term]
  private var catalog: HostCatalog

  /// - Parameter words: the pattern, split at its commas.
  package init(_ words: [String], in catalog: HostCatalog) {
    self.catalog = catalog
    terms = words.map(SavedText.trimmed).flatMap { word in
      // An address may have colons of its own.
      catalog.has(Term(word).text)
        ? [word] : word.splitOutsideBrackets { $0 == ":" || $0.isWhitespace }
    }.map(Term.init)
  }

  package var hasPositions: Bool {
    terms.contains { !catalog.has($0.text) && Self.split($0.text).positions != nil }
  }

  /// Without the exclusions that match nothing.
  package var withoutIdleExclusions: HostPattern {
    var pattern = self
    pattern.terms = terms.map {
      $0.sign == "!" && (try? hosts(of: $0.text)) == nil ? Term("&*") : $0
    }
    return pattern
  }

  /// Looks up the names that the catalog lacks.
  package mutating func addGroups<Failure>(_ members: (String) throws(Failure) -> [String]?)
    throws(Failure)
  {
    for name in terms.map({ Self.split($0.text).name }) where !catalog.has(name) {
      catalog.declared[name] = try members(name)
    }
  }

  /// Unions apply first, then intersections and exclusions, in whatever order they are written.
  ///
  /// Unlike in Ansible, each term must match: a misspelt `!web-2` would otherwise select the host that it is to spare.
  package func hosts() throws(Problem) -> [String] {
    var chosen = terms.isEmpty || terms.contains { $0.sign == nil } ? [] : catalog.hosts
    var eligible = catalog.eligible
    for term in terms {
      let matched = try hosts(of: term.text)
      switch term.sign {
      case "&": eligible.formIntersection(matched)
      case "!": eligible.subtract(matched)
      default:
        if matched == [term.text], !catalog.eligible.contains(term.text) {
          throw .noMatch(term.text)
        }
        chosen += matched
      }
    }
    chosen = chosen.filter { eligible.remove($0) != nil }
    if chosen.isEmpty { throw .nothingLeft }
    return chosen
  }

  private func hosts(of text: String) throws(Problem) -> [String] {
    if let exact = catalog.members(of: text) { return exact }
    let (name, positions) = Self.split(text)
    var all = catalog.members(of: name) ?? []
    if !catalog.has(name), let matcher = try NameMatcher(name) {
      all = catalog.members(where: matcher.matches)
    }
    if let (first, last) = positions {
      guard catalog.hasPositions else {
        throw .invalid(text, reason: "a position counts only at the start of a run")
      }
      let start = first < 0 ? all.count + first : first
      let end = first < 0 ? start : min(last, all.count - 1)
      all = 0 <= start && start <= end ? Array(all[start...end]) : []
    }
    if all.isEmpty { throw .noMatch(text) }
    return all
  }

  /// `web[0]`, `web[-1]`, `web[0:2]` and `web[1:]` count from 0, and include both ends.
  private static func split(_ text: String) -> (name: String, positions: (Int, Int)?) {
    guard text.first != "~", text.last == "]", let open = text.lastIndex(of: "["),
      open != text.startIndex
    else { return (text, nil) }
    let (name, inner) = (String(text[..<open]), text[open...].dropFirst().dropLast())
    if let position = Int32(inner) { return (name, (Int(position), Int(position))) }
    let ends = inner.split(omittingEmptySubsequences: false) { $0 == ":" || $0 == "-" }
    guard ends.count == 2, let first = ends[0].isEmpty ? 0 : UInt32(ends[0]),
      let last = ends[1].isEmpty ? UInt32.max : UInt32(ends[1])
    else { return (text, nil) }
    return (name, (Int(first), Int(last)))
  }
}

extension String {
  /// The pieces that are not empty. Nothing in `[…]` or `(…)`, or after a backslash, separates.
  func splitOutsideBrackets(at isSeparator: (Character) -> Bool) -> [String] {
    var (depth, isEscaped) = (0, false)
    return split { character in
      defer { isEscaped = !isEscaped && character == "\\" }
      if isEscaped { return false }
      if "[(".contains(character) { depth += 1 }
      if "])".contains(character) { depth -= 1 }
      return depth <= 0 && isSeparator(character)
    }.map(String.init)
  }
}
