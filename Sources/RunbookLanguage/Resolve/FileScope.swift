import RunbookPlan

/// One use of a file: the runbook, the site file, or a part with its arguments.
final class FileScope {
  struct Use {
    var part: String
    /// nil for a part that is checked on its own.
    var place: Place?
  }

  let compilation: Compilation
  let loaded: LoadedFile
  /// The site file, whose names and `shell` code this scope inherits.
  let site: FileScope?
  /// The uses that lead to this file, outermost first.
  let uses: [Use]
  /// The prefix for the names of its groups, secrets and steps: `precheck/`.
  let filePrefix: String
  /// The index of its name table in the plan.
  let environment: Int
  let reporter: FileReporter
  let symbols: SymbolTable
  let library: ShellLibrary
  let position: StatementPosition

  init(
    _ loaded: LoadedFile, in compilation: Compilation, site: FileScope? = nil, uses: [Use] = [],
    prefix: String = "", environment: Int = 0, user: Template? = nil,
    arguments: [String: Symbol] = [:]
  ) {
    self.compilation = compilation
    self.loaded = loaded
    self.site = site
    self.uses = uses
    self.environment = environment
    filePrefix = prefix
    reporter = FileReporter(loaded.file, compilation.loader)
    symbols = SymbolTable(inheriting: site?.symbols, reporter, compilation.usage)
    library = ShellLibrary(inheriting: site?.library)
    position = StatementPosition(atStartOf: loaded.tree.body, prefix: prefix, user: user)
    for case let tree? in [loaded.tree, site?.loaded.tree] {
      symbols.silence(tree.lostWords)
      if tree.lacksName { symbols.silenceUnknownNames() }
    }
    for name in loaded.tree.parameters.map(\.name) {
      if let symbol = arguments[name.text] {
        symbols.declare(name, symbol)
      } else {
        symbols.silence([name.text, name.text + "_addresses", name.text + "_by_host"])
      }
    }
  }

  /// The file that ranges refer to: this one, or a script while that is checked.
  var file: SourceFile { reporter.file }

  /// The scope of a part that this file uses.
  func entering(_ part: LoadedFile, at name: Name, prefix: String, arguments: [String: Symbol])
    -> FileScope
  {
    FileScope(
      part, in: compilation, site: site,
      uses: uses + [Use(part: name.text, place: Place(file, name.range))], prefix: prefix,
      environment: compilation.builder.addEnvironment(), user: position.user, arguments: arguments)
  }
}
