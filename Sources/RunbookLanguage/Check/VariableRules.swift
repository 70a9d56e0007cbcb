import RunbookPlan

/// Checks the variables that shell code reads.
struct VariableRules: FilePass {
  let scope: FileScope

  private static let proxies: Set<String> = [
    "http_proxy", "https_proxy", "ftp_proxy", "rsync_proxy", "all_proxy", "no_proxy",
  ]

  func checkReads(
    _ shell: ShellCode, _ code: CodeSyntax, _ context: CodeContext
  ) {
    if shell.reads.isEmpty { return }
    let assigned = Set(shell.assigned)
    var seen: Set<String> = []
    for read in shell.reads where shell.reads.count == 1 || seen.insert(read.name).inserted {
      let name = read.name
      guard canBeOurs(name), assigned.isEmpty || !assigned.contains(name),
        library.assigned.isEmpty || !isSetByShell(name, for: code.text)
      else { continue }
      let range = range(of: read, in: code)
      if let symbol = symbols.values[name] {
        readInCode(name, symbol, range, context)
      } else if name == "host" || name.hasPrefix("host_") {
        if context.role == .shell { continue }
        if context.group != nil {
          nameResolver.askColumn(name, at: origin(range))
        } else if !symbols.isDoubtful(name) {
          nameResolver.reportNoHost(name, range)
        }
      } else if !["reprise_run", "reprise_step", "reprise_attempt", "reprise_item"].contains(name),
        !["reprise_partly", "reprise_started_by", "reprise_environment", "reprise_delegate"]
          .contains(name),
        name != GiveUp.variable || ![.check, .openGuard, .shell].contains(context.role),
        !shell.setsAnything, !library.setsAnything, !symbols.isDoubtful(name)
      {
        reportUnknown(name, range, shell, onHost: context.group != nil)
      }
    }
  }

  /// Whether `shell` sets this variable. If it is also the name of an output, that counts only when `code`
  /// reaches the part of `shell` that mentions it.
  private func isSetByShell(_ name: String, for code: String) -> Bool {
    guard library.assigned.contains(name) else { return false }
    guard case .output? = symbols.values[name]?.kind else { return true }
    let callers = library.callers(of: name)
    return callers == [""] || !SecretFlow.words(of: code).isDisjoint(with: callers)
  }

  /// Whether a variable is spelt like a name of the runbook.
  private func canBeOurs(_ name: String) -> Bool {
    guard let first = name.utf8.first, isLowerLetter(first) else { return false }
    return name.utf8.allSatisfy { isLowerLetter($0) || isDigit($0) || $0 == UInt8(ascii: "_") }
      && !(name.hasSuffix("_proxy") && Self.proxies.contains(name))
  }

  private func reportUnknown(
    _ name: String, _ range: SourceRange, _ shell: ShellCode, onHost: Bool
  ) {
    let known = symbols.candidates() + shell.assigned + ["host", "host_address", "reprise_run"]
    report(
      .unknownVariable, "undefined variable `$\(name)`", range,
      help: symbols.suggestion(for: name, among: known).map { "did you mean `$\($0)`?" }
        ?? "declare it, set it in the code, or write `${\(name):-}` if it may be unset"
        + (onHost ? "; for an inventory column, write `$host_\(name)`" : ""))
  }

  func readInCode(
    _ name: String, _ symbol: Symbol, _ range: SourceRange, _ context: CodeContext
  ) {
    if context.role != .shell { availabilityRules.check(name, at: range) }
    let base: String
    var isList = false
    switch symbol.kind {
    case .output: base = name
    case .byHost(let output):
      base = output
      isList = true
    case .group, .addresses:
      guard let found = nameResolver.outputThatFinds(name) else { return }
      base = found
      isList = true
    case .value, .secret: return
    }
    guard case .output(let output)? = symbols.values[base]?.kind else { return }
    if context.role == .shell {
      if output.reference.defaultValue == nil {
        nameResolver.reportMissing(base, output, .foreignShell, at: range)
      }
      return
    }
    nameResolver.read(base, output, at: range, group: context.group, isList: isList)
  }

  /// The source range of a variable, including its `$`. Inside `$((…))` there may be no `$`.
  func range(of read: ShellCode.Read, in code: CodeSyntax) -> SourceRange {
    let start = CodeText.sourceOffset(scope.file, code: code.range, of: read.offset)
    let text = scope.file.bytes.dropFirst(start)
    var end = start + read.name.utf8.count
    if text.first == UInt8(ascii: "$") {
      let reference = VariableReference(text)
      end = reference.name.end + (reference.isBraced ? 1 : 0)
    }
    return SourceRange(start, min(end, code.range.end))
  }

  /// The command of a secret runs in isolation. Reports `#!` lines, names and functions that it can't use.
  func checkAlone(_ code: Code, _ syntax: CodeSyntax) {
    let help = "a secret's command runs in `/bin/sh` and can read only inputs"
    if let interpreter = code.interpreter, !scope.file.isScript || interpreter != "/bin/sh" {
      return report(
        .wrongKind, "a secret's command can't have a `#!` line", syntax.range,
        help: "\(help); call the interpreter explicitly")
    }
    let shell = ShellCode(code.text, wantsCommands: true)
    var seen: Set<String> = []
    symbols.words.forEach(in: code.text) { word, _ in
      if case .value? = symbols.values[word]?.kind { seen.insert(word) }
    }
    for input in seen { _ = symbols.use(input) }
    for read in shell.reads where seen.contains(read.name) && !shell.assigned.contains(read.name) {
      availabilityRules.check(read.name, at: range(of: read, in: syntax), isBeforeRun: true)
    }
    for read in shell.reads
    where !shell.setsAnything && canBeOurs(read.name) && !shell.assigned.contains(read.name)
      && seen.insert(read.name).inserted && !symbols.isDoubtful(read.name)
    {
      let what = symbols.values[read.name].map { "is \($0.noun)" } ?? "has no value"
      // Mark the name as used, so that it is not also reported as unused.
      _ = symbols.use(read.name)
      report(
        .wrongKind, "`\(read.name)` \(what), so a secret's command can't read it",
        range(of: read, in: syntax),
        help: "\(help); use a literal, or `${\(read.name):-}` for an environment variable")
    }
    for function in Set(shell.commands.map(\.name)).intersection(library.functions.keys).sorted() {
      report(
        .wrongKind, "`\(function)` is a `shell` function, which a secret's command can't call",
        syntax.range, help: help)
    }
  }
}
