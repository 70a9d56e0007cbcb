import RunbookPlan

/// One occurrence of a name in a file, and what it refers to.
struct Mention: Sendable {
  enum Subject: Hashable, Sendable {
    /// An input, secret, group, output or parameter. They share one namespace per file.
    case value(String)
    /// A column of the inventory: `$host_role`.
    case column(String)
    /// A name in `where`: the input of that name if there is one, otherwise a column.
    case valueOrColumn(String)
    /// A step, phase or use, by its path in the file.
    case statement(String)
    case part(String)
    case parameter(String, part: String)
    /// A function that `shell` declares.
    case function(String)
    /// A local file, by its path relative to the runbook.
    case file(String)
  }
  /// The kind of thing that a declaration declares.
  enum Kind: String, Sendable {
    case input, secret, group, parameter, output, item, step, phase, use, part, function
  }
  enum Role: Hashable, Sendable {
    case reading
    /// The declaration of the name, with its `///` documentation.
    case declaration(Kind, String)
    /// `use part(db)` for `use part(db: db)`: one word names both the parameter and the argument.
    case shorthand
  }
  var subject: Subject
  var range: SourceRange
  var role = Role.reading

  var kind: Kind? {
    if case .declaration(let kind, _) = role { kind } else { nil }
  }
}

/// Finds every name in a file by its syntax alone, so that a file with mistakes has names too.
struct MentionFinder {
  private let file: SourceFile
  let tree: FileSyntax?
  private(set) var mentions: [Mention] = []
  /// The paths of the files with its code, and of those that `shell from file` names.
  private(set) var scripts: [String] = []
  private(set) var libraries: [String] = []
  private(set) var imports: [(part: String, prefix: String)] = []
  private(set) var exports: [String] = []

  init(_ file: SourceFile) {
    self.file = file
    if file.isScript {
      tree = nil
      takeCommands(of: CodeText.code(ofScript: file))
      return
    }
    tree = Parser.parse(file, isSite: file.isSite).tree
    guard let tree else { return }
    if tree.kind == .part { declare(.part, .part(tree.name.text), tree.name, tree.documentation) }
    for parameter in tree.parameters {
      let kind: Mention.Kind =
        switch parameter.kind {
        case .value: .parameter
        case .hosts: .group
        case .secret: .secret
        }
      declare(kind, .value(parameter.name.text), parameter.name)
    }
    take(tree.body, in: "")
  }

  private mutating func declare(
    _ kind: Mention.Kind, _ subject: Mention.Subject, _ name: Name, _ documentation: String = ""
  ) {
    mentions.append(
      Mention(subject: subject, range: name.range, role: .declaration(kind, documentation)))
  }

  /// Records a read of a value, or of a column if the name is `host_COLUMN`.
  private mutating func read(_ name: Name, isSelection: Bool = false) {
    let own = ["host_address", "host_user", "host_port"]
    if name.text.hasPrefix("host_"), !own.contains(name.text) {
      let range = SourceRange(name.range.start + "host_".utf8.count, name.range.end)
      mentions.append(Mention(subject: .column(file.text(range)), range: range))
    } else {
      mentions.append(
        Mention(
          subject: isSelection ? .valueOrColumn(name.text) : .value(name.text), range: name.range))
    }
  }

  private mutating func read(_ name: Name?) {
    if let name { read(name, isSelection: false) }
  }

  // MARK: - Declarations and statements

  private mutating func take(_ block: BlockSyntax, in path: String) {
    for declaration in block.declarations { take(declaration) }
    if case .hosts(let count)? = block.mayFail { take(count) }
    for statement in block.statements { take(statement, in: path) }
    take(block.apply?.code)
  }

  private mutating func take(_ declaration: DeclarationSyntax) {
    switch declaration {
    case .inventory(let inventory):
      takeFile(inventory.path)
      for name in inventory.columns.values {
        mentions.append(
          Mention(subject: .column(Inventory.cleaned(name.text)), range: name.range))
      }
    case .input(let input):
      declare(.input, .value(input.name.text), input.name, input.documentation)
    case .secret(let secret): declare(.secret, .value(secret.name.text), secret.name)
    case .hosts(let hosts): take(hosts)
    case .shell(let code, _):
      take(code)
      if let path = code.path?.literal { libraries.append(path) }
    case .shellText(_, let path, _): takeFile(path)
    case .shellDirectory, .shellSetting: break
    case .lock(let lock):
      take(lock.text)
      read(lock.group)
    case .report(let report):
      take(report.path)
      read(report.group)
    case .notify(let address, _, _): take(address)
    }
  }

