import RunbookCore

/// The syntax of `reprise.conf`: sections of lines `NAME = VALUE`, or `NAME` for a flag.
package struct ConfigurationFile: Sendable {
  /// It never quotes a value, which may hold a password.
  package struct Mistake: Error, Hashable, Sendable {
    package let line: Int
    package let text: String
    let help: String
  }

  package struct Setting: Sendable {
    let line: Int
    package let name: String
    package let value: String?

    package var option: String { "--" + name + (value.map { "=" + $0 } ?? "") }

    package func mistake(_ text: String, help: String) -> Mistake {
      Mistake(line: line, text: text, help: help)
    }

    /// - Parameter form: what the value must look like.
    func read<Parsed>(_ form: String, _ parse: (String) -> Parsed?) throws(Mistake) -> Parsed {
      if let parsed = value.flatMap(parse) { return parsed }
      throw mistake("the value of `\(name)` is not valid", help: "it takes " + form)
    }
  }

  package struct Section: Sendable {
    package enum Kind: String, Sendable {
      /// The lines before any heading.
      case shared = ""
      case serve, standby, environment, schedule, alert
    }

    let line: Int
    package let kind: Kind
    let name: String
    package fileprivate(set) var settings: [Setting] = []
  }

  private static let largest: Int = 1 << 20
  private(set) var sections: [Section] = [Section(line: 1, kind: .shared, name: "")]

  init(_ text: String) throws(Mistake) {
    guard text.utf8.count <= Self.largest else {
      throw Mistake(line: 1, text: "the file is larger than 1 MiB", help: "check its name")
    }
    for (index, whole) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
      .enumerated()
    {
      let line = String(whole).trimmed
      if line.isEmpty || line.hasPrefix("#") { continue }
      if line.hasPrefix("[") {
        sections.append(try heading(line, at: index + 1))
        continue
      }
      let parts = line.pieces(between: "=", maxSplits: 1).map(\.trimmed)
      if let problem = Self.problem(with: parts) {
        throw Mistake(
          line: index + 1, text: problem,
          help: "write `NAME = VALUE` without quotes, or `NAME` for a flag")
      }
      sections[sections.count - 1].settings.append(
        Setting(line: index + 1, name: parts[0], value: parts.dropFirst().first))
    }
  }

  package func settings(of kinds: Section.Kind...) -> [Setting] {
    sections.filter { kinds.contains($0.kind) }.flatMap(\.settings)
  }

  /// Whether an environment or a schedule can have this name.
  package static func isName(_ text: String) -> Bool {
    text.wholeMatch(of: /[a-z0-9][a-z0-9_\-]{0,47}/.matchingSemantics(.unicodeScalar)) != nil
  }

  private func heading(_ text: String, at line: Int) throws(Mistake) -> Section {
    let words = text.dropFirst().dropLast().split(whereSeparator: \.isWhitespace).map(String.init)
    let name = words.dropFirst().joined(separator: " ")
    guard text.hasSuffix("]"), let kind = words.first.flatMap(Section.Kind.init),
      [.serve, .standby].contains(kind) ? name.isEmpty : Self.isName(name)
    else {
      throw Mistake(
        line: line, text: "this is not a section",
        help:
          "write [serve], [standby], [environment NAME], [schedule NAME] or [alert NAME]; a name has up to 48 of a-z, 0-9, - and _"
      )
    }
    if !name.isEmpty, let first = sections.first(where: { $0.kind == kind && $0.name == name }) {
      throw Mistake(
        line: line, text: "the \(kind) \(name) is already defined in line \(first.line)",
        help: "rename or remove one")
    }
    return Section(line: line, kind: kind, name: name)
  }

  private static func problem(with parts: [String]) -> String? {
    if parts[0].wholeMatch(of: /[a-z][a-z\-]*/) == nil || ["config", "help"].contains(parts[0]) {
      return "this is not an option"
    }
    guard parts.count == 2 else { return nil }
    if parts[1].isEmpty { return "`\(parts[0])` has no value" }
    if parts[1].hasPrefix("~") { return "`~` is not expanded here; write the whole path" }
    if parts[1].contains(/\s#/) { return "a comment needs a line of its own" }
    return parts[1].contains(/^["']|\u{0}/) ? "the value of `\(parts[0])` is not plain text" : nil
  }
}
