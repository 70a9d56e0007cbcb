import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// A directory of runbooks: `NAME.runbook`, `site.runbook`, `parts/`.
package struct RunbookDirectory {
  package let path: String
  /// Texts that an editor has not saved yet, by the paths of their files.
  package var unsaved: [String: SourceFile] = [:]

  /// A runbook with everything that it is made of.
  package struct Loaded {
    package var plan: Plan
    package var sources: [SourceFile]
    /// Warnings.
    package var diagnostics: [Diagnostic]

    /// The sources as a run stores them.
    package var texts: [String: String] {
      Dictionary(sources.map { ($0.name, String(decoding: $0.bytes, as: UTF8.self)) }) { first, _ in first }
    }
  }

  package var names: [String] { TextFile.runbooks(in: path).filter { $0 != "site" } }

  /// `names`, then `DIR/NAME` for each subdirectory that has its own site file.
  package var allNames: [String] {
    let nested = TextFile.names(in: path).sorted().flatMap { name -> [String] in
      let below = RunbookDirectory(path: Path.join(path, name))
      return below.hasSite && !name.hasPrefix(".") ? below.names.map { "\(name)/\($0)" } : []
    }
    return names + nested
  }

  private var hasSite: Bool { TextFile.exists(Path.join(path, "site.runbook")) }

  /// Resolves a runbook argument, which is `NAME`, `DIR/NAME` or a path that ends in `.runbook`.
  package static func find(
    _ runbook: String, in directory: String
  ) throws(CommandError) -> (directory: RunbookDirectory, file: String) {
    if runbook.hasSuffix(".runbook") {
      let own = Path.join(directory, runbook)
      if !runbook.contains("/"), !TextFile.exists(runbook), TextFile.exists(own) {
        return (RunbookDirectory(path: directory), own)
      }
      return (RunbookDirectory(of: runbook), runbook)
    }
    let own = RunbookDirectory(path: directory)
    let file = Path.join(directory, runbook + ".runbook")
    guard TextFile.exists(file) else {
      // These work anywhere, even beside a runbooks directory of one's own. Other embedded runbooks
      // are no fallback: they may be meant for another site.
      let brought = Path.join(BuiltInRunbooks.directory, runbook + ".runbook")
      if runbook == "hello" || Path.directory(of: runbook) == "patroni", TextFile.exists(brought) {
        return (RunbookDirectory(of: brought), brought)
      }
      let known = runbook.contains("/") ? own.allNames : own.names
      throw .noSuchRunbook(runbook, directory: directory, known: known)
    }
    let nested = RunbookDirectory(of: file)
    return (runbook.contains("/") && nested.hasSite ? nested : own, file)
  }

  package init(path: String) { self.path = path }

  /// Compiles standard input as if it were a file in this directory.
  package func compileInput() throws(CommandError) -> Compiler.Result {
    let bytes = try TextFile.read("/dev/stdin").normalized.bytes
    return try compile(SourceFile(name: Path.join(path, "-"), bytes: bytes))
  }

  /// The runbooks directory of a file. For a file in `parts/`, that is the parent directory.
  package init(of file: String) {
    let around = Path.directory(of: file)
    path = Path.name(of: around) == "parts" ? Path.directory(of: around) : around
  }

  /// Compiles a file together with the site file and the parts that it uses.
  ///
  /// - Throws: `unreadable`; mistakes are part of the result.
  package func compile(_ file: String) throws(CommandError) -> Compiler.Result {
    try compile(try TextFile.read(file).normalized)
  }

  /// The same with a text that need not be in a file yet.
  package func compile(_ main: SourceFile) throws(CommandError) -> Compiler.Result {
    LargePages.prepare(forText: main.bytes.count)
    let sitePath = Path.join(path, "site.runbook")
    let site = exists(sitePath) ? try read(sitePath) : nil
    let parts = Path.join(path, "parts")
    var failure: CommandError?
    func part(_ name: String) -> SourceFile? {
      let part = Path.join(parts, name + ".runbook")
      guard exists(part) else { return nil }
      do throws(CommandError) {
        return try read(part)
      } catch {
        failure = error
        return nil
      }
    }
    var result = Compiler.compile(
      file: main, site: site, partNames: TextFile.runbooks(in: parts), parts: part,
      texts: { TextFile.read($0, from: path) },
      entries: { TextFile.entries(in: Path.join(path, $0)) }, outlines: Jinja.outline)
    if let failure { throw failure }
    result.diagnostics += Binder.missingFiles(of: result) { name in
      TextFile.isFile(Path.join(path, name))
    }
    return result
  }

  /// A file of the directory as it is now, saved or not.
  package func read(_ path: String) throws(CommandError) -> SourceFile {
    if let text = unsaved[path] { text } else { try TextFile.read(path, isTyped: false).normalized }
  }

  private func exists(_ path: String) -> Bool { unsaved[path] != nil || TextFile.exists(path) }

  /// Checks a compiled file against its inventory.
  package static func examine(
    _ result: Compiler.Result, inventory override: String? = nil
  ) throws(CommandError) -> [Diagnostic] {
    guard let plan = result.draft else { return [] }
    let (found, mistakes) = try inventory(of: plan, sources: result.sources, override: override)
    if var unread = mistakes.first, unread.code == .ansibleSource {
      unread.severity = .warning
      return [unread]
    }
    if found == nil, !mistakes.isEmpty { return mistakes }
    return mistakes + Binder.examine(result, inventory: found)
  }

  /// Compiles a runbook, and throws if it has errors.
  package func load(_ file: String) throws(CommandError) -> Loaded {
    try Self.loaded(compile(file))
  }

  /// The same for a text that has no file.
  package func load(generated text: String, as name: String) throws(CommandError) -> Loaded {
    try Self.loaded(compile(SourceFile(name: Path.join(path, name), text: text)))
  }

  /// The same without a site file.
  package static func load(alone text: String, as name: String) throws(CommandError) -> Loaded {
    try loaded(Compiler.compile(file: SourceFile(name: name, text: text)))
  }

  private static func loaded(_ result: Compiler.Result) throws(CommandError) -> Loaded {
    guard let plan = result.plan else { throw .mistakes(result.diagnostics) }
    return Loaded(plan: plan, sources: result.sources, diagnostics: result.diagnostics)
  }

  /// Reads the inventory of a plan. The declared path is relative to the declaring file, `override` to the
  /// current directory. A plan without groups needs no inventory, unless a template looks at hosts.
  package static func inventory(
    of plan: Plan, sources: [SourceFile], override: String?, runsAnsible: Bool = false
  ) throws(CommandError) -> (inventory: Inventory?, diagnostics: [Diagnostic]) {
    var templates: [JinjaTemplate] = []
    plan.forEachStep { if let template = $0.jinjaTemplate { templates.append(template) } }
    guard !plan.groups.isEmpty || templates.contains(where: { !JinjaTemplate.viewsOfFleet.isDisjoint(with: $0.names) }) else {
      return (nil, [])
    }
    let declared =
      plan.inventory
      ?? override.map { InventoryDeclaration(path: $0, origin: plan.origin) }
    guard let declared else { return (nil, []) }
    let path =
      override ?? Path.join(Path.directory(of: declared.origin.file), declared.path)
    let file = InventoryFile(
      path: path, isOverride: override != nil, declaration: declared, sources: sources,
      needsExactValues: !templates.isEmpty)
    return try file.read(runsAnsible: runsAnsible)
  }

  /// Binds a plan to its hosts and inputs, and returns any warnings.
  ///
  /// - Parameter onlyAllowed: refuse unless `reprise allow` covers the files exactly as they are now,
  ///   and refuse inputs that are reserved or restricted.
  package static func bind(
    _ loaded: Loaded, inventory override: String?, inputs: [String: String],
    limit: [String] = [], after earlier: Binding? = nil, onlyAllowed: Bool = false, runsAnsible: Bool = true
  ) throws(CommandError) -> (binding: Binding, warnings: [Diagnostic]) {
    let (inventory, mistakes) = try inventory(
      of: loaded.plan, sources: loaded.sources, override: override,
      runsAnsible: runsAnsible && !onlyAllowed)
    // Check the bytes already loaded: the files may change before a second read.
    if onlyAllowed, !AllowedRunbooks.contains(loaded.sources, inventory) {
      throw .usage(
        "the current version of \(loaded.plan.name) has not been allowed",
        help: "a person must review its files and run:  reprise allow "
          + Commands.quoted(loaded.plan.origin.file))
    }
    for input in loaded.plan.inputs where onlyAllowed {
      if let access = input.constraint?.access, let text = inputs[input.name],
        text != input.defaultValue?.inputText
      {
        throw .usage(
          "the input `\(input.name)` is \(access.rawValue)",
          help: "a person must set it:  reprise plan " + Commands.quoted(loaded.plan.origin.file)
            + " --input \(input.name)=…")
      }
    }
    if mistakes.contains(where: \.isError) { throw .mistakes(mistakes) }
    let (binding, diagnostics) = Binder.bind(
      loaded.plan, inventory: inventory, inputs: inputs, sources: loaded.sources)
    guard let binding else { throw .mistakes(diagnostics) }
    return (try binding.limited(to: limit, loaded.plan, inventory, after: earlier), loaded.diagnostics + mistakes + diagnostics)
  }
}
