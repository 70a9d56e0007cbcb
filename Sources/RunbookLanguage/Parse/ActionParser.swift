import RunbookPlan

/// What a step does: `run`, `write`, `stash`, `upload`, `confirm`.
struct ActionParser: Grammar {
  let parser: Parser

  /// - Parameter parse: reads what follows the action's keyword.
  func action(
    into step: StepSyntax, _ parse: (SourceRange) -> ActionSyntax?
  ) -> Bool {
    let keyword = current.range
    advance()
    guard let action = parse(keyword) else { return false }
    if let first = step.action {
      if first.keyword != keyword, cursor.formWord(first.keyword) != cursor.formWord(keyword) {
        errors.report(
          .severalActions, "a step can have only one action", keyword,
          help: "move it to its own step, so that each action is checkpointed",
          notes: [.init(text: "the first one", place: Place(file, first.keyword))])
      }
    } else {
      step.action = action
    }
    return true
  }

  /// `run CODE`
  func run(_ keyword: SourceRange) -> ActionSyntax? {
    codeParser.requiredCode("code").map { .run($0, keyword: keyword) }
  }

  /// `confirm "QUESTION" [by …]`
  func confirm(_ keyword: SourceRange) -> ActionSyntax? {
    guard let text = stringParser.requiredString("the question") else { return nil }
    var by: AnswererSyntax?
    var options = FormOptions("by")
    while optionParser.option(&options) != nil {
      by = answerers()
      if by == nil { return nil }
    }
    return .confirm(text, by: by, keyword: keyword)
  }

  /// `ask NAME: TYPE [= DEFAULT] "QUESTION" [by …]`
  func ask(_ keyword: SourceRange, in step: StepSyntax) -> ActionSyntax? {
    guard let name = nameParser.valueName("the name of the answer") else { return nil }
    guard current.kind == .colon else {
      errors.expected("`:` and a type", help: "write `ask \(name.text): string \"…\"`")
      return nil
    }
    advance()
    guard let type = literalParser.type() else { return nil }
    var answer = OutputSyntax(name: name, type: type)
    if current.kind == .assign {
      advance()
      guard let value = literalParser.literal() else {
        errors.expected("a default")
        return nil
      }
      (answer.defaultValue, answer.isUntyped) = (value, value.isDamaged)
    }
    guard case .confirm(let text, let by, _)? = confirm(keyword) else { return nil }
    step.outputs.insert(answer, at: 0)
    return .ask(text, by: by, keyword: keyword)
  }

  /// `upload "LOCAL" to "PATH" [without "PATTERN", …] [{ [mode "0644"] [owner "u:g"] }]`
  func upload(_ keyword: SourceRange) -> ActionSyntax? {
    guard let local = stringParser.requiredString("the file to copy"), optionParser.require("to"),
      let path = stringParser.requiredString("the destination path")
    else { return nil }
    var manner = WriteSyntax(keyword: keyword, path: path)
    var options = FormOptions("without")
    while optionParser.option(&options) != nil {
      while let pattern = stringParser.requiredString("a pattern such as \"*.pyc\"") {
        manner.leftOut.append(pattern)
        guard current.kind == .comma else { break }
        advance()
        cursor.mark(.softBreak)
      }
    }
    if current.kind == .leftBrace {
      _ = braceParser.braces(.upload, title: "`upload`") {
        writeForms(of: &manner, in: .upload)
      }
    }
    return .upload(local, to: manner)
  }

  /// `download "PATH" to "LOCAL"`
  func download(_ keyword: SourceRange) -> ActionSyntax? {
    guard let path = stringParser.requiredString("the file to copy"), optionParser.require("to"),
      let local = stringParser.requiredString("a path on this machine")
    else { return nil }
    return .download(path, to: local, keyword: keyword)
  }

  /// `reboot [CODE] [within D]`
  func reboot(_ keyword: SourceRange) -> ActionSyntax? {
    let code = cursor.beginsCode() ? codeParser.code() : nil
    var within: AmountSyntax?
    var options = FormOptions("within")
    while optionParser.option(&options) != nil {
      within = literalParser.time("a duration")
      if within == nil { return nil }
    }
    return .reboot(code, within: within, keyword: keyword)
  }

  private func answerers() -> AnswererSyntax? {
    var by = AnswererSyntax()
    if cursor.isWord("another") {
      by.isAnother = true
      advance()
      guard cursor.isWord("of"), !current.isFirstOnLine else { return by }
      advance()
    }
    repeat {
      if !by.names.isEmpty {
        advance()
        cursor.mark(.softBreak)
      }
      guard let name = stringParser.requiredString("the name of a person, or `another`") else {
        return nil
      }
      by.names.append(name)
    } while current.kind == .comma
    return by
  }

