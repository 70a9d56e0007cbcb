import RunbookPlan

/// The host ranges and the nesting of groups in a file that only Ansible can read in full. Ansible has no limits of its own:
/// it would fill the memory with the hosts of `web[1:999999999]`.
package struct AnsibleOutline {
  /// Each counts once, even if several groups list it.
  private var ranges: Set<Substring> = []
  private var rangeHosts: Int = 0
  /// The line at which the ranges have too many hosts.
  private var excess: SourceRange?
  private var line: SourceRange = SourceRange(0, 0)
  private var children: [String: [JSON]] = [:]

  /// Nil if the file is within the limits, or is a script.
  package static func refusal(of file: SourceFile) -> Diagnostic? {
    if AnsibleSource.isScript(file) { return nil }
    var outline: AnsibleOutline = AnsibleOutline()
    if let root = try? JSONReader.parse(file.bytes) {
      outline.read(root, below: [])
    } else {
      outline.read(linesOf: file)
    }
    if let line = outline.excess {
      return Diagnostic(
        .inventoryFormat, "the ranges of this inventory have more than \(Limits.rangeHosts) hosts",
        at: Place(file, line, isQuoted: false), help: "check the numbers of this range")
    }
    let groups: [JSON.Member] = outline.children.map {
      JSON.Member(key: $0.key, value: ["children": .array($0.value)])
    }
    return AnsibleGroups(groups) == nil ? AnsibleInventory.tooDeep(file) : nil
  }

  private mutating func read(_ value: JSON, below keys: [String]) {
    for (key, inner) in value.members ?? [:] {
      take(key[...], below: keys)
      read(inner, below: keys + [key])
    }
  }

  private mutating func read(linesOf file: SourceFile) {
    let name: String = file.name.lowercased()
    var isYAML: Bool? = name.hasSuffix(".yml") || name.hasSuffix(".yaml") ? true : nil
    var section: Substring = ""
    var keys: [String] = []
    var indentations: [Int] = []
    for number in 1...file.lineStarts.count {
      line = file.range(ofLine: number)
      let whole: String = file.text(line)
      let text: Substring = whole.drop(while: \.isWhitespace)
      let word: Substring = text.prefix { !$0.isWhitespace }
      guard let first = word.first, first != "#", first != ";" else { continue }
      isYAML = isYAML ?? (word == "---" || word.last == ":")
      if isYAML == true {
        let indentation: Int = whole.prefix(while: \.isWhitespace).count
        while let last = indentations.last, last >= indentation {
          indentations.removeLast()
          keys.removeLast()
        }
        let key: Substring = Self.unquoted(word.last == ":" ? word.dropLast() : word)
        take(key, below: keys)
        if key == "hosts", !keys.contains("vars") { count(wordsOf: text.dropFirst(word.count)) }
        keys.append(String(key))
        indentations.append(indentation)
      } else if first == "[", word.last == "]" {
        section = word.dropFirst().dropLast()
        if name.hasSuffix(".toml"), section.contains(".hosts.") { count(section) }
      } else if name.hasSuffix(".toml") {
        if section.hasSuffix(".hosts") || word.hasPrefix("hosts.") { count(word) }
        guard word == "children" else { continue }
        children[String(section), default: []] += text.matches(of: /["']([^"']+)["']/).map {
          .string(String($0.1))
        }
      } else if section.hasSuffix(":children") {
        take(word, below: [String(section.dropLast(":children".count)), "children"])
      } else if !section.hasSuffix(":vars") {
        count(word)
      }
    }
  }

  /// A key of the YAML layout, in which groups and their `children` alternate.
  private mutating func take(_ key: Substring, below keys: [String]) {
    guard keys.count.isMultiple(of: 2), let last = keys.last,
      stride(from: 1, to: keys.count - 1, by: 2).allSatisfy({ keys[$0] == "children" })
    else { return }
    if last == "hosts" { count(key) }
    if last == "children" {
      children[keys[keys.count - 2], default: []].append(.string(String(key)))
    }
  }

  private mutating func count(wordsOf text: Substring) {
    for word in text.prefix(while: { $0 != "#" }).split(whereSeparator: \.isWhitespace) {
      count(word)
    }
  }

  private mutating func count(_ word: Substring) {
    guard excess == nil, word.contains("["), ranges.insert(word).inserted else { return }
    let sizes: [Double] = word.matches(of: /\[([0-9]*|[a-zA-Z]):([0-9]+|[a-zA-Z])(?::([0-9]+))?\]/)
      .map {
        let step: Double = max(1, $0.3.flatMap { Double($0) } ?? 1)
        return max(1, ((Self.position($0.2) - Self.position($0.1)) / step).rounded(.down) + 1)
      }
    if sizes.isEmpty { return }
    rangeHosts += Int(min(Double(Limits.rangeHosts + 1), sizes.reduce(1, *)))
    if rangeHosts > Limits.rangeHosts { excess = line }
  }

  /// Ansible counts letters from `a` to `z`, and on from `A` to `Z`.
  private static func position(_ end: Substring) -> Double {
    guard let letter = end.utf8.first, letter > UInt8(ascii: "9") else {
      return min(Double(end) ?? 0, 1e18)
    }
    return Double(
      letter >= UInt8(ascii: "a") ? letter - UInt8(ascii: "a") : letter - UInt8(ascii: "A") + 26)
  }

  private static func unquoted(_ word: Substring) -> Substring {
    word.first == "\"" || word.first == "'" ? word.dropFirst().dropLast() : word
  }
}