  private mutating func take(_ hosts: HostsSyntax) {
    declare(.group, .value(hosts.name.text), hosts.name, hosts.documentation)
    if hosts.isExported { exports.append(hosts.name.text) }
    switch hosts.selection {
    case .condition(let condition): take(condition, isSelection: true)
    case .found(let group, let output):
      read(group)
      read(output)
    case .filtered(let group, let condition):
      read(group)
      take(condition, isSelection: true)
    case .names, .damaged: break
    }
  }

  private mutating func take(_ statement: StatementSyntax, in path: String) {
    switch statement {
    case .step(let step): take(step, in: path)
    case .phase(let phase):
      let phase = phase.value
      declare(.phase, .statement(path + phase.name.text), phase.name, phase.documentation)
      take(phase.when)
      take(phase.body, in: path + phase.name.text + "/")
    case .use(let use): take(use.value, in: path)
    case .parallel(let block, _), .firstOf(let block, _): take(block.value, in: path)
    case .rolling(let rolling):
      read(rolling.value.group)
      for case .hosts(let count) in rolling.value.sizes + [rolling.value.width].compactMap(\.self) { take(count) }
      take(rolling.value.body, in: path)
    case .forEach(let loop):
      declare(.item, .value(loop.value.variable.text), loop.value.variable)
      take(loop.value.list)
      take(loop.value.body, in: path)
    case .found(let hosts): take(hosts.value)
    }
  }

  private mutating func take(_ use: UseSyntax, in path: String) {
    mentions.append(Mention(subject: .part(use.part.text), range: use.part.range))
    imports.append((use.part.text, use.groupPrefix))
    let name = use.alias ?? use.part
    declare(.use, .statement(path + name.text), name, use.documentation)
    take(use.when)
    for argument in use.arguments {
      var parameter = Mention(
        subject: .parameter(argument.name.text, part: use.part.text), range: argument.name.range)
      if case .name(let value) = argument.value {
        var reading = Mention(subject: .value(value.text), range: value.range)
        if value.range == parameter.range {
          (parameter.role, reading.role) = (.shorthand, .shorthand)
        }
        mentions.append(reading)
      }
      if case .template(let string) = argument.value { take(string) }
      mentions.append(parameter)
    }
  }

  // MARK: - Steps

  private mutating func take(_ step: StepSyntax, in path: String) {
    declare(.step, .statement(path + step.name.text), step.name, step.documentation)
    read(step.delegate)
    read(step.group)
    take(step.condition, isSelection: true)
    for name in step.after {
      mentions.append(Mention(subject: .statement(path + name.text), range: name.range))
    }
    take(step.when)
    for check in step.requires + step.unless + step.checks { take(check) }
    for argument in step.action?.arguments ?? [] {
      switch argument {
      case .code(let code): take(code)
      case .string(let text): take(text)
      case .localFile(let path): takeFile(path)
      case .destination(let write): take(write)
      case .amount(let amount): take(amount)
      }
    }
    if case .code(let code, let checks, _)? = step.rollback {
      take(code)
      for check in checks { take(check) }
    }
    if case .byAction(let checks, _)? = step.rollback { for check in checks { take(check) } }
    if case .noReturn(_, let file, _)? = step.rollback { take(file) }
    take(step.apply?.code)
    for output in step.outputs {
      declare(.output, .value(output.name.text), output.name)
      take(output.source)
    }
    for amount in [step.retry?.attempts, step.retry?.every, step.retry?.upTo, step.timeout?.amount]
    {
      take(amount)
    }
    take(step.user)
  }

  private mutating func take(_ write: WriteSyntax) {
    take(write.path)
    take(write.validate)
    switch write.content {
    case .code(let code)?: take(code)
    case .text(let text)?: take(text)
    case .lines(let edits)?:
      for text in edits.flatMap({ [$0.text, $0.pattern, $0.section, $0.before] }) { take(text) }
    case .file(let path, let names)?, .template(let path, let names)?:
      takeFile(path)
      for name in names { read(name) }
    case nil: break
    }
  }