  /// `stash "GLOB" … [to "DIR"]`
  func stash(_ keyword: SourceRange) -> ActionSyntax? {
    guard let first = stringParser.requiredString("a path to stash") else { return nil }
    var globs = [first]
    while current.kind == .string || current.kind == .comma {
      if current.kind == .comma {
        errors.report(
          .unexpectedToken, "paths are separated by spaces", current.range, help: "remove the `,`")
        advance()
        continue
      }
      cursor.mark(.softBreak)
      globs.append(stringParser.string())
    }
    var directory: StringSyntax?
    var options = FormOptions("to")
    while optionParser.option(&options) != nil {
      directory = stringParser.requiredString("a directory")
    }
    return .stash(globs, to: directory, keyword: keyword)
  }

  /// `write "PATH" { content CODE-or-"text" [mode "0644"] [owner "u:g"] }`
  func write(_ keyword: SourceRange) -> ActionSyntax? {
    guard let path = stringParser.requiredString("the path of a file") else { return nil }
    var write = WriteSyntax(keyword: keyword, path: path)
    let range = braceParser.braces(.write, title: "`write`") {
      writeForms(of: &write, in: .write)
    }
    if range == nil { write.isDamaged = true }
    return .write(write)
  }

  private func writeForms(of write: inout WriteSyntax, in kind: BlockKind) {
    var seen = KeywordSet()
    while let form = formParser.nextForm(in: kind, isDamaged: &write.isDamaged) {
      let isRemoval = kind == .write && form == .no && cursor.isWord("line", next)
      if isRemoval { advance() }
      let form = isRemoval ? .line : form
      guard kind.allows(form) else {
        write.isDamaged = true
        formParser.reportMisplaced(form, in: kind)
        stepParser.skip(form)
        continue
      }
      var edits: [WriteSyntax.Edit] = []
      if form == .line, case .lines(let earlier)? = write.content { edits = earlier }
      if !seen.insert(form), form != .line {
        formParser.reportRepeated(
          form, current.range, in: "this `\(cursor.formWord(write.keyword))`")
      } else if form == .line || form == .content, write.content != nil, edits.isEmpty {
        errors.report(
          .repeatedForm, "a `write` can't have both `content` and `line`", current.range,
          help: "keep one of them")
      }
      let keyword: SourceRange = current.range
      advance()
      if form == .parents {
        write.parents = .init(
          keyword: keyword, mode: current.kind == .string ? stringParser.string() : nil)
      } else if form == .validate {
        write.validate = codeParser.requiredCode("code")
      } else if form == .line {
        if let edit = line(isRemoval: isRemoval) {
          write.content = .lines(edits + [edit])
        } else {
          write.isDamaged = true
        }
      } else if form == .mode {
        write.mode = stringParser.requiredString("a file mode such as \"0644\"")
      } else if form == .owner {
        write.owner = stringParser.requiredString("an owner such as \"user:group\"")
      } else if cursor.beginsCode() {
        write.content = .code(codeParser.code())
      } else if cursor.isWord("from"), !current.isFirstOnLine {
        write.content = contentOfFile()
        if write.content == nil { write.isDamaged = true }
      } else {
        let text = stringParser.requiredString("code or a string")
        if text == nil { write.isDamaged = true }
        write.content = text.map { .text($0) }
      }
    }
  }

  /// `line "TEXT" [matching "REGEX"] [before "REGEX"]`, `no line "TEXT"` or `no line matching "REGEX"`, then `[in section "NAME"]`.
  /// `line` also takes `create`.
  private func line(isRemoval: Bool) -> WriteSyntax.Edit? {
    var edit = WriteSyntax.Edit(isRemoval: isRemoval)
    if !isRemoval || !cursor.isWord("matching") {
      edit.text = stringParser.requiredString(isRemoval ? "the line, or `matching`" : "the line")
      if edit.text == nil { return nil }
    }
    var options =
      isRemoval ? FormOptions("matching", "in") : FormOptions("matching", "before", "in", "create")
    while let option = optionParser.option(&options) {
      if option.name == "matching" {
        edit.pattern = stringParser.requiredString("a regular expression")
      } else if option.name == "create" {
        edit.creates = true
      } else if option.name == "before" {
        edit.before = stringParser.requiredString("a regular expression")
      } else if optionParser.require("section") {
        edit.section = stringParser.requiredString("the name of a section")
      }
    }
    return edit
  }

  /// `content from file "F" [with NAME, …]`, or the same with `template`
  private func contentOfFile() -> WriteSyntax.Content? {
    advance()
    guard let kind = optionParser.oneOf(["file", "template"]),
      let path = stringParser.requiredString("a file beside the runbook")
    else {
      return nil
    }
    var names: [Name] = []
    var content: WriteSyntax.Content {
      kind == "file" ? .file(path, names: names) : .template(path, names: names)
    }
    guard cursor.isWord("with"), !current.isFirstOnLine else { return content }
    repeat {
      advance()
      guard cursor.isName() else {
        errors.expected("a name to substitute in the file", help: "write it without `$`")
        break
      }
      names.append(Name(text: cursor.text(current), range: current.range))
      advance()
    } while current.kind == .comma
    return content
  }
}
