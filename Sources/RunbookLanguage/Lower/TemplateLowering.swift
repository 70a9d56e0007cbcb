import RunbookPlan

/// Lowers `content from template`: loads what the template includes, and finds the runbook's values that it reads.
struct TemplateLowering: FilePass {
  let scope: FileScope
  let path: StringSyntax

  /// - Parameter listed: the names after `with`, which the template reaches without spelling them out.
  func lower(with listed: [Name], _ context: ReadingContext) -> Action.Content {
    guard let name = valueLowering.plainText(path), name != "?", let main = file(name, at: name),
      let (files, outline) = outline(of: [main])
    else {
      symbols.noteMissingCode()
      return .text(Template(text: ""))
    }
    let names: [String] = Set(outline.names + listed.map(\.text)).sorted()
    let isIndirect: Bool = !JinjaTemplate.indirections.isDisjoint(with: names)
    let values: Set<String> = Set(
      names.filter(isValue)
        + (isIndirect ? outline.keys.compactMap { value(behind: $0, names) } : []))
    for value in values.sorted() {
      ContentLowering(scope: scope).read(
        listed.first { $0.text == value } ?? Name(text: value, range: path.range), context)
    }
    return .jinja(
      JinjaTemplate(
        files: files, names: names, keys: outline.keys,
        values: Template(values.sorted().map { .name($0) })))
  }

  /// A template finds groups only in `groups`, so their names don't hide the inventory's variables.
  private func isValue(_ name: String) -> Bool {
    switch symbols.values[name]?.kind {
    case .value?, .secret?, .output?, .byHost?: true
    case .group?, .addresses?, nil: false
    }
  }

  /// The value that `hostvars[…].KEY` or `groups.KEY` reads. The key may belong to anything else, so one that has no
  /// value here is no error.
  private func value(behind key: String, _ names: [String]) -> String? {
    switch symbols.values[key]?.kind {
    case .group(let group)? where names.contains("groups"):
      _ = symbols.use(key)
      return builder.plan.group(group.id)?.within == nil ? nil : key
    case .output(let output)? where names.contains("hostvars"):
      let isMissing: Bool =
        output.reference.defaultValue == nil && !output.chains.isEmpty
        && scope.loaded.outline.reasonMissing(output.chains, before: position.chain) != nil
      return isMissing || !output.rivals.isEmpty
        ? nil : output.reference.isByHost ? key + "_by_host" : key
    default: return nil
    }
  }

  /// Parses the files, and again with those that they include, until none is new.
  private func outline(of files: [JinjaTemplate.File]) -> ([JinjaTemplate.File], JinjaOutline)? {
    let found: JinjaOutline
    switch loader.outlines(files) {
    case .success(let outline): found = outline
    case .failure(.mistake(let problem, let file, let line)):
      return reject(.badTemplate, problem, in: file, line: line)
    case .failure(.unavailable(let reason)):
      report(
        .noJinja, "templates need Jinja2, but " + reason, path.range,
        help: TemplateProblem.installation)
      return nil
    }
    var all: [JinjaTemplate.File] = files
    for include in found.includes {
      for name in include.choices where !all.contains(where: { $0.name == name }) {
        let places: [String] = directories(of: files[0].path).map {
          name.hasPrefix("/") ? name : $0 + name
        }
        guard let place = places.first(where: { loader.text($0) != nil }) else { continue }
        guard let file = file(name, at: place) else { return nil }
        all.append(file)
      }
      guard include.isOptional || all.contains(where: { include.choices.contains($0.name) }) else {
        return reject(
          .missingFile, "`\(include.choices.first ?? "")` can't be read", in: include.file,
          line: include.line,
          help:
            "it is looked for beside the template, then in `templates/`, then beside the runbook")
      }
    }
    guard all.count <= Limits.templateFiles else {
      report(
        .tooLarge, "this template includes more than \(Limits.templateFiles) files", path.range,
        help: "join some of them")
      return nil
    }
    return all.count == files.count ? (files, found) : outline(of: all)
  }

  private func directories(of template: String) -> [String] {
    [template.lastIndex(of: "/").map { String(template[...$0]) } ?? "", "templates/", ""]
  }

  private func file(_ name: String, at place: String) -> JinjaTemplate.File? {
    guard let bytes = loader.text(place)?.normalized.bytes else {
      report(
        .missingFile, "`\(place)` can't be read", path.range,
        help: "a relative path starts from the runbook's directory")
      return nil
    }
    guard !bytes.contains(0), let text = String(validating: bytes, as: UTF8.self) else {
      report(.notUTF8, "`\(place)` is not UTF-8 text", path.range, help: "save it as UTF-8")
      return nil
    }
    guard bytes.count <= Limits.renderedBytes else {
      report(
        .tooLarge, "`\(place)` is larger than \(Limits.renderedBytes >> 10) KiB", path.range,
        help: "copy it with `upload`")
      return nil
    }
    return JinjaTemplate.File(name: name, path: place, text: text)
  }

  private func reject(
    _ code: DiagnosticCode, _ problem: String, in name: String, line: Int, help: String? = nil
  ) -> ([JinjaTemplate.File], JinjaOutline)? {
    guard let file = loader.text(name)?.normalized else {
      report(code, problem, path.range, help: help)
      return nil
    }
    let range: SourceRange = file.range(ofLine: max(1, min(line, file.lineStarts.count)))
    loader.report(
      Diagnostic(
        code, problem, at: Place(file, range, isQuoted: !file.isPrivate), help: help,
        notes: [Diagnostic.Note(text: "used here", place: Place(scope.file, path.range))]))
    return nil
  }
}
