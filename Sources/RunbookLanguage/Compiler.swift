import RunbookPlan

/// Compiles text to a plan: the entry point of `Language`.
///
///     let result = Compiler.compile(file: runbook, site: site) { name in readPart(name) }
///     print(DiagnosticRenderer.render(result.diagnostics))
///
/// `Parse` turns text into the tree of `Syntax`. `Resolve`, `Check` and `Lower` resolve its names, validate it
/// and lower it into the plan, and `Inventory` later binds the plan to hosts and inputs. None of them
/// reads a file: the caller supplies the text.
package enum Compiler {
  package struct Result: Sendable {
    /// nil where there are errors, and for parts and site files, which are only checked.
    package var plan: Plan?
    /// The plan as far as it could be built despite errors, for `Binder.examine`; nil if not even the
    /// inventory declaration is known.
    package var draft: Plan?
    /// In reading order, each mistake once.
    package var diagnostics: [Diagnostic]
    /// Every file that took part, the runbook first: they are stored with a run.
    package var sources: [SourceFile]

    package var hasErrors: Bool { diagnostics.contains(where: \.isError) }
  }

  /// Compiles a runbook; a part or a site file is checked by itself.
  ///
  /// - Parameters:
  ///   - file: the text; a file called `site.runbook` is a site file.
  ///   - site: what every runbook of the site shares, where there is one.
  ///   - partNames: the parts there are, for suggestions.
  ///   - parts: the text of `parts/NAME.runbook`, or nil where there is none.
  ///   - texts: a file with code or with the content of a `write`, by its path as the runbook has it.
  ///   - entries: the names in the directory at such a path; nil if it is no directory.
  ///   - outlines: parses the files of a template.
  package static func compile(
    file: SourceFile, site: SourceFile? = nil, partNames: [String] = [],
    parts: (String) -> SourceFile? = { _ in nil },
    texts: @escaping (String) -> SourceFile? = { _ in nil },
    entries: @escaping (String) -> [String]? = { _ in nil },
    outlines: @escaping JinjaOutline.Reader = { _ in .failure(.unavailable("no program can be run here")) }
  ) -> Result {
    withoutActuallyEscaping(parts) { parts in
      let loader = FileLoader(partNames: partNames, parts: parts, texts: texts, entries: entries, outlines: outlines)
      guard let main = loader.load(file, isSite: file.isSite) else {
        return Result(
          plan: nil, draft: nil, diagnostics: loader.diagnostics.inReadingOrder(),
          sources: loader.sources)
      }
      loader.checkPlace(of: main)
      let siteFile = file.isSite ? nil : site.flatMap { loader.load($0, isSite: true) }
      let compilation = Compilation(loader, site: siteFile, main: main)
      let plan = compilation.run()
      return Result(
        plan: loader.diagnostics.hasErrors ? nil : plan,
        draft: compilation.hasLostInventory ? nil : plan,
        diagnostics: loader.diagnostics.inReadingOrder(),
        sources: loader.sources)
    }
  }
}
