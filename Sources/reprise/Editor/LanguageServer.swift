import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem
import Synchronization

/// A Language Server Protocol server for runbooks.
///
/// It keeps only the texts of the open documents. Each answer is computed afresh from them and the files
/// beside them, since compiling takes milliseconds. A class, because it represents one editor connection.
@MainActor final class LanguageServer {
  private var wire = MessageWire(.header)
  /// The open documents by their paths, as the editor has them, saved or not.
  private var documents: [String: SourceFile] = [:]
  /// The editor's URI for each document.
  private var addresses: [String: String] = [:]
  /// Whether something has changed since diagnostics were last published.
  private var isBehind = false
  private var isUTF16 = true
  private var isShutDown = false

  /// The findings of the shells and shellcheck. They are too slow for every keystroke, so they run in the
  /// background when a document is opened or saved.
  private struct Review: Sendable {
    var text: SourceFile
    var found: [Diagnostic]?
  }
  private let reviews = Mutex<[String: Review]>([:])
  private var isReviewing = false

  func run() -> ExitStatus {
    while true {
      switch wire.next(milliseconds: isBehind ? 0 : isReviewing ? 50 : -1) {
      case .end: return isShutDown ? .done : .failed
      case .quiet: tell()
      case .message(let message):
        if message.method == "exit" { return isShutDown ? .done : .failed }
        do throws(RPC.Failure) {
          wire.answer(message.id, try answer(message))
        } catch {
          if message.id != nil { wire.refuse(message.id, error) }
        }
      }
    }
  }

  private func answer(_ request: RPC.Request) throws(RPC.Failure) -> (any Encodable)? {
    switch request.method {
    case "initialize": return initialize(try request.parameters())
    case "shutdown":
      isShutDown = true
      return nil
    case "textDocument/didOpen", "textDocument/didChange", "textDocument/didSave",
      "textDocument/didClose":
      take(request.method, try request.parameters())
      return nil
    case "textDocument/completion": return try completion(request.parameters())
    case "textDocument/hover": return try hover(request.parameters())
    case "textDocument/definition": return try definition(request.parameters())
    case "textDocument/references": return try references(request.parameters())
    case "textDocument/prepareRename": return try prepareRename(request.parameters())
    case "textDocument/formatting": return try formatting(request.parameters())
    case "textDocument/rename":
      return try rename(request.parameters(), to: request.parameters(LSP.RenameParams.self).newName)
    default: throw .method(request.method)
    }
  }

  private func initialize(_ parameters: LSP.InitializeParams) -> LSP.InitializeResult {
    isUTF16 = !(parameters.capabilities?.general?.positionEncodings ?? []).contains("utf-8")
    return LSP.InitializeResult(capabilities: .init(positionEncoding: isUTF16 ? "utf-16" : "utf-8"))
  }

  // MARK: - Documents

  private func take(_ method: String, _ parameters: LSP.SyncParams) {
    let address = parameters.textDocument.uri
    guard let path = FileAddress.path(address) else { return }
    if let text = parameters.textDocument.text ?? parameters.contentChanges?.last?.text {
      documents[path] = SourceFile(name: path, text: text)
      addresses[path] = address
    }
    if method == "textDocument/didClose" {
      documents[path] = nil
      addresses[path] = nil
      reviews.withLock { $0[path] = nil }
      wire.notify(
        "textDocument/publishDiagnostics",
        LSP.PublishDiagnosticsParams(uri: address, diagnostics: []))
    }
    isBehind = true
    if method == "textDocument/didOpen" || method == "textDocument/didSave" { review(path) }
  }

  private func directory(of path: String) -> RunbookDirectory {
    var directory = RunbookDirectory(of: path)
    directory.unsaved = documents
    return directory
  }

  private func review(_ path: String) {
    guard let text = documents[path],
      let sources = try? directory(of: path).compile(text).sources
    else { return }
    reviews.withLock { $0[path] = Review(text: text) }
    Task.detached { [self] in
      let found = ShellReview.localDiagnostics(of: sources).filter { $0.place?.file.name == path }
      reviews.withLock { reviews in
        // Discard the result if a review of newer text has started since.
        if reviews[path]?.text === text { reviews[path]?.found = found }
      }
    }
  }

  // MARK: - Mistakes

