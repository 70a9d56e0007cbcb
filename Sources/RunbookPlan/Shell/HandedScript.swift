/// Code that other code hands to a new shell. That shell has no `-e`, unless the author says so.
package struct HandedScript {
  /// Where it is written.
  package let offset: Int
  package let text: String
  /// The words of the command that starts the shell.
  package let launcher: [String]
  /// Whether it would go on after a failure that its author can't have meant to ignore: that of any line but the last of
  /// a here-document, or that of a `cd`.
  package let goesOn: Bool

  package static func all(in text: String) -> [HandedScript] {
    let bytes: [UInt8] = Array(text.utf8)
    guard bytes.contains("<<".utf8) || bytes.contains("cd ".utf8) else { return [] }
    var scanner: ShellScanner = ShellScanner(bytes)
    (scanner.wantsNestedCode, scanner.wantsSimpleCommands) = (true, true)
    scanner.wantsOnlyPipelines = false
    scanner.run()
    let outer: ShellCode = scanner.found
    func launcher(before offset: Int) -> [String] {
      outer.simpleCommands.last { $0.offset < offset }?.words ?? []
    }
    let words: [HandedScript] = outer.nested.filter { $0.runner != .sameShell }.compactMap { code in
      guard let word = code.word(in: bytes) else { return nil }
      return HandedScript(
        offset: code.range.lowerBound, text: word.text,
        launcher: launcher(before: code.range.lowerBound), goesOn: passesFailedMove(word.text))
    }
    return words
      + outer.documents.compactMap { document in
        guard let shell = document.shell(among: outer) else { return nil }
        let script: String = QuotedWord(document.body, in: bytes, as: document.form).text
        return HandedScript(
          offset: shell.offset, text: script, launcher: shell.words,
          goesOn: hasSeveralLines(script) || passesFailedMove(script))
      }
  }

  private static func scan(_ text: String) -> ShellCode {
    var scanner: ShellScanner = ShellScanner(Array(text.utf8))
    scanner.wantsSimpleCommands = true
    scanner.run()
    return scanner.found
  }

  /// The lines after a command that reads them are its data. A line that ends in an operator continues.
  private static func hasSeveralLines(_ text: String) -> Bool {
    let (code, bytes): (ShellCode, [UInt8]) = (scan(text), Array(text.utf8))
    guard let first = code.simpleCommands.first, !first.takesFollowingLines,
      let last = code.simpleCommands.last
    else { return false }
    return code.lineEnds.contains { end in
      let before: UInt8? = bytes[..<end].last { $0 > 0x20 }
      return first.offset < end && end <= last.offset && before.map("&|".utf8.contains) == false
    }
  }

  private static func passesFailedMove(_ text: String) -> Bool {
    let (commands, bytes): ([SimpleCommand], [UInt8]) = (
      scan(text).simpleCommands, Array(text.utf8)
    )
    return zip(commands, commands.dropFirst()).contains { move, next in
      let between: ArraySlice<UInt8> = bytes[move.offset..<max(move.offset, next.offset)]
      return move.words.first == "cd" && move.words.count > 1 && move.words[1] != "/"
        && !between.contains(where: "&|(`".utf8.contains) && !between.contains("then".utf8)
    }
  }
}
