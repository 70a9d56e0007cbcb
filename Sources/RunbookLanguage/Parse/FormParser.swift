import RunbookPlan

/// Finds the next form of a block, and reports misspelt or misplaced ones.
struct FormParser: Grammar {
  let parser: Parser

  /// The next form, or nil at the end of the block. A misspelt keyword is reported and treated as the
  /// intended one. Anything else is reported and skipped.
  func nextForm(in kind: BlockKind, isDamaged: inout Bool) -> Keyword? {
    while true {
      switch current.kind {
      case .end, .rightBrace: return nil
      case _ where current.isDamaged:
        isDamaged = true
        errors.lose(current)
        advance()
        errors.recover()
      case .word:
        if let form = cursor.currentForm {
          if form == .if, kind.allows(.step), !cursor.isWord("interrupted", next) {
            isDamaged = true
            reportMisplaced(form, in: kind)
            errors.lose(current)
            advance()
            skipNameless()
            continue
          }
          cursor.mark(.item)
          let isInner = kind == .step || kind == .rollback || kind == .write || kind == .upload
          let isRemoval = kind == .write && form == .no && cursor.isWord("line", next)
          if isInner, !kind.allows(form), !isRemoval, braceParser.isUnclosed() {
            isDamaged = true
            return nil
          }
          return form
        }
        isDamaged = true
        let word = cursor.text(current)
        let help = helpForForgotten(in: kind)
        let near = help == nil ? kind.nearestForm(to: word) : nil
        let meant =
          near == .no ? "no rollback" : near == .keep ? "keep nothing" : near?.word.description
        errors.report(
          .unknownForm, "`\(word)` is not a keyword in \(kind.shown)", current.range,
          help: help ?? meant.map { "did you mean `\($0)`?" } ?? listing(kind))
        if let near { return near }
        errors.lose(current)
        advance()
        if help != nil, kind.allows(.step) {
          skipNameless()
        } else {
          errors.recover(to: kind)
        }
      case .string, .code, .fence, .integer, .duration, .leftBrace, .leftParenthesis,
        .rightParenthesis, .leftBracket, .rightBracket, .percentage, .comma, .colon, .assign,
        .equal, .unequal, .less, .lessOrEqual,
        .greater, .greaterOrEqual:
        isDamaged = true
        let isBare = (current.kind == .code || current.kind == .fence) && kind == .step
        errors.report(
          .unexpectedToken, "expected a keyword in \(kind.shown), found \(cursor.shown(current))",
          current.range,
          help: isBare ? "put `run`, `check` or another keyword before it" : listing(kind))
        if current.kind == .leftBrace {
          advance()
          braceParser.skipBlock()
        } else {
          errors.lose(current)
          advance()
        }
        errors.recover()
      }
    }
  }

  /// Help for a word whose keyword was forgotten; nil if the keyword can't be guessed.
  private func helpForForgotten(in kind: BlockKind) -> String? {
    let before = cursor.tokens[max(0, cursor.index - 1)]
    if before.kind == .code, before.end == current.start, !kind.allows(.step) {
      return "code ends at the next backtick; use `$(…)` for command substitution"
    }
    if cursor.isWord("of"), next.kind == .leftBrace { return "write `first of`" }
    if kind == .step, cursor.isWord("not") || checkParser.checkWord(current) != nil {
      return "write `check`, `require` or `unless` before it"
    }
    let beginsHeader =
      next.kind == .leftBrace
      || cursor.isWord("on", next) || cursor.isWord("after", next) || cursor.isWord("when", next)
    guard kind.allows(.step), beginsHeader, !next.isFirstOnLine,
      next.kind != .leftBrace || kind.nearestForm(to: cursor.text(current)) != .parallel
    else { return nil }
    return "write `step \(cursor.text(current))`"
  }

  /// Skips a statement whose keyword is missing. Its block is still parsed, to report the mistakes in it;
  /// normal parsing resumes after the block.
  private func skipNameless() {
    let start = cursor.index
    while current.kind != .leftBrace, current.kind != .rightBrace, current.kind != .end,
      !cursor.beginsForm
    {
      advance()
    }
    if current.kind == .leftBrace {
      let first = next.form
      if let first, BlockKind.phase.allows(first) {
        _ = blockParser.block(.phase, title: "this")
      } else {
        let lost = StepSyntax(
          keyword: current.range, name: Name(text: "", range: current.range), documentation: "")
        stepParser.stepBody(of: lost)
      }
    }
    for token in cursor.tokens[start..<cursor.index] { errors.lose(token) }
  }

  private func listing(_ kind: BlockKind) -> String {
    "\(kind.shown) can contain \(kind.forms.map(\.shown).joined(separator: ", "))"
  }

  func reportMisplaced(_ form: Keyword, in kind: BlockKind) {
    errors.report(
      .misplacedForm, "\(form.shown) is not allowed in \(kind.shown)", current.range,
      help: placeHelp(form, in: kind))
  }

  private func placeHelp(_ form: Keyword, in kind: BlockKind) -> String {
    switch kind {
    case .part where form == .input: return "make it a parameter of the part: `part NAME(…)`"
    case .part where form == .inventory: return "declare it in the runbook or in site.runbook"
    case .parallel where form == .hosts: return "select the hosts before the `parallel` block"
    case .alternatives where form == .step: return "put the step in a phase of its own"
    case .step where form.isStatement: return "a step can't contain statements; close it first"
    case .runbook, .part, .site, .phase, .rolling, .forEach, .parallel, .alternatives, .step,
      .rollback,
      .write, .upload:
      break
    }
    switch form {
    // Outside a step, `if` is probably meant as a condition.
    case .if: return "for a condition, write `when EXPRESSION` in the header of a step or phase"
    case .inventory, .input, .report: return "it belongs at the top level of the runbook"
    case .secret, .hosts, .shell, .lock: return "it belongs at the top level of the file"
    case .notify: return "it belongs in site.runbook, or at the top level of the runbook"
    case .step, .phase, .use, .parallel, .rolling, .first, .for:
      return "statements belong in a runbook, a part, a phase or a block"
    case .on: return "it belongs in a runbook, a phase, a `rolling` block or a step"
    case .require, .unless, .run, .write, .stash, .upload, .download, .reboot, .reconnect, .confirm,
      .check, .rollback, .no, .point, .ask,
      .output, .keep, .retry, .timeout:
      return "it belongs in a step"
    case .as: return "it belongs in a step, or in a block to cover all its steps"
    case .apply: return "it belongs in a phase, or in a step that changes files"
    case .content, .line: return "it belongs in a `write` block"
    case .mode, .owner, .parents, .validate: return "it belongs in a `write` or `upload` block"
    }
  }

  func reportRepeated(_ form: Keyword, _ range: SourceRange, in place: String) {
    errors.report(
      .repeatedForm, "\(form.shown) appears twice in \(place)", range, help: "keep one of them")
  }
}

extension BlockKind {
  /// The form that a misspelt word was meant to be.
  func nearestForm(to word: String) -> Keyword? {
    // Two letters are too few to guess from.
    if word.utf8.count < 3 { return nil }
    // Without this, `norollback` would be corrected to `rollback`.
    if allows(.no) {
      let fused = word.filter { $0 != "-" && $0 != "_" }
      let near = Suggestion.nearest(to: fused, among: [Self.fused, "rollback"])
      if fused == Self.fused || near == Self.fused { return .no }
    }
    return Suggestion.nearest(to: word, among: forms.lazy.map(\.word.description)).flatMap(
      Keyword.named)
  }

  private static let fused = "norollback"
}