  /// Publishes diagnostics for all open documents, since each may depend on the one that changed.
  private func tell() {
    let (done, waiting) = reviews.withLock { reviews in
      (reviews.filter { $0.value.found != nil }, reviews.contains { $0.value.found == nil })
    }
    guard isBehind || isReviewing && !waiting else { return }
    isBehind = false
    isReviewing = waiting
    for (path, text) in documents.sorted(by: { $0.key < $1.key }) {
      var found = mistakes(in: text)
      if let review = done[path], review.text === text { found += review.found ?? [] }
      wire.notify(
        "textDocument/publishDiagnostics",
        LSP.PublishDiagnosticsParams(
          uri: addresses[path] ?? FileAddress.text(path),
          diagnostics: found.map { diagnostic($0, in: text) }))
    }
  }

  private func mistakes(in text: SourceFile) -> [Diagnostic] {
    guard let result = try? directory(of: text.name).compile(text) else { return [] }
    // If the inventory can't be read, the rest is still checked.
    return result.diagnostics + ((try? RunbookDirectory.examine(result)) ?? [])
  }

  /// A mistake in another file is shown where this one refers to it, or else at the start, with a link.
  private func diagnostic(_ found: Diagnostic, in text: SourceFile) -> LSP.Diagnostic {
    let isHere = found.place?.file.name == text.name
    var related = found.notes.map { (place: $0.place, text: $0.text) }
    if let place = found.place, !isHere { related.insert((place, "reported here"), at: 0) }
    let origin = isHere ? nil : found.origin.map { "\($0.place): " }
    let here = isHere ? found.place : related.map(\.place).first { $0.file.name == text.name }
    return LSP.Diagnostic(
      range: range(here?.range ?? SourceRange(0, 0), text),
      severity: found.isError ? .error : .warning, code: found.code.rawValue,
      message: (origin ?? "") + found.summary + (found.help.map { "\n" + $0 } ?? ""),
      relatedInformation: related.map { .init(location: location($0.place), message: $0.text) })
  }

  // MARK: - Places

  private func range(_ range: SourceRange, _ file: SourceFile) -> LSP.Range {
    func place(_ offset: Int) -> LSP.Position {
      let position = file.position(of: offset, isUTF16: isUTF16)
      return LSP.Position(line: position.line, character: position.column)
    }
    return LSP.Range(start: place(range.start), end: place(max(range.start, range.end)))
  }

  private func location(_ place: Place) -> LSP.Location {
    let path = place.file.name
    return LSP.Location(
      uri: addresses[path] ?? FileAddress.text(Path.whole(path)),
      range: range(place.range, place.file))
  }

  /// The document and the offset that a request refers to.
  private func place(
    _ parameters: LSP.DocumentParams
  ) throws(RPC.Failure) -> (file: SourceFile, offset: Int) {
    guard let path = FileAddress.path(parameters.textDocument.uri), let file = documents[path]
    else { throw .parameters("this document is not open") }
    guard let given = parameters.position else { return (file, 0) }
    let position = TextPosition(line: given.line, column: given.character)
    return (file, file.offset(of: position, isUTF16: isUTF16))
  }

  // MARK: - Names

  private func names(around file: SourceFile) -> RunbookNames {
    let directory = directory(of: file.name)
    return RunbookNames { try? directory.read(Path.join(directory.path, $0)) }
  }

  private func inventory(of file: SourceFile, _ names: inout RunbookNames) -> Inventory? {
    guard let declaration = names.inventory(of: file),
      let text = try? TextFile.read(
        Path.join(Path.directory(of: declaration.origin.file), declaration.path), isTyped: false)
    else { return nil }
    return Inventory.parse(text, declaration: declaration).inventory
  }

  private func completion(
    _ parameters: LSP.DocumentParams
  ) throws(RPC.Failure) -> [LSP.CompletionItem] {
    let (file, offset) = try place(parameters)
    var names = names(around: file)
    let columns = inventory(of: file, &names)?.columns ?? []
    let (word, items) = names.completions(
      at: offset, in: file, columns: columns,
      parts: TextFile.runbooks(in: Path.join(directory(of: file.name).path, "parts")))
    let range = range(SourceRange(word.start, offset), file)
    return items.map { item in
      let kind =
        switch item.kind {
        case .function: 3
        case .column: 5
        case .value: 6
        case .group: 7
        case .part: 9
        case .form, .option: 14
        case .statement: 18
        }
      return LSP.CompletionItem(
        label: item.name, kind: kind, detail: item.detail, documentation: item.documentation,
        textEdit: .init(range: range, newText: item.name))
    }
  }

