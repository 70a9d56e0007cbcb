import RunbookPlan

extension Inventory {
  /// The hosts that were typed in place of an inventory. Nil if a word is no address, such as `all` or a pattern.
  package init?(addresses words: [String]) {
    let lines: [Substring] = words.flatMap { $0.split(whereSeparator: \.isWhitespace) }
    guard !lines.contains(where: { $0 == "all" || $0.contains("#") }),
      let list = HostList.parse(SourceFile(name: "hosts", text: lines.joined(separator: "\n")))
    else { return nil }
    self = list
  }
}

/// An inventory without a header: one `[user@]host[:port]` per line, in which the host may be a `HostRange`.
enum HostList {
  private struct Entry {
    var user: String?
    var address: String
    var port: String = ""
  }

  private typealias Line = (words: [String], range: SourceRange)

  /// Nil unless every line is a host, a range of hosts, a comment or empty, or the only line lists hosts.
  static func parse(_ file: SourceFile) -> Inventory? {
    let written: [Line] = lines(of: file)
    guard written.count == 1 || written.allSatisfy({ $0.words.count == 1 }) else { return nil }
    var lines: [(text: String, entry: Entry, range: SourceRange)] = []
    var counts: [String: Int] = [:]
    for (words, range) in written {
      for word in words {
        guard let texts = HostRange.expand(word, most: Limits.rangeHosts - lines.count) else {
          return nil
        }
        for text in texts {
          guard let entry = entry(text[...]) else { return nil }
          lines.append((text, entry, range))
          counts[entry.address, default: 0] += 1
        }
      }
    }
    guard let first = written.first,
      first.words.count == 1 || areHosts(first.words, lines.map(\.entry))
    else {
      return nil
    }
    var inventory = Inventory(file: file, columns: ["name", "address", "user", "port"])
    inventory.isQuotable = false
    var rules = HostRules(file, isQuoted: false)
    for (text, entry, range) in lines {
      let name = counts[entry.address] == 1 ? entry.address : text
      let host = Host(
        name: name, address: entry.address, user: entry.user, port: HostRules.port(entry.port),
        columns: [
          "name": name, "address": entry.address, "user": entry.user ?? "", "port": entry.port,
        ])
      let problem = rules.problem(host, port: entry.port, at: range)
      inventory.rows.append(.init(host: host, range: range, problem: problem))
    }
    return inventory
  }

  /// Why a file that resembles a host list is not read as one; nil if it does not resemble one.
  static func refusal(of file: SourceFile) -> Diagnostic? {
    let written: [Line] = lines(of: file)
    guard
      written.allSatisfy({
        $0.words.allSatisfy { entry($0[...]) != nil || HostRange.occurs(in: $0) }
      })
    else { return nil }
    if let line = written.first(where: { $0.words.count > 1 }) {
      let hasHeader: Bool = !TableHeader.hostHeadings.isDisjoint(
        with: written[0].words.map(Inventory.cleaned))
      return Diagnostic(
        .inventoryHeader,
        hasHeader
          ? "the columns of this table are separated by spaces"
          : "this line is a space-separated list, which may be several hosts or the columns of one",
        at: Place(file, line.range, isQuoted: false),
        help: hasHeader
          ? "separate columns with tabs, commas or semicolons, not spaces"
          : "put each host on its own line; or add a header row, and separate columns with tabs, commas or semicolons"
      )
    }
    var room: Int = Limits.rangeHosts
    for (words, range) in written {
      guard let texts = HostRange.expand(words[0], most: room),
        texts.allSatisfy({ entry($0[...]) != nil })
      else {
        return Diagnostic(
          .inventoryHeader, "this host range can't be read",
          at: Place(file, range, isQuoted: false),
          help:
            "write one range per line, with ascending numbers as in `web[01-03,07]`, for at most \(Limits.rangeHosts) "
            + "hosts in all; the numbers of an IP address go up to 255 and have no leading zero"
        )
      }
      room -= texts.count
    }
    return nil
  }

  /// The lines that have more than a comment.
  private static func lines(of file: SourceFile) -> [Line] {
    (1...file.lineStarts.count).compactMap { number in
      let range: SourceRange = file.range(ofLine: number)
      let text: String = SavedText.trimmed(String(file.text(range).prefix { $0 != "#" }))
      return text.isEmpty
        ? nil : (text.split(whereSeparator: \.isWhitespace).map(String.init), range)
    }
  }

  /// Whether words in a row are clearly hosts, and not a host with its role or address, or a script's message.
  private static func areHosts(_ words: [String], _ entries: [Entry]) -> Bool {
    let addresses: [String] = entries.map(\.address)
    // Hosts resemble each other: `web1 web2 db1`, but not `web1 rack1`. A range counts as one word.
    let firsts: [String] = words.compactMap {
      HostRange.expand($0, most: Limits.rangeHosts)?.first.flatMap { entry($0[...])?.address }
    }
    let stems: Set<String> = Set(firsts.map { $0.filter { !$0.isNumber } })
    let areMarked: Bool = zip(words, firsts).allSatisfy {
      HostRange.occurs(in: $0) || $1.contains(".")
    }
    return Set(addresses.map { HostAddress.isNumeric($0[...]) }).count == 1
      && (stems.count < firsts.count || areMarked)
      && addresses.allSatisfy {
        (HostAddress.isNumeric($0[...]) || $0.contains(where: \.isLetter))
          && ($0.contains(where: \.isNumber) || $0.dropLast().contains("."))
      }
  }

  private static func entry(_ line: Substring) -> Entry? {
    var rest = line
    var entry = Entry(address: "")
    if let at = rest.lastIndex(of: "@") {
      guard isWord(rest[..<at], orAnyOf: "@\\") else { return nil }
      entry.user = String(rest[..<at])
      rest = rest[at...].dropFirst()
    }
    if let colon = rest.lastIndex(of: ":"),
      rest[..<colon].last == "]" || !rest[..<colon].contains(":")
    {
      entry.port = String(rest[colon...].dropFirst())
      guard UInt16(entry.port) != nil else { return nil }
      rest = rest[..<colon]
    }
    if rest.first == "[", rest.last == "]" { rest = rest.dropFirst().dropLast() }
    entry.address = HostAddress.withoutPrefixLength(String(rest))
    let address = entry.address[...]
    return isWord(address) || HostAddress.isNumeric(address) ? entry : nil
  }

  static func isWord(_ text: Substring, orAnyOf others: String = "") -> Bool {
    !text.isEmpty && text.first != "-"
      && text.allSatisfy { $0.isLetter || $0.isNumber || "._-".contains($0) || others.contains($0) }
  }
}
