/// A here-document with a `|`, which may be the script of a shell, as in `sudo -u app bash <<EOF`.
///
/// Such a shell shares its input with its commands, so the lines after a bare `psql` may be data, and a `|` there is in doubt.
/// Any unknown program may read them too. After one, only a `|` into a well-known filter is taken for a pipeline.
struct ScriptDocument: Sendable {
  /// The position of the command that gets it, in `ShellCode.simpleCommands`.
  let command: Int
  let body: Range<Int>
  let form: QuotedWord.Document
  let isInBackticks: Bool

  /// The part that is code, and the first line that could be either. Nil if no shell reads the document.
  func code(among outer: ShellCode, in bytes: [UInt8]) -> (code: NestedCode, doubt: Int?)? {
    // Each level of documents reads the text again.
    guard let runner = shell(among: outer)?.shellOfInput,
      bytes[body].ranges(of: "<<".utf8).count < ShellScanner.depthLimit
    else { return nil }
    let script: QuotedWord = QuotedWord(body, in: bytes, as: form)
    var scanner: ShellScanner = ShellScanner(Array(script.text.utf8))
    scanner.wantsSimpleCommands = true
    scanner.run()
    let (inner, text): (ShellCode, [UInt8]) = (scanner.found, scanner.bytes)
    func endOfLine(_ command: SimpleCommand?) -> Int {
      command.flatMap { command in inner.lineEnds.first { $0 > command.offset } } ?? text.count
    }
    // The `read` of a loop may have its input from before the loop or after it.
    let loopsHaveInput: Bool = script.text.contains(#/\|\s*while |done\s*</#)
    let data: Int = endOfLine(
      inner.simpleCommands.first {
        $0.takesFollowingLines || $0.words.first == "read" && !$0.hasInput && !loopsHaveInput
      })
    let certain: Int = endOfLine(inner.simpleCommands.first(where: \.mayTakeFollowingLines))
    let doubt: Int? = inner.bars.first { bar in
      let isFiltered: Bool = inner.simpleCommands.first { $0.offset > bar }?.isUsualReader == true
      return bar >= data || bar >= certain && !isFiltered
    }
    let end: Int = min(data, doubt.map { bar in inner.lineEnds.last { $0 <= bar } ?? 0 } ?? data)
    var code: NestedCode = NestedCode(
      range: body.lowerBound..<(script.place(of: end) ?? body.upperBound), runner: runner)
    code.document = form
    code.losesEscapes =
      isInBackticks && (!form.isQuoted || bytes[body].contains(UInt8(ascii: "\\")))
    return (code, doubt.flatMap(script.place))
  }

  /// The command that takes it for a script, which may also stand behind a `cat`.
  func shell(among outer: ShellCode) -> SimpleCommand? {
    let own: SimpleCommand = outer.simpleCommands[command]
    let reader: SimpleCommand? = own.words == ["cat"] ? outer.command(after: command) : own
    return reader?.shellOfInput != nil && (reader?.offset ?? 0) < body.lowerBound ? reader : nil
  }
}

extension ShellCode {
  /// The command that reads the output of the one at this position in `simpleCommands`.
  func command(after position: Int) -> SimpleCommand? {
    guard let next = simpleCommands.dropFirst(position + 1).first,
      bars.contains(where: { simpleCommands[position].offset < $0 && $0 < next.offset })
    else { return nil }
    return next
  }
}
