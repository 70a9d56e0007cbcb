import RunbookPlan

/// Adds `shell` declarations to the library of a file.
struct ShellLowering: FilePass {
  let scope: FileScope

  /// Adds a `shell` declaration. It may read any input or group, but only outputs that have a default.
  func addShell(_ code: CodeSyntax) {
    guard let path = code.path else { return add(code) }
    let place = Place(scope.file, path.range)
    let isShell = codeFiles.withCode(at: path) { code in
      guard ShellCode.interpreter(of: code.text).isShell else { return false }
      if let shell = ShellCode.shell(of: code.text), !["sh", "dash", "ash"].contains(shell) {
        library.noteDialect(shell, at: place)
      }
      add(code, from: path.literal.flatMap(codeFiles.file))
      return true
    }
    if isShell != true { library.noteMissingCode() }
    if isShell == false {
      report(
        .wrongKind, "`\(path.literal ?? "")` is not shell code", path.range,
        help: "to put its text in a variable, write `shell NAME from file`")
    }
  }

  /// `shell NAME from file "PATH"`
  func addText(_ name: Name, from path: StringSyntax) {
    checkVariable(name)
    library.add(variable: name.text, from: codeFiles.text(at: path))
  }

  /// `shell NAME from directory "PATH"`
  func addDirectory(_ name: Name, from path: StringSyntax) {
    checkVariable(name)
    let directory = CodeDirectories(scope: scope).load(path) ?? CodeDirectory([])
    builder.add(directory)
    library.add(directory: name.text, mark: directory.mark)
  }

  private func checkVariable(_ name: Name) {
    if isOfHost(name.text) || name.text.hasPrefix("reprise_") {
      report(.reservedName, "`\(name.text)` is reserved", name.range, help: "choose another name")
    } else if symbols.values[name.text] != nil || library.variables.contains(name.text) {
      report(
        .twoMeanings, "`\(name.text)` is already declared", name.range, help: "choose another name")
    }
  }

  func checkSettings(in declarations: [DeclarationSyntax]) {
    var first: SourceRange?
    for case .shellSetting(let setting) in declarations {
      if scope.loaded.tree.kind == .part {
        report(
          .misplacedForm, "a part runs in the shell of the runbook that uses it", setting.keyword,
          help: "move `shell is` to the runbook or to site.runbook")
      } else if let first {
        report(
          .repeatedForm, "`shell is` appears twice in this file", setting.keyword,
          help: "keep one of them",
          notes: [.init(text: "the first one", place: Place(scope.file, first))])
      } else {
        checkName(of: setting)
      }
      first = first ?? setting.keyword
    }
  }

  private func checkName(of setting: ShellSettingSyntax) {
    guard let name = valueLowering.plainText(setting.name), name != "?", name != "bash" else {
      return
    }
    if name != "sh" {
      report(
        .outOfRange, "`shell is` takes \"bash\" or \"sh\"", setting.name.range,
        help: "for another interpreter, start the code with a `#!` line")
    } else if let login = setting.login {
      report(
        .outOfRange, "only bash can be a login shell", login,
        help: "write `shell is \"bash\" login`")
    }
  }

  /// Reports names of this file that a variable of the site would overwrite in all shell code.
  func checkInheritedTexts() {
    for name in library.variables {
      guard let symbol = symbols.values[name], scope.site?.symbols.values[name] == nil else {
        continue
      }
      loader.report(
        Diagnostic(
          .twoMeanings, "`\(name)` is already a `shell` variable of site.runbook", at: symbol.place,
          help: "choose another name"))
    }
  }

  private func add(_ code: CodeSyntax, from file: SourceFile? = nil) {
    guard !code.isDamaged else { return }
    let shell = ShellCode(code.text, wantsCommands: true)
    library.add(code.text, shell, from: file)
    for function in shell.functions { addFunction(function, of: shell, code) }
    if ShellCode.interpreter(of: code.text).isShell { checkOutside(shell, code) }
    _ = codeLowering.lower(code, .init(role: .shell))
  }

  /// Builtins that set something and print nothing, tests, and words that end a compound command.
  private static let settings: Set<String> = [
    ":", "true", "false", "set", "shopt", "setopt", "enable", "export", "readonly", "local",
    "declare", "typeset", "alias", "unalias", "unset", "umask", "ulimit", "trap", "hash", "cd",
    "exec", "eval", "source", ".", "test", "[", "type", "let", "read", "readarray", "mapfile",
    "getopts", "return", "exit", "shift", "break", "continue", "fi", "done", "esac", "in", "}",
    "]]",
  ]

  /// Reports commands outside functions, at most one per line. They would run before every piece of code and
  /// print into its output.
  private func checkOutside(_ shell: ShellCode, _ code: CodeSyntax) {
    let bytes = Array(code.text.utf8)
    var last: Int?
    for command in shell.commands where command.isOutside {
      if Self.settings.contains(command.name) || command.name.hasPrefix("-") { continue }
      let end = command.offset + command.name.utf8.count
      // It only sets a variable.
      if command.name == "printf", bytes[end...].starts(with: " -v ".utf8) { continue }
      let isTold = last.map { !bytes[$0..<command.offset].contains(0x0A) } ?? false
      last = command.offset
      if isTold { continue }
      let start = guardRules.mark(command.offset, in: code).start
      report(
        .shellCommand, "`\(command.name)` would run before every piece of code",
        SourceRange(start, start + command.name.utf8.count),
        help: "`shell` is for functions and assignments; run the command in the step that needs it")
      if loader.diagnostics.all.count >= Limits.diagnostics { return }
    }
  }

  private func addFunction(
    _ function: ShellCode.Function, of shell: ShellCode, _ code: CodeSyntax
  ) {
    func first(_ offsets: [Int]) -> ShellFunction.Finding? {
      offsets.first { function.range.contains($0) }.map {
        .init(function: function.name, place: Place(scope.file, guardRules.mark($0, in: code)))
      }
    }
    let host = shell.reads.first {
      function.range.contains($0.offset) && isOfHost($0.name)
        && !shell.assigned.contains($0.name)
    }
    var seen: Set<String> = []
    let columns = shell.reads.filter {
      function.range.contains($0.offset) && $0.name.hasPrefix("host_")
        && !shell.assigned.contains($0.name) && seen.insert($0.name).inserted
    }
    let facts = ShellFunction(
      negation: first(shell.negations), pipeline: first(shell.bars),
      host: host.map {
        .init(
          function: function.name, place: Place(scope.file, variableRules.range(of: $0, in: code)))
      },
      columns: columns.map { ($0.name, Place(scope.file, variableRules.range(of: $0, in: code))) },
      calls: shell.commands(in: function.range))
    library.define(function.name, facts)
  }

  private func isOfHost(_ name: String) -> Bool { name == "host" || name.hasPrefix("host_") }
}