  private func hover(
    _ parameters: LSP.DocumentParams
  ) throws(RPC.Failure) -> LSP.Hover? {
    let (file, offset) = try place(parameters)
    var names = names(around: file)
    guard let found = names.description(at: offset, in: file) else { return nil }
    var text = "```runbook\n\(found.form)\n```"
    if !found.text.isEmpty { text += "\n" + found.text }
    if let column = found.column, let inventory = inventory(of: file, &names) {
      let values = Set(inventory.rows.compactMap { $0.host.columns[column] }).sorted()
      text += "\n\n" + (values.isEmpty ? "No host has a value." : Words.list(values, most: 12))
    }
    if let group = found.group, let hosts = hosts(of: group, in: file) {
      text += "\n\n" + (hosts.isEmpty ? "The group is empty." : Words.list(hosts, most: 12))
    }
    return LSP.Hover(contents: .init(value: text), range: range(found.range, file))
  }

  /// The hosts of a group; nil if they depend on something that is not known yet.
  private func hosts(of group: String, in file: SourceFile) -> [String]? {
    guard let loaded = try? directory(of: file.name).compile(file), let plan = loaded.plan,
      let found = try? RunbookDirectory.inventory(of: plan, sources: loaded.sources, override: nil)
    else { return nil }
    return Binder.bind(plan, inventory: found.inventory, inputs: [:], sources: loaded.sources)
      .binding?.groups[group]
  }

  private func definition(
    _ parameters: LSP.DocumentParams
  ) throws(RPC.Failure) -> (any Encodable)? {
    let (file, offset) = try place(parameters)
    var names = names(around: file)
    switch names.origin(at: offset, in: file) {
    case .places(let places)?: return places.map(location)
    case .file(let path)?:
      let whole = Path.join(RunbookDirectory(of: file.name).path, path)
      guard TextFile.isFile(whole) else { return nil }
      return location(Place(SourceFile(name: whole, bytes: []), SourceRange(0, 0)))
    case .column?:
      // Columns are named on the first line of the inventory.
      guard let declaration = names.inventory(of: file) else { return nil }
      let path = Path.join(Path.directory(of: declaration.origin.file), declaration.path)
      return location(Place(SourceFile(name: path, bytes: []), SourceRange(0, 0)))
    case nil: return nil
    }
  }

  /// All files that may refer to a name of this file.
  private func files(around file: SourceFile) -> [SourceFile] {
    let directory = directory(of: file.name)
    let parts = Path.join(directory.path, "parts")
    let paths =
      TextFile.runbooks(in: directory.path).map { Path.join(directory.path, $0 + ".runbook") }
      + TextFile.runbooks(in: parts).map { Path.join(parts, $0 + ".runbook") }
    return paths.filter { $0 != file.name }.compactMap { try? directory.read($0) } + [file]
  }

  private func references(
    _ parameters: LSP.DocumentParams
  ) throws(RPC.Failure) -> [LSP.Location] {
    let (file, offset) = try place(parameters)
    var names = names(around: file)
    let places = names.mentions(at: offset, in: file, among: files(around: file))
    return places.map(location)
  }

  // MARK: - Changing

  private func prepareRename(
    _ parameters: LSP.DocumentParams
  ) throws(RPC.Failure) -> LSP.Range {
    let (file, offset) = try place(parameters)
    var names = names(around: file)
    do throws(RunbookNames.Refusal) {
      return range(try names.renameable(at: offset, in: file), file)
    } catch {
      throw .failed(error.reason)
    }
  }

