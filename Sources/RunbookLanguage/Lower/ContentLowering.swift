import RunbookPlan

/// Lowers `content from file`.
struct ContentLowering: FilePass {
  let scope: FileScope

  /// Reads a file beside the runbook into a string. `$NAME` and `${NAME}` are replaced only for `names`,
  /// because configuration files are full of other dollar signs.
  func text(of path: StringSyntax, _ names: [Name], _ context: ReadingContext) -> Template {
    guard let file = file(at: path) else { return Template(text: "") }
    let listed: Set<String> = Set(names.map(\.text))
    var found: Set<String> = []
    var pieces: [Template.Piece] = []
    var rest: Int = 0
    for (start, reference) in VariableReference.all(in: file.bytes[...]) {
      let word: String = file.text(reference.name)
      guard let end = reference.end else { continue }
      if listed.contains(word) {
        pieces += [.text(file.text(SourceRange(rest, start))), .name(word)]
        rest = end
        found.insert(word)
      } else if symbols.use(word) != nil, found.insert(word).inserted {
        reportUnlisted(
          word, at: Place(file, SourceRange(start, end), isQuoted: !file.isPrivate), path, names)
      }
    }
    for name in names {
      if symbols.values[name.text] == nil {
        nameResolver.check(name: name, context)
      } else {
        read(name, context)
      }
      guard !found.contains(name.text) else { continue }
      report(
        .unused, "`$\(name.text)` does not appear in `\(path.literal ?? "")`", name.range,
        help: "write `$\(name.text)` or `${\(name.text)}` there, or remove the name here")
    }
    return Template(pieces + [.text(file.text(SourceRange(rest, file.bytes.count)))])
  }

  /// Checks a value of the runbook that a file's content reads. Like code, and unlike a string, it may read a secret.
  func read(_ name: Name, _ context: ReadingContext) {
    guard let symbol = symbols.use(name.text) else { return }
    if case .secret = symbol.kind { compilation.secretOutputs.noteSecret() }
    variableRules.readInCode(
      name.text, symbol, name.range, CodeContext(role: .text, group: context.group))
  }

  private func reportUnlisted(
    _ word: String, at place: Place, _ path: StringSyntax, _ names: [Name]
  ) {
    let list: String = (names.map(\.text) + [word]).joined(separator: ", ")
    report(
      .unlistedValue, "`\(path.literal ?? "")` has `$\(word)`, which would be written as it stands",
      path.range,
      help:
        "to fill it in, write `with \(list)`; to keep it, use `upload` or `content from template`, or rename `\(word)`",
      notes: [Diagnostic.Note(text: "it stands here", place: place)])
  }

  private func file(at path: StringSyntax) -> SourceFile? {
    guard let name = valueLowering.plainText(path), name != "?" else { return nil }
    let upload: String = "copy it unchanged: `upload \"\(name)\" to \"…\"`"
    guard let file = loader.text(name) else {
      return reject(
        path, .missingFile, "can't be read",
        help: "a relative path starts from the runbook's directory")
    }
    guard String(validating: file.bytes, as: UTF8.self) != nil else {
      return reject(path, .notUTF8, "is not UTF-8", help: "save it as UTF-8, or " + upload)
    }
    // The content reaches the host in a variable, which limits its size and can't hold NUL.
    if file.bytes.contains(0) { return reject(path, .tooLarge, "is not a text file", help: upload) }
    guard file.bytes.count <= Limits.contentFileBytes else {
      return reject(
        path, .tooLarge, "is larger than \(Limits.contentFileBytes >> 10) KiB", help: upload)
    }
    return file
  }

  private func reject(_ path: StringSyntax, _ code: DiagnosticCode, _ problem: String, help: String)
    -> SourceFile?
  {
    report(code, "`\(path.literal ?? "")` \(problem)", path.range, help: help)
    return nil
  }
}
