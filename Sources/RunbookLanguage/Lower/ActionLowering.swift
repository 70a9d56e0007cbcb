import RunbookPlan

/// Lowers the action of a step.
struct ActionLowering: FilePass {
  let scope: FileScope

  func lower(_ action: ActionSyntax, _ context: ReadingContext) -> Action {
    switch action {
    case .run(let code, _):
      return .run(codeLowering.lower(code, .init(role: .action, group: context.group)))
    case .write(let write): return lower(write, context)
    case .stash(let globs, let directory, _):
      for glob in globs { pathRules.checkPath(glob, isMoved: true) }
      if let directory { pathRules.checkPath(directory, isMoved: false) }
      return .stash(
        globs: globs.map { valueLowering.template($0, context) },
        to: directory.map { valueLowering.template($0, context) })
    case .upload(let local, let write):
      literalRules.checkText(local, "the file to copy")
      pathRules.checkLocal(local)
      pathRules.checkPath(write.path, isMoved: false)
      if local.endsWithSlash, write.path.endsWithSlash {
        return lowerDirectory(local, write, context)
      }
      pathRules.checkFile(write.path)
      if let pattern = write.leftOut.first {
        report(
          .misplacedForm, "`without` leaves files out of a directory, but this uploads one file",
          pattern.range,
          help: "end both paths with `/`, or remove `without`")
      }
      return .upload(
        local: valueLowering.template(local, context),
        path: valueLowering.template(write.path, context), mode: literalRules.mode(of: write),
        owner: literalRules.owner(of: write))
    case .download(let path, let local, _):
      pathRules.checkPath(path, isMoved: false)
      literalRules.checkText(local, "the local path")
      pathRules.checkLocal(local)
      pathRules.checkFile(path)
      if local.endsWithSlash { pathRules.checkPattern(path) }
      return .download(
        path: valueLowering.template(path, context), local: valueLowering.template(local, context))
    case .reboot(let code, let within, _):
      return .reboot(
        within: within.map { valueLowering.time($0) },
        command: code.map { codeLowering.lower($0, .init(role: .action, group: context.group)) })
    case .reconnect: return .reconnect
    case .confirm(let text, let by, _), .ask(let text, let by, _):
      literalRules.checkText(text, "the question")
      for name in by?.names ?? [] { literalRules.checkText(name, "the name of a person") }
      let question = valueLowering.template(text, context)
      let answerers = by.map { by in
        Answerers(
          names: by.names.compactMap { valueLowering.plainText($0) }, isAnother: by.isAnother)
      }
      if case .ask = action { return .ask(question, by: answerers) }
      return .confirm(question, by: answerers)
    }
  }

  private func lowerDirectory(
    _ local: StringSyntax, _ write: WriteSyntax, _ context: ReadingContext
  ) -> Action {
    if let code = write.validate {
      report(
        .needsAction, "`validate` checks one file, but this uploads a directory", code.range,
        help: "use the step's `check`, or upload that file in its own step")
    }
    for pattern in write.leftOut { literalRules.checkText(pattern, "the pattern") }
    return .uploadDirectory(
      local: valueLowering.template(local, context),
      path: valueLowering.template(write.path, context), mode: literalRules.mode(of: write),
      owner: literalRules.owner(of: write),
      without: write.leftOut.compactMap(valueLowering.plainText).unlessEmpty)
  }

  func lower(_ write: WriteSyntax, _ context: ReadingContext) -> Action {
    pathRules.checkPath(write.path, isMoved: false)
    pathRules.checkFile(write.path)
    var content = Action.Content.text(Template(text: ""))
    switch write.content {
    case .code(let code)?:
      content = .code(codeLowering.lower(code, .init(role: .text, group: context.group)))
    case .text(let text)?: content = .text(valueLowering.template(text, context))
    case .file(let path, let names)?:
      content = .text(ContentLowering(scope: scope).text(of: path, names, context))
    case .template(let path, let names)?:
      content = TemplateLowering(scope: scope, path: path).lower(with: names, context)
    case .lines(let edits)?: return lower(edits, of: write, context)
    case nil:
      if !write.isDamaged {
        report(
          .emptyBlock, "this `write` has no content", write.keyword,
          help: "add `content` with a string, or with code that prints it")
      }
    }
    return .write(
      path: valueLowering.template(write.path, context), content: content,
      mode: literalRules.mode(of: write),
      owner: literalRules.owner(of: write))
  }

  private func lower(_ syntax: [WriteSyntax.Edit], of write: WriteSyntax, _ context: ReadingContext)
    -> Action
  {
    if let parents = write.parents, !syntax.contains(where: \.creates) {
      report(
        .misplacedForm, "`line` edits a file that exists, so `parents` has nothing to create",
        parents.keyword,
        help: "remove `parents`, or add `create` to the line")
    }
    let path = valueLowering.template(write.path, context)
    let edits = syntax.map { edit in
      LineRules(scope: scope).check(edit)
      return LineEdit(
        isRemoval: edit.isRemoval, text: edit.text.map { valueLowering.template($0, context) },
        pattern: edit.pattern.map { valueLowering.template($0, context) },
        section: edit.section.map { valueLowering.template($0, context) },
        before: edit.before.map { valueLowering.template($0, context) }, creates: edit.creates)
    }
    let (mode, owner) = (literalRules.mode(of: write), literalRules.owner(of: write))
    guard edits.count == 1, !edits[0].isRemoval, edits[0].section == nil, edits[0].before == nil,
      !syntax[0].creates,
      let text = edits[0].text
    else {
      return .editLines(path: path, edits: edits, mode: mode, owner: owner)
    }
    return .setLine(path: path, text: text, matching: edits[0].pattern, mode: mode, owner: owner)
  }
}

extension StringSyntax {
  fileprivate var endsWithSlash: Bool {
    if case .text(let end)? = pieces.last?.content { end.hasSuffix("/") } else { false }
  }
}