  private func rename(
    _ parameters: LSP.DocumentParams, to name: String
  ) throws(RPC.Failure) -> LSP.WorkspaceEdit {
    let (file, offset) = try place(parameters)
    var names = names(around: file)
    let edits: [RunbookNames.Edit]
    do throws(RunbookNames.Refusal) {
      edits = try names.rename(at: offset, in: file, to: name, among: files(around: file))
    } catch {
      throw .failed(error.reason)
    }
    let changes = Dictionary(grouping: edits, by: \.place.file.name).sorted { $0.key < $1.key }
    try refuseMistakes(after: changes.map(\.value))
    if let place = edits.first?.place {
      let old = place.file.bytes[place.range.start..<place.range.end]
      warnAboutTests(of: String(decoding: old, as: UTF8.self), around: file)
    }
    var result = LSP.WorkspaceEdit(changes: [:])
    for (path, edits) in changes {
      result.changes[addresses[path] ?? FileAddress.text(path)] = edits.map {
        LSP.TextEdit(range: range($0.place.range, $0.place.file), newText: $0.text)
      }
    }
    return result
  }

  /// Warns if test files still contain the old name. They name inputs and steps too, but are not edited.
  private func warnAboutTests(of name: String, around file: SourceFile) {
    let directory = directory(of: file.name)
    let tests = directory.names.map { Path.join(directory.path, "tests/\($0).test") }.filter {
      guard TextFile.isFile($0), let test = try? TextFile.read($0, isTyped: false) else {
        return false
      }
      return SecretFlow.words(of: String(decoding: test.bytes, as: UTF8.self)).contains(name)
    }
    if tests.isEmpty { return }
    wire.notify(
      "window/showMessage",
      LSP.ShowMessageParams(
        type: .warning, message: "`\(name)` still appears in \(Words.list(tests))"))
  }

  /// Compiles the edited files and refuses the rename if it adds an error, such as an invalid or
  /// duplicate name.
  private func refuseMistakes(
    after changes: [[RunbookNames.Edit]]
  ) throws(RPC.Failure) {
    var after = documents
    for edits in changes {
      guard let file = edits.first?.place.file else { continue }
      var bytes: [UInt8] = []
      var end = 0
      for edit in edits.sorted(by: { $0.place.range.start < $1.place.range.start }) {
        bytes += file.bytes[end..<edit.place.range.start] + Array(edit.text.utf8)
        end = edit.place.range.end
      }
      bytes += file.bytes[end...]
      after[file.name] = SourceFile(name: file.name, bytes: bytes)
    }
    for file in changes.compactMap({ $0.first?.place.file }) {
      var directory = directory(of: file.name)
      directory.unsaved = after
      guard let text = after[file.name],
        let errors = (try? directory.compile(text))?.diagnostics.filter(\.isError), !errors.isEmpty
      else { continue }
      directory.unsaved = documents
      let known = Set((try? directory.compile(file))?.diagnostics.map(\.summary) ?? [])
      if let new = errors.first(where: { !known.contains($0.summary) }) {
        throw .failed(new.summary + (new.help.map { ": " + $0 } ?? ""))
      }
    }
  }

  /// Returns one edit from the first to the last changed line, so that the cursor stays in place.
  private func formatting(
    _ parameters: LSP.DocumentParams
  ) throws(RPC.Failure) -> [LSP.TextEdit] {
    let (file, _) = try place(parameters)
    guard let formatted = Formatter.format(file).text else { return [] }
    func lines(_ bytes: some Collection<UInt8>) -> [[UInt8]] {
      bytes.split(separator: 0x0A, omittingEmptySubsequences: false).map { line in
        Array(line.last == 0x0D ? line.dropLast() : line)
      }
    }
    let (old, new) = (lines(file.bytes), lines(formatted.utf8))
    let most = min(old.count, new.count)
    var (first, last) = (0, 0)
    while first < most - 1, old[first] == new[first] { first += 1 }
    while last < most - first, old[old.count - 1 - last] == new[new.count - 1 - last] { last += 1 }
    if first + last == old.count, old.count == new.count { return [] }
    let changed = new[first..<new.count - last]
    var text = changed.joined(separator: [0x0A]).map { $0 }
    var end = file.bytes.count
    if last > 0 {
      end = file.offset(of: TextPosition(line: old.count - last, column: 0), isUTF16: false)
      if !changed.isEmpty { text.append(0x0A) }
    }
    let start = file.offset(of: TextPosition(line: first, column: 0), isUTF16: false)
    return [
      LSP.TextEdit(
        range: range(SourceRange(start, end), file), newText: String(decoding: text, as: UTF8.self))
    ]
  }
}
