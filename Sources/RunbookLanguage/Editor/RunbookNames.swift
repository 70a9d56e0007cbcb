import RunbookPlan

/// Resolves the names in a directory of runbooks for an editor: definitions, references, completions.
///
/// It uses only the syntax of each file. The compiler alone decides what is valid.
package struct RunbookNames {
  /// The thing that a name refers to; equal for all mentions of it.
  private struct Target: Equatable {
    var file: SourceFile
    var subject: Mention.Subject

    static func == (left: Target, right: Target) -> Bool {
      left.subject == right.subject && left.file.name == right.file.name
    }
  }
  private struct Names {
    var file: SourceFile
    var tree: FileSyntax?
    var mentions: [Mention]
    var declarations: [Mention.Subject: Mention] = [:]
    /// The parts that it uses.
    var parts: [String] = []
    var scripts: [String] = []
    var libraries: [String] = []
    /// The prefix under which each `use` receives the groups of its part.
    var imports: [(part: String, prefix: String)] = []
    var exports: [String] = []
  }

  /// The text of `site.runbook` or `parts/NAME.runbook`.
  private let text: (String) -> SourceFile?
  private var known: [String: Names] = [:]

  package init(text: @escaping (String) -> SourceFile?) { self.text = text }

  // MARK: - Meaning

  private mutating func names(in file: SourceFile) -> Names {
    if let names = known[file.name] { return names }
    let finder = MentionFinder(file)
    var names = Names(
      file: file, tree: finder.tree, mentions: finder.mentions, scripts: finder.scripts,
      libraries: finder.libraries, imports: finder.imports, exports: finder.exports)
    for mention in names.mentions {
      if mention.kind != nil, names.declarations[mention.subject] == nil {
        names.declarations[mention.subject] = mention
      }
      if case .part(let part) = mention.subject, mention.kind == nil, !names.parts.contains(part) {
        names.parts.append(part)
      }
    }
    known[file.name] = names
    return names
  }

  private mutating func names(of path: String) -> Names? { text(path).map { names(in: $0) } }

  private mutating func part(_ name: String) -> Names? { names(of: "parts/\(name).runbook") }

  /// The files that `shell from file` loads into a file, the one that takes precedence first.
  private mutating func libraries(of names: Names) -> [Names] {
    names.libraries.reversed().compactMap(text).map {
      self.names(in: SourceFile(name: $0.name, bytes: $0.bytes, isScript: true))
    }
  }

  private mutating func target(of mention: Mention, in names: Names) -> Target? {
    let subject = mention.subject
    switch subject {
    case .value(let name): return value(name, in: names)
    case .valueOrColumn(let name):
      return value(name, in: names) ?? Target(file: names.file, subject: .column(name))
    case .column, .statement, .file: return Target(file: names.file, subject: subject)
    case .part(let name): return part(name).map { Target(file: $0.file, subject: subject) }
    case .parameter(let name, let part):
      return self.part(part).map { Target(file: $0.file, subject: .value(name)) }
    case .function:
      return [names, self.names(of: "site.runbook")].compactMap(\.self)
        .flatMap { [$0] + libraries(of: $0) }.first { $0.declarations[subject] != nil }
        .map { Target(file: $0.file, subject: subject) }
    }
  }

  /// Looks up a name in the file, then in the parts it uses, then in the site. A derived name resolves to its
  /// base: `db_addresses` to `db`.
  private mutating func value(_ name: String, in names: Names) -> Target? {
    let subject = Mention.Subject.value(name)
    if names.declarations[subject] != nil { return Target(file: names.file, subject: subject) }
    for part in names.parts {
      if let part = self.part(part), part.declarations[subject]?.kind == .output {
        return Target(file: part.file, subject: subject)
      }
    }
    if let group = importedGroups(of: names).first(where: { $0.name == name }) {
      return group.target
    }
    if let site = self.names(of: "site.runbook"), site.declarations[subject] != nil {
      return Target(file: site.file, subject: subject)
    }
    for suffix in ["_addresses", "_by_host"] where name.hasSuffix(suffix) {
      return value(String(name.dropLast(suffix.count)), in: names)
    }
    return nil
  }

  private mutating func importedGroups(of names: Names) -> [(name: String, target: Target)] {
    names.imports.flatMap { use -> [(name: String, target: Target)] in
      guard let part = self.part(use.part) else { return [] }
      return part.exports.map { (use.prefix + $0, Target(file: part.file, subject: .value($0))) }
    }
  }

  private func mention(at offset: Int, in names: Names) -> Mention? {
    names.mentions.first { $0.range.start <= offset && offset <= $0.range.end }
  }

  // MARK: - Looking

  /// The hover information for a position.
  package struct Description {
    package var range: SourceRange
    /// The source line of the declaration, or the syntax of the keyword.
    package var form: String
    package var text: String
    /// Set for a group or a column, so that the caller can add details from the inventory.
    package var group: String?
    package var column: String?
  }

  package mutating func description(at offset: Int, in file: SourceFile) -> Description? {
    let names = names(in: file)
    if let mention = mention(at: offset, in: names) {
      return description(of: mention, in: names)
    }
    let end = file.bytes[offset...].firstIndex { !isWordPart($0) } ?? file.bytes.count
    let place = TypingPlace(file, at: end)
    guard place.inside == .words, !place.word.isEmpty else { return nil }
    let word = file.text(place.word)
    guard let form = Keyword.named(word).flatMap({ place.mayBegin ? $0 : nil }) ?? place.form,
      form.word.description == word || form.options.contains(word)
    else { return nil }
    return Description(range: place.word, form: form.help.form, text: form.help.text)
  }

  private mutating func description(of mention: Mention, in names: Names) -> Description? {
    if let given = Self.givenByTheEngine(names.file.text(mention.range)) {
      return Description(range: mention.range, form: names.file.text(mention.range), text: given)
    }
    guard let target = target(of: mention, in: names) else { return nil }
    if case .column(let column) = target.subject {
      return Description(
        range: mention.range, form: "$host_\(column)", text: "An inventory column.",
        column: column)
    }
    let home = self.names(in: target.file)
    guard let declaration = home.declarations[target.subject],
      case .declaration(let kind, let documentation) = declaration.role
    else { return nil }
    let line = target.file.range(ofLine: target.file.line(at: declaration.range.start))
    var form = target.file.text(line).drop { $0 == " " || $0 == "\t" }
    while let last = form.last, " \t{".contains(last) { form = form.dropLast() }
    return Description(
      range: mention.range, form: String(form), text: documentation,
      group: kind == .group ? target.file.text(declaration.range) : nil)
  }

  private static let engineNames = [
    "host": "The current host's name.", "host_address": "The current host's address.",
    "host_user": "The current host's login user.", "host_port": "The current host's SSH port.",
    "reprise_run": "The id of the run.", "reprise_step": "The path of the step.",
    "reprise_attempt": "The attempt number, starting at 1.",
    "reprise_delegate": "In a step `on DELEGATE for GROUP`, the host that runs the code.",
    "reprise_started_by": "Who started the run.",
    "reprise_environment": "The name of the run's environment; empty if it has none.",
  ]

  private static func givenByTheEngine(_ name: String) -> String? { engineNames[name] }

  /// The target of "go to definition".
  package enum Origin {
    case places([Place])
    /// A local file, by its path relative to the runbook.
    case file(String)
    case column(String)
  }

  package mutating func origin(at offset: Int, in file: SourceFile) -> Origin? {
    let names = names(in: file)
    guard let mention = mention(at: offset, in: names), let target = target(of: mention, in: names)
    else { return nil }
    switch target.subject {
    case .file(let path): return .file(path)
    case .column(let column): return .column(column)
    default:
      let home = self.names(in: target.file)
      return .places(
        home.mentions.filter { $0.kind != nil && $0.subject == target.subject }
          .map { Place(target.file, $0.range) })
    }
  }

  /// All references to the thing that is named at `offset`.
  package mutating func mentions(
    at offset: Int, in file: SourceFile, among files: [SourceFile]
  ) -> [Place] {
    references(at: offset, in: file, among: files).map { Place($0.file, $0.mention.range) }
  }

  private mutating func references(
    at offset: Int, in file: SourceFile, among files: [SourceFile]
  ) -> [(file: SourceFile, mention: Mention)] {
    let own = names(in: file)
    guard let mention = mention(at: offset, in: own), let wanted = target(of: mention, in: own)
    else { return [] }
    var found: [(SourceFile, Mention)] = []
    for file in files {
      let names = names(in: file)
      found += names.mentions.filter { target(of: $0, in: names) == wanted }.map { (file, $0) }
    }
    return found
  }

  /// The inventory that a file declares, or else the site.
  package mutating func inventory(of file: SourceFile) -> InventoryDeclaration? {
    for names in [names(in: file), names(of: "site.runbook")].compactMap({ $0 }) {
      for case .inventory(let inventory) in names.tree?.body.declarations ?? [] {
        guard let path = inventory.path.literal else { continue }
        return InventoryDeclaration(
          path: path, nameColumn: inventory.columns["name"].map { Inventory.cleaned($0.text) },
          addressColumn: inventory.columns["address"].map { Inventory.cleaned($0.text) },
          origin: names.file.origin(at: inventory.path.range.start))
      }
    }
    return nil
  }

  // MARK: - Renaming

  package struct Edit {
    package var place: Place
    package var text: String
  }

  /// Why a name can't be changed, for the person who asked for it.
  package struct Refusal: Error {
    package var reason: String
  }

  /// The range of the name at `offset`. Throws if it can't be renamed.
  package mutating func renameable(
    at offset: Int, in file: SourceFile
  ) throws(Refusal) -> SourceRange {
    let names = names(in: file)
    guard let mention = mention(at: offset, in: names), let target = target(of: mention, in: names)
    else { throw Refusal(reason: "there is nothing to rename here") }
    let home = self.names(in: target.file)
    switch target.subject {
    case .value(let name) where home.exports.contains(name):
      throw Refusal(reason: "an exported group has other names in `use … as`: rename it by hand")
    case .value(let name):
      return SourceRange(mention.range.start, mention.range.start + name.utf8.count)
    case .statement:
      guard let declaration = home.declarations[target.subject],
        !home.mentions.contains(where: { $0.range == declaration.range && $0.kind == nil })
      else {
        throw Refusal(reason: "this use is named after its part: write `use PART as NAME` first")
      }
      return mention.range
    case .part: throw Refusal(reason: "a part is named after its file: rename both by hand")
    case .function:
      throw Refusal(
        reason: "functions can't be renamed safely: they may be called from `trap` or a string")
    case .column, .valueOrColumn: throw Refusal(reason: "columns are named by the inventory")
    case .file, .parameter: throw Refusal(reason: "there is nothing to rename here")
    }
  }

  /// The edits for a rename. Refuses if a variable that code sets itself could be confused with the value.
  package mutating func rename(
    at offset: Int, in file: SourceFile, to name: String, among files: [SourceFile]
  ) throws(Refusal) -> [Edit] {
    let range = try renameable(at: offset, in: file)
    let old = file.text(range)
    var edits: [Edit] = []
    let found = references(at: offset, in: file, among: files)
    let home = names(in: file)
    let wanted = mention(at: offset, in: home).flatMap { target(of: $0, in: home) }
    for file in files {
      let mentions = found.filter { $0.file.name == file.name }.map(\.mention)
      if mentions.contains(where: { if case .value = $0.subject { true } else { false } }),
        let other = names(in: file).mentions.first(where: {
          $0.subject == .value(name) || $0.subject == .valueOrColumn(name)
        })
      {
        throw Refusal(
          reason: "`\(name)` is already used at \(file.origin(at: other.range.start).place)")
      }
      let own = mentions.map { mention in
        var text = name
        if mention.role == .shorthand {
          if case .parameter = mention.subject {
            text = "\(name): \(old)"
          } else {
            text = "\(old): \(name)"
          }
        }
        let start = mention.range.start
        return Edit(place: Place(file, SourceRange(start, start + old.utf8.count)), text: text)
      }
      let places = own.map(\.place.range.start)
      try refuseAssignments(of: old, in: file, around: places)
      if value(old, in: names(in: file)) == wanted {
        try refuseOtherWords(old, in: file, but: places)
        for script in names(in: file).scripts.compactMap(text)
        where SecretFlow.words(of: String(decoding: script.bytes, as: UTF8.self)).contains(old) {
          throw Refusal(reason: "`\(old)` also appears in \(script.name): rename it by hand")
        }
      }
      edits += own
    }
    return edits
  }

  /// - Parameter places: where the name is read.
  private func refuseAssignments(
    of name: String, in file: SourceFile, around places: [Int]
  ) throws(Refusal) {
    guard !places.isEmpty else { return }
    var rest = places.sorted()[...]
    for token in Lexer.lex(file).tokens where token.kind == .code || token.kind == .fence {
      rest = rest.drop { $0 <= token.start }
      guard let next = rest.first, next < token.end,
        ShellCode(CodeText.text(file, token)).assigned.contains(name)
      else { continue }
      throw Refusal(
        reason: "the code at \(file.origin(at: token.start).place) sets `\(name)` itself: "
          + "rename that variable first")
    }
  }

  /// Refuses if the name appears elsewhere in non-shell code. There it may be an unrelated word, or a read of
  /// the value that is not recognized here.
  ///
  /// - Parameter places: the known reads of the name.
  private func refuseOtherWords(
    _ name: String, in file: SourceFile, but places: [Int]
  ) throws(Refusal) {
    for token in Lexer.lex(file).tokens where token.kind == .code || token.kind == .fence {
      let text = CodeText.text(file, token)
      let isOther =
        !ShellCode.interpreter(of: text).isShell
        || text.lowercased().contains(/environ(?!ment)|getenv|process\.env/)
      guard isOther else { continue }
      for range in file.bytes[token.start..<token.end].ranges(of: Array(name.utf8))
      where !places.contains(range.lowerBound) && !isWordByte(file.bytes[range.lowerBound - 1])
        && !(file.bytes[range.upperBound...].first.map(isWordByte) ?? false)
      {
        throw Refusal(
          reason:
            "`\(name)` at \(file.origin(at: range.lowerBound).place) may or may not be the same "
            + "name: rename it by hand")
      }
    }
  }

  // MARK: - Completing

  package struct Completion {
    package enum Kind {
      case form, option, value, group, statement, part, column, function
    }
    package var name: String
    package var kind: Kind
    package var detail = ""
    package var documentation = ""
  }

  /// The completions at `offset`, and the range of the prefix already typed.
  ///
  /// - Parameters:
  ///   - columns: the inventory's columns.
  ///   - parts: the names of all parts.
  package mutating func completions(
    at offset: Int, in file: SourceFile, columns: [String], parts: [String]
  ) -> (range: SourceRange, items: [Completion]) {
    let place = TypingPlace(file, at: offset)
    let names = names(in: file)
    return (place.word, completions(at: place, names, columns, parts))
  }

  private mutating func completions(
    at place: TypingPlace, _ names: Names, _ columns: [String], _ parts: [String]
  ) -> [Completion] {
    let hostColumns = columns.map {
      Completion(name: "host_" + $0, kind: .column, detail: "inventory column")
    }
    let given = Self.engineNames.sorted { $0.key < $1.key }.map {
      Completion(name: $0.key, kind: .value, detail: "built-in variable", documentation: $0.value)
    }
    switch place.inside {
    case .comment: return []
    case .code where !place.isVariable: return values(names) { $0 == .function }
    case .string where !place.isVariable: return []
    case .code: return values(names) { $0 != .function } + given + hostColumns
    case .string: return values(names) { $0 != .function && $0 != .secret } + given + hostColumns
    case .words: break
    }
    func words(_ words: [String]) -> [Completion] { words.map { .init(name: $0, kind: .option) } }
    if place.previous?.kind == .word, !place.mayBegin {
      switch place.lastWord {
      case "on" where place.form != .on:
        return values(names) { $0 == .group } + words(place.form == .step ? ["any"] : [])
      case "any" where place.form == .step: return values(names) { $0 == .group }
      case "not" where place.form == .output: return words(["secret"])
      case "to" where [.rolling, .retry, .on].contains(place.form):
        return values(names) { [.input, .parameter].contains($0) }
      case "in" where place.form == .for:
        return values(names) { [.input, .output, .parameter].contains($0) }
      case "rolling": return values(names) { $0 == .group }
      case "in" where place.form == .hosts: return values(names) { $0 == .group }
      case "use": return parts.map { .init(name: $0, kind: .part, detail: "part") }
      case "after": return place.siblings.map { .init(name: $0, kind: .statement) }
      case "output" where place.form == .hosts: return values(names) { $0 == .output }
      case "where", "and", "or", "not":
        return columns.map { .init(name: $0, kind: .column, detail: "inventory column") }
          + values(names) { $0 != .function && $0 != .secret }
      case "when", "within", "every", "for", "by", "timeout", "retry", "with":
        return values(names) { $0 != .function && $0 != .secret }
      case "failure": return words(["stop", "rollback", "continue"])
      case "step", "phase", "input", "secret", "output", "hosts", "ask", "as": return []
      default: break
      }
    }
    if place.previous?.kind == .colon, [.input, .output, .ask].contains(place.form) {
      return words(["string", "int", "bool", "duration", "list"])
    }
    if place.form == .use, let name = place.part, !place.mayBegin,
      let kind = place.previous?.kind, [.leftParenthesis, .comma, .colon].contains(kind)
    {
      if kind == .colon { return values(names) { $0 != .function } }
      guard let part = part(name) else { return [] }
      return part.mentions.compactMap { mention in
        guard case .value(let name) = mention.subject,
          let kind = mention.kind, [.parameter, .group, .secret].contains(kind),
          mention.range.start < (part.file.bytes.firstIndex(of: UInt8(ascii: "{")) ?? 0)
        else { return nil }
        return .init(name: name, kind: .value, detail: "parameter")
      }
    }
    var found = place.form.map { words($0.options) } ?? []
    if place.mayBegin {
      guard let block = place.block else { return words(["runbook", "part"]) }
      found =
        block.forms.map {
          .init(
            name: $0.word.description, kind: .form, detail: $0.help.form,
            documentation: $0.help.text)
        } + found
    }
    var seen: Set<String> = []
    return found.filter { seen.insert($0.name).inserted }
  }

  /// The names visible in a file: its own, the outputs of the parts it uses, and the site's.
  private mutating func values(
    _ names: Names, _ isWanted: (Mention.Kind) -> Bool
  ) -> [Completion] {
    var found: [Completion] = []
    var seen: Set<String> = []
    func add(_ names: Names, _ isVisible: (Mention.Kind) -> Bool) {
      for mention in names.mentions {
        guard case .declaration(let kind, let text) = mention.role, isVisible(kind), isWanted(kind)
        else { continue }
        switch mention.subject {
        case .value(let name), .function(let name):
          guard seen.insert(name).inserted else { continue }
          found.append(
            .init(
              name: name, kind: kind == .group ? .group : kind == .function ? .function : .value,
              detail: kind.rawValue, documentation: text))
        default: continue
        }
      }
    }
    for file in [names] + libraries(of: names) { add(file) { _ in true } }
    for part in names.parts {
      if let part = self.part(part) { add(part) { $0 == .output } }
    }
    for group in importedGroups(of: names) where isWanted(.group) {
      found.append(.init(name: group.name, kind: .group, detail: "exported group"))
    }
    if !names.file.isSite, let site = self.names(of: "site.runbook") {
      for file in [site] + libraries(of: site) { add(file) { _ in true } }
    }
    return found
  }
}