  private mutating func take(_ check: CheckSyntax) {
    switch check.subject {
    case .code(let code, let says):
      take(code)
      take(says)
    case .tcp(let address): take(address)
    case .http(let url, _, let says):
      take(url)
      take(says)
    case .expression(let expression): take(expression)
    case .damaged: break
    }
    for amount in [check.length, check.within, check.every] { take(amount) }
    take(check.remedy)
  }

  // MARK: - What names stand in

  private mutating func take(_ expression: ExpressionSyntax?, isSelection: Bool = false) {
    switch expression {
    case .name(let name)?: read(name, isSelection: isSelection)
    case .not(let inner, _)?, .parentheses(let inner, _)?: take(inner, isSelection: isSelection)
    case .binary(_, let left, let right, _)?:
      take(left, isSelection: isSelection)
      take(right, isSelection: isSelection)
    case .literal?, .damaged?, nil: break
    }
  }

  private mutating func take(_ amount: AmountSyntax?) {
    if case .name(let name)? = amount { read(name) }
  }

  private mutating func take(_ string: StringSyntax?) {
    for piece in string?.pieces ?? [] {
      guard case .name(let name) = piece.content else { continue }
      read(
        Name(
          text: name, range: VariableReference(file.bytes[piece.range.start..<piece.range.end]).name
        ))
    }
  }

  private mutating func takeFile(_ string: StringSyntax) {
    guard let path = string.literal, path != "?" else { return take(string) }
    mentions.append(Mention(subject: .file(path), range: string.range))
  }

  /// How other languages read the environment: the text before the quoted variable name.
  private static let readers = ["ENVIRON[", "environ[", "environ.get(", "getenv("]

  /// Records every `$name` and `${name…`, even in single quotes: they may be meant for another shell.
  private mutating func take(_ code: CodeSyntax?) {
    guard let code else { return }
    if let path = code.path {
      if let path = path.literal { scripts.append(path) }
      return takeFile(path)
    }
    let isShell = ShellCode.interpreter(of: code.text).isShell
    let bytes = file.bytes
    let references = VariableReference.all(in: bytes[code.range.start..<code.range.end])
    let variables = Set(references.map(\.reference.name.start))
    var offset = code.range.start
    while offset < code.range.end {
      guard isNameStart(bytes[offset]) else {
        offset += 1
        continue
      }
      let start = offset
      while offset < code.range.end, isWordByte(bytes[offset]) { offset += 1 }
      let before = bytes[start - 1]
      let isRead =
        isShell && variables.contains(start)
        || (before == UInt8(ascii: "\"") || before == UInt8(ascii: "'"))
          && bytes[offset...].first == before
          && Self.readers.contains {
            bytes[..<(start - 1)].suffix($0.utf8.count).elementsEqual($0.utf8)
          }
      let range = SourceRange(start, offset)
      if isRead { read(Name(text: file.text(range), range: range)) }
    }
    if isShell { takeCommands(of: code) }
  }

  private mutating func takeCommands(of code: CodeSyntax) {
    let shell = ShellCode(code.text, wantsCommands: true)
    let text = Array(code.text.utf8)
    // In `$((…))` names have no dollar.
    for value in shell.reads where text[value.offset] != UInt8(ascii: "$") {
      let start = CodeText.sourceOffset(file, code: code.range, of: value.offset)
      let range = SourceRange(start, start + value.name.utf8.count)
      read(Name(text: value.name, range: range))
    }
    var words = shell.commands.map { ($0.name, $0.offset, Mention.Role.reading) }
    words += shell.functions.map { ($0.name, $0.range.lowerBound, .declaration(.function, "")) }
    words.sort { $0.1 < $1.1 }
    let places = CodeText.sourceOffsets(file, code: code.range, of: words.map(\.1))
    for ((name, _, role), place) in zip(words, places) {
      var start = place
      // `function NAME` begins with its keyword.
      if role != .reading, file.bytes[start...].starts(with: "function ".utf8) {
        start += "function ".utf8.count
      }
      let range = SourceRange(start, start + name.utf8.count)
      guard range.end <= code.range.end, file.text(range) == name else { continue }
      mentions.append(Mention(subject: .function(name), range: range, role: role))
    }
  }
}
