import RunbookPlan

/// Parses each file once, however often it is used, and collects its diagnostics.
final class FileLoader {
  let partNames: [String]
  private let parts: (String) -> SourceFile?
  private let texts: (String) -> SourceFile?
  /// The names in a directory; nil for anything else.
  let entries: (String) -> [String]?
  let outlines: JinjaOutline.Reader
  private var loadedParts: [String: LoadedFile?] = [:]
  private var loadedTexts: [String: SourceFile] = [:]
  private(set) var sources: [SourceFile] = []
  private(set) var diagnostics = DiagnosticList()
  private var missingParts: Set<String> = []

  init(
    partNames: [String], parts: @escaping (String) -> SourceFile?,
    texts: @escaping (String) -> SourceFile?, entries: @escaping (String) -> [String]?,
    outlines: @escaping JinjaOutline.Reader
  ) {
    self.partNames = partNames
    self.parts = parts
    self.texts = texts
    self.entries = entries
    self.outlines = outlines
  }

  func report(_ diagnostic: Diagnostic) { diagnostics.report(diagnostic) }

  /// Returns true the first time for each part, so that it is reported once.
  func noteMissing(part: String) -> Bool { missingParts.insert(part).inserted }

  /// A file beside the runbook. It is read once, so the plan and `sources` agree on its content.
  func text(_ path: String) -> SourceFile? {
    if let known = loadedTexts[path] { return known }
    guard let read = texts(path) else { return nil }
    let known = sources.first { $0.name == read.name }
    if known == nil { sources.append(read) }
    loadedTexts[path] = known ?? read
    return known ?? read
  }

  /// Marks one of the `sources` as code.
  func script(_ file: SourceFile) -> SourceFile {
    guard let index = sources.firstIndex(where: { $0.name == file.name }) else { return file }
    if !sources[index].isScript {
      sources[index] = SourceFile(name: file.name, bytes: file.bytes, isScript: true, mode: file.privateMode ?? 0o644)
    }
    return sources[index]
  }

  /// Parses a file and builds its outline. Returns nil if not even its header can be parsed.
  func load(_ file: SourceFile, isSite: Bool) -> LoadedFile? {
    if !sources.contains(where: { $0.name == file.name }) { sources.append(file) }
    let (tree, parser) = Parser.parse(file, isSite: isSite)
    diagnostics.report(contentsOf: parser.diagnostics)
    guard let tree else { return nil }
    checkName(of: tree, in: file)
    let builder = OutlineBuilder(file, tree)
    diagnostics.report(contentsOf: builder.diagnostics)
    return LoadedFile(file: file, tree: tree, outline: builder.outline)
  }

  /// Loads a part by name. `isMissing` means that there is no such file; any other failure is
  /// already reported.
  func part(_ name: String) -> (loaded: LoadedFile?, isMissing: Bool) {
    if let known = loadedParts[name] { return (known, false) }
    guard let file = parts(name) else { return (nil, true) }
    var loaded = load(file, isSite: false)
    if let tree = loaded?.tree, tree.kind != .part {
      diagnostics.report(
        Diagnostic(
          .fileName, "`\(tree.name.text)` is a runbook, not a part",
          at: Place(file, tree.name.range),
          help: "write `part \(tree.name.text) { … }`, or move it to the runbooks"))
      loaded = nil
    }
    loadedParts[name] = .some(loaded)
    return (loaded, false)
  }

  /// Checks that parts, and only parts, are in `parts/`, where `use` looks for them. Skips the check if the
  /// file was given without its directory.
  func checkPlace(of main: LoadedFile) {
    let (tree, file) = (main.tree, main.file)
    let path = file.name.split(separator: "/")
    guard path.count > 1, tree.kind != .site, tree.name.text == file.stem else { return }
    let directory = path[path.count - 2]
    guard directory != ".", directory != "..", (directory == "parts") != (tree.kind == .part)
    else { return }
    let name = tree.name.text
    diagnostics.report(
      Diagnostic(
        .fileName,
        tree.kind == .part
          ? "part `\(name)` is outside `parts`, so `use` can't find it"
          : "`\(name)` is a runbook, but its file is in `parts`",
        at: Place(file, tree.name.range),
        help: tree.kind == .part
          ? "move the file to `parts/\(name).runbook`, beside the runbooks that use it"
          : "move the file to the runbooks, or write `part \(name) { … }`"))
  }

  private func checkName(of tree: FileSyntax, in file: SourceFile) {
    // The parser has already reported an invalid name, with a suggestion. Standard input, `-`, has no file
    // name to compare with.
    guard tree.kind != .site, tree.name.text != file.stem, file.stem != "-",
      tree.name.text.utf8.allSatisfy({ isLowerLetter($0) || isDigit($0) || $0 == UInt8(ascii: "-") }
      )
    else { return }
    diagnostics.report(
      Diagnostic(
        .fileName, "`\(tree.name.text)` does not match the file name",
        at: Place(file, tree.name.range),
        help: "rename it to `\(file.stem)`, or rename the file to `\(tree.name.text).runbook`"))
  }
}
