/// The places in a command that the reader is meant to fill in: `<host>`, `{{ host }}`, `[HOST]`, `YOUR_HOST` and `/path/to/file`.
struct Placeholders {
  private let code: QuotedCode
  private var found: [(range: Range<Int>, label: String)] = []

  init(_ command: String) {
    code = QuotedCode(command)
    // Go templates and Ansible use braces themselves.
    let hasTemplates: Bool = ["{{.", "{{ .", "{{range", "{{ range", "ansible"].contains(
      where: command.has(_:))
    let hasMarkup: Bool = command.has("</") || command.has("/>")
    var index: Int = 0
    while index < code.bytes.count {
      let isCode: Bool = ![.comment, .escaped].contains(code.quoting[index])
      guard isCode,
        let (end, label) = angled(at: index, hasMarkup) ?? (hasTemplates ? nil : braced(at: index))
          ?? bracketed(at: index) ?? shouted(at: index) ?? path(at: index)
      else {
        index += 1
        continue
      }
      found.append((index..<end, label))
      index = end
    }
  }

  var labels: [String] { found.map(\.label) }

  /// Whether a variable can stand in each place.
  var areReplaceable: Bool {
    !found.contains { code.quoting[$0.range.lowerBound] == .literalDocument }
  }

  /// The command with a plain word in each place, so that a shell can parse it.
  var masked: String { replacing { _, _ in "x" } }

  /// The command with a variable in each place, quoted so that the value stays one word.
  ///
  /// - Parameter name: gives the variable for a label and for the placeholder as it is written.
  func replaced(by name: (_ label: String, _ written: String) -> String) -> String {
    replacing { range, label in
      let variable: String = "${\(name(label, String(decoding: code.bytes[range], as: UTF8.self)))}"
      switch code.quoting[range.lowerBound] {
      case .none: return "\"\(variable)\""
      case .single: return "'\"\(variable)\"'"
      default: return variable
      }
    }
  }

  private func replacing(_ text: (Range<Int>, String) -> String) -> String {
    var result: [UInt8] = []
    var start: Int = 0
    for (range, label) in found {
      // `$<name>` and `${{ name }}` are one placeholder.
      let hasDollar: Bool = range.lowerBound > start && code.bytes[range.lowerBound - 1] == 0x24
      result += code.bytes[start..<range.lowerBound - (hasDollar ? 1 : 0)] + text(range, label).utf8
      start = range.upperBound
    }
    return String(decoding: result + code.bytes[start...], as: UTF8.self)
  }

  private func angled(at index: Int, _ hasMarkup: Bool) -> (end: Int, label: String)? {
    let bytes: [UInt8] = code.bytes
    guard bytes[index] == UInt8(ascii: "<"), index == 0 || bytes[index - 1] != bytes[index] else {
      return nil
    }
    let isBare: Bool = code.quoting[index] == .none
    let signs: String = isBare ? " -./:,@|()" : " -."
    let inner: ArraySlice<UInt8> = bytes[(index + 1)...].prefix(80)
      .prefix { $0.isOfIdentifier || $0 >= 0x80 || signs.utf8.contains($0) }
    guard bytes[inner.endIndex...].first == UInt8(ascii: ">"), let first = inner.first,
      first.isLetter || first >= 0x80 || first == UInt8(ascii: "/"), isBare || !hasMarkup
    else { return nil }
    // `sort <in >out` and `sort <in 2>errors` are redirections.
    let label: String = String(decoding: inner, as: UTF8.self)
    return label.hasSuffix(" ")
      || label.hasSuffix(" 2") && bytes[inner.endIndex...].count > 1
        && bytes[inner.endIndex + 1] != 0x20
      ? nil : (inner.endIndex + 1, label)
  }

  private func braced(at index: Int) -> (end: Int, label: String)? {
    guard code.bytes[index...].starts(with: "{{".utf8) else { return nil }
    let inner: ArraySlice<UInt8> = code.bytes[(index + 2)...].prefix(80)
      .prefix { $0.isOfIdentifier || " -.".utf8.contains($0) }
    let words: [String] = String(decoding: inner, as: UTF8.self).words
    guard code.bytes[inner.endIndex...].starts(with: "}}".utf8), words.count == 1,
      words[0].utf8.first?.isLetter == true
    else { return nil }
    return (inner.endIndex + 2, words[0])
  }

  /// `[A-Z]` and `[YN]` are patterns.
  private func bracketed(at index: Int) -> (end: Int, label: String)? {
    let bytes: [UInt8] = code.bytes
    guard bytes[index] == UInt8(ascii: "["), code.quoting[index] == .none,
      index == 0 || " =@:/".utf8.contains(bytes[index - 1])
    else { return nil }
    let inner: ArraySlice<UInt8> = bytes[(index + 1)...].prefix(80)
      .prefix { (0x41...0x5A).contains($0) || "_|".utf8.contains($0) }
    let label: String = String(decoding: inner, as: UTF8.self)
    let isName: Bool = inner.count > 2 || label == "IP" || label == "ID"
    return isName && bytes[inner.endIndex...].first == UInt8(ascii: "]")
      ? (inner.endIndex + 1, label) : nil
  }

  private func path(at index: Int) -> (end: Int, label: String)? {
    guard code.bytes[index...].starts(with: "/path/to/".utf8),
      index == 0 || " ='\":@".utf8.contains(code.bytes[index - 1])
    else { return nil }
    let word: ArraySlice<UInt8> = code.bytes[index...].prefix {
      $0.isOfIdentifier || "/.-".utf8.contains($0)
    }
    // In `/path/to/*.log`, the slash stays.
    let end: Int = word.endIndex - (word.last == UInt8(ascii: "/") ? 1 : 0)
    return (end, String(decoding: word[..<end].dropFirst(), as: UTF8.self))
  }

  private func shouted(at index: Int) -> (end: Int, label: String)? {
    let bytes: [UInt8] = code.bytes
    let previous: UInt8 = index > 0 ? bytes[index - 1] : 0x20
    guard "YyRC".utf8.contains(bytes[index]), !previous.isOfIdentifier,
      !"${".utf8.contains(previous),
      let prefix = ["YOUR_", "YOUR-", "your_", "your-", "REPLACE_", "CHANGEME", "CHANGE_ME"]
        .first(where: { bytes[index...].starts(with: $0.utf8) })
    else { return nil }
    let word: ArraySlice<UInt8> = bytes[index...]
      .prefix { $0.isOfIdentifier || $0 == 0x2D && prefix.hasSuffix("-") }
    guard bytes[word.endIndex...].first != UInt8(ascii: "=") else { return nil }
    let label: String = String(decoding: word, as: UTF8.self)
    return (
      word.endIndex, label.lowercased().hasPrefix("your") ? String(label.dropFirst(5)) : label
    )
  }
}
