/// A here-document with a `|`, which may be the script of a shell, as in `sudo -u app bash <<EOF`.
///
/// Such a shell shares its input with its commands, so the lines after a bare `psql` are data, and must stay as they are.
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
    guard let runner = runner(among: outer),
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
    let data: Int = endOfLine(inner.simpleCommands.first(where: \.takesFollowingLines))
    let certain: Int = endOfLine(inner.simpleCommands.first(where: \.mayTakeFollowingLines))
    let doubt: Int? = inner.bars.first { bar in
      let isFiltered: Bool = inner.simpleCommands.first { $0.offset > bar }?.isUsualReader == true
      return bar >= certain && (bar < data) != isFiltered
    }
    let end: Int = min(data, doubt.map { bar in inner.lineEnds.last { $0 <= bar } ?? 0 } ?? data)
    var code: NestedCode = NestedCode(
      range: body.lowerBound..<(script.place(of: end) ?? body.upperBound), runner: runner)
    code.document = form
    code.losesEscapes =
      isInBackticks && (!form.isQuoted || bytes[body].contains(UInt8(ascii: "\\")))
    return (code, doubt.flatMap(script.place))
  }

  /// The shell may also stand behind a `cat`.
  private func runner(among outer: ShellCode) -> NestedCode.Runner? {
    let own: SimpleCommand = outer.simpleCommands[command]
    guard own.words == ["cat"] else { return own.shellOfInput }
    guard
      let next = outer.simpleCommands.dropFirst(command + 1).first(where: {
        $0.offset < body.lowerBound
      }),
      outer.bars.contains(where: { own.offset < $0 && $0 < next.offset })
    else { return nil }
    return next.shellOfInput
  }
}
