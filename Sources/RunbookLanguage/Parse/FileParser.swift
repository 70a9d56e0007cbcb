import RunbookPlan

/// The top level of a runbook, a part or the site file.
struct FileParser: Grammar {
  let parser: Parser

  func site() -> FileSyntax? {
    let start = SourceRange(0, 0)
    var tree = FileSyntax(
      kind: .site, name: Name(text: "site", range: start), title: nil, documentation: "")
    blockParser.parseItems(of: .site, into: &tree.body)
    if current.kind != .end { trailing(after: "the site file") }
    errors.note(in: &tree)
    return tree
  }

  /// `runbook NAME "title" { … }` or `part NAME(…) { … }`, and nothing beside it.
  func definition() -> FileSyntax? {
    let documentation = cursor.documentation(before: cursor.index)
    guard let kind = fileKind() else { return nil }
    cursor.mark(.item)
    advance()
    guard let name = nameParser.stepName("the name of the \(kind == .runbook ? "runbook" : "part")")
    else {
      errors.lose(from: cursor.index)
      return nil
    }
    var tree = FileSyntax(kind: kind, name: name, title: nil, documentation: documentation)
    if kind == .part, current.kind == .leftParenthesis { tree.parameters = parameters() }
    if current.kind == .string { tree.title = stringParser.string() }
    let shown = "\(kind == .runbook ? "runbook" : "part") `\(name.text)`"
    let blockKind: BlockKind = kind == .runbook ? .runbook : .part
    tree.body = blockParser.block(blockKind, title: BlockTitle(stringLiteral: shown))
    if current.kind != .end { trailing(after: shown) }
    errors.note(in: &tree)
    return tree
  }

  private func fileKind() -> FileSyntax.Kind? {
    if cursor.isWord("runbook") { return .runbook }
    if cursor.isWord("part") { return .part }
    let found = current
    if found.kind == .end {
      if !errors.hasReportedEnd {
        errors.report(
          .unexpectedToken, "this file is empty", found.range,
          help: "begin with `runbook NAME \"title\" { … }`")
      }
      return nil
    }
    let word = found.kind == .word ? cursor.text(found) : ""
    let nearest = Suggestion.nearest(to: word, among: ["runbook", "part"])
    let isSiteForm = found.form.map(BlockKind.site.allows) ?? false
    errors.report(
      .unexpectedToken, "a file must start with `runbook` or `part`, not \(cursor.shown(found))",
      found.range,
      help: nearest.map { "did you mean `\($0)`?" }
        ?? (isSiteForm
          ? "put declarations inside the runbook's braces, or in site.runbook"
          : "write `runbook NAME \"title\" { … }`"))
    if let nearest { return nearest == "part" ? .part : .runbook }
    errors.lose(from: cursor.index)
    return nil
  }

  /// `(a, g: hosts, s: secret, n: int)`
  private func parameters() -> [ParameterSyntax] {
    var result: [ParameterSyntax] = []
    let open = current
    cursor.mark(.call)
    advance()
    while current.kind != .rightParenthesis {
      if errors.isUnclosedList(open) { return result }
      guard let name = nameParser.valueName("the name of a parameter") else {
        errors.loseList()
        return result
      }
      var parameter = ParameterSyntax(name: name, kind: .value(.string))
      if current.kind == .colon {
        advance()
        let kind = parameterKind()
        parameter.kind = kind ?? parameter.kind
        parameter.isDamaged = kind == nil
      }
      if current.kind == .assign {
        parameter.isDamaged = true
        errors.report(
          .unexpectedToken, "a parameter can't have a default", current.range,
          help: "pass the value in each `use`, or declare an `input` in the runbook")
        advance()
        _ = literalParser.literal()
      }
      result.append(parameter)
      if current.kind == .comma {
        advance()
        cursor.mark(.softBreak)
      } else if current.kind != .rightParenthesis {
        if errors.isUnclosedList(open) { return result }
        errors.expected("`,` or `)`")
        errors.loseList()
        return result
      }
    }
    advance()
    return result
  }

  private func parameterKind() -> ParameterSyntax.Kind? {
    if cursor.isWord("hosts") || cursor.isWord("secret") {
      defer { advance() }
      return cursor.isWord("hosts") ? .hosts : .secret
    }
    return literalParser.type(alsoAllowed: ["hosts", "secret"]).map { .value($0) }
  }

  /// Reports text that follows the end of the file's definition.
  private func trailing(after shown: String) {
    if !errors.hasReportedEnd {
      let isBrace = current.kind == .rightBrace
      errors.report(
        .trailingContent,
        isBrace ? "unmatched `}`" : "unexpected text after the end of \(shown)",
        current.range,
        help: isBrace
          ? "remove it, or look for an extra `}` above"
          : "a file contains one runbook or part; is there an extra `}` above?")
    }
    errors.lose(from: cursor.index)
  }
}
