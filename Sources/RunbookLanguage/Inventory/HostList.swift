import RunbookCore

/// An inventory without a header: one `[user@]host[:port]` per line.
enum HostList {
  private struct Entry {
    var user: String?
    var address: String
    var port: String = ""
  }

  /// Nil unless every line is a host, a comment or empty.
  static func parse(_ file: SourceFile) -> Inventory? {
    var lines: [(text: String, entry: Entry, range: SourceRange)] = []
    var counts: [String: Int] = [:]
    for number in 1...file.lineStarts.count {
      let range = file.range(ofLine: number)
      let text = SavedText.trimmed(String(file.text(range).prefix { $0 != "#" }))
      if text.isEmpty { continue }
      guard let entry = entry(text[...]) else { return nil }
      lines.append((text, entry, range))
      counts[entry.address, default: 0] += 1
    }
    if lines.isEmpty { return nil }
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

  private static func isWord(_ text: Substring, orAnyOf others: String = "") -> Bool {
    !text.isEmpty && text.first != "-"
      && text.allSatisfy { $0.isLetter || $0.isNumber || "._-".contains($0) || others.contains($0) }
  }
}
