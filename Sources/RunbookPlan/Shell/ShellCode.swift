/// The variables that shell code reads and sets, and the constructs that can hide a failing exit status.
///
/// The scan is approximate: it follows quotes, expansions, here-documents and command substitution, but not
/// the meaning of commands. Offsets are in bytes of the code's text.
package struct ShellCode: Sendable {
  package struct Read: Sendable {
    package var name: String
    package var offset: Int
  }
  /// `$name` and `${name}` outside of single quotes; not `${name:-…}` and its like.
  package var reads: [Read] = []
  /// Variables that the code itself assigns.
  package var assigned: [String] = []
  /// `!` before a command, except in the condition of an `if` or a loop.
  package var negations: [Int] = []
  /// `|` between commands.
  package var bars: [Int] = []
  /// The pipelines that `StrictPipelines` can rewrite.
  var pipelines: [Pipeline] = []
  /// The starts of those that it can't.
  package var obscurePipelines: [Int] = []
  /// The words with a `|` that it has a shell run.
  var nested: [NestedCode] = []
  /// The commands that print a pipeline into a shell.
  var printedPipelines: [Int] = []
  /// Collected only where a shell may read a script from its input.
  var simpleCommands: [SimpleCommand] = []
  var documents: [ScriptDocument] = []
  /// The `|` in the here-documents of shells that may be data for an earlier command.
  package var doubtfulBars: [Int] = []
  /// The lines that were meant to end a here-document, and that a space or tab turns into its text.
  package var paddedDelimiters: [Int] = []
  /// Whether it has bash run a pipeline's last command in the main process.
  var setsLastPipe: Bool = false
  /// The file descriptors that its redirections name.
  var descriptors: Set<Int> = []
  /// The first construct that needs bash.
  package var bashSyntax: BashSyntax?
  /// Whether `eval`, `source` or `.` may set any name.
  package var setsAnything = false
  /// Whether `eval`, or a computed name such as `"${1}_deploy"`, may call any function.
  package var callsAnything: Bool = false
  /// The offset after each line break that is outside all quotes, brackets, here-documents and `case` commands.
  package var lineEnds: [Int] = []
  /// The `NAME=VALUE` words that are outside these too.
  package var assignments: [(name: String, range: Range<Int>)] = []
  /// The functions that it declares, inner ones before those around them.
  package var functions: [Function] = []
  /// The first word of each command. Collected only with `wantsCommands`.
  package var commands: [Command] = []

  package struct Command: Sendable {
    package var name: String
    package var offset: Int
    /// Whether it is outside all functions and substitutions, so that it runs and prints with the
    /// code itself.
    package var isOutside: Bool
  }

  package struct Function: Sendable {
    package var name: String
    /// From its name to the end of its body.
    package var range: Range<Int>
  }

  package init(_ text: String, wantsCommands: Bool = false) {
    var scanner = ShellScanner(Array(text.utf8))
    scanner.wantsCommands = wantsCommands
    scanner.wantsNestedCode = text.hasByte { $0 == UInt8(ascii: "|") }
    scanner.wantsSimpleCommands =
      scanner.wantsNestedCode && ["<<", "echo ", "printf "].contains { scanner.bytes.contains($0.utf8) }
    scanner.run()
    self = scanner.found
    for document in scanner.found.documents {
      guard let (code, doubt) = document.code(among: scanner.found, in: scanner.bytes) else { continue }
      nested.append(code)
      if let doubt { doubtfulBars.append(doubt) }
    }
    for (position, command) in simpleCommands.enumerated() {
      if let word = command.hereString, let runner = command.shellOfInput {
        nested.append(NestedCode(range: word, runner: runner))
      }
      // What `echo` prints of a backslash differs between the shells, so such code can't be rewritten.
      if ["echo", "printf"].contains(command.words[0]), self.command(after: position)?.shellOfInput != nil,
        command.words.contains(where: Self.spellsPipeline)
      {
        printedPipelines.append(command.offset)
      }
    }
    pipelines = scanner.pipelines.found
    obscurePipelines += pipelines.filter { $0.stages.count > StrictPipelines.mostStages }.map(\.range.lowerBound)
    for code in nested {
      guard let word = code.word(in: scanner.bytes) else { continue }
      let inner: ShellCode = ShellCode(word.text)
      doubtfulBars += inner.doubtfulBars.compactMap(word.place)
      if !inner.obscurePipelines.isEmpty || code.losesEscapes && !inner.pipelines.isEmpty {
        obscurePipelines.append(code.range.lowerBound)
      }
    }
  }

  private static func spellsPipeline(_ word: String) -> Bool {
    let bytes: [UInt8] = Array(word.utf8)
    return QuotedWord(bytes.indices, in: bytes).map { !ShellCode($0.text).pipelines.isEmpty } == true
  }

  /// For each pipeline whose status `StrictPipelines` may change: the commands that it joins.
  package var pipelineStages: [[Range<Int>]] { pipelines.map(\.stages) }

  package var hasBackgroundPipeline: Bool { pipelines.contains(where: \.isInBackground) }

  /// The code that it has a shell run, with the offset of each such word.
  package func nestedCode(in text: String) -> [(offset: Int, text: String)] {
    nested.compactMap { code in code.word(in: Array(text.utf8)).map { (code.range.lowerBound, $0.text) } }
  }

  init() {}

  private static let everywhere: Set<String> = [
    "HOME", "HOSTNAME", "IFS", "LANG", "LOGNAME", "OLDPWD", "PATH", "PPID", "PWD", "RANDOM",
    "SECONDS",
    "SHELL", "TERM", "TMPDIR", "UID", "USER",
  ]

  /// Non-standard upper-case variables that the code reads but does not set. They come from the
  /// author's shell.
  package static func foreignVariables(_ text: String) -> [String] {
    let code = ShellCode(text)
    if code.setsAnything { return [] }
    var found: [String] = []
    for name in code.reads.map(\.name)
    where name == name.uppercased() && name.contains(where: \.isLetter)
      && !everywhere.contains(name)
      && !code.assigned.contains(name) && !found.contains(name)
    {
      found.append(name)
    }
    return found
  }

  package static let shells: Set<String> = ["sh", "bash", "dash", "ash", "ksh", "mksh", "zsh"]

  /// The command of a `#!` line, and whether it is a shell.
  package static func interpreter(of text: String) -> (command: String?, isShell: Bool) {
    guard text.utf8.first == UInt8(ascii: "#"), text.hasPrefix("#!") else { return (nil, true) }
    let line = text.dropFirst(2).prefix { $0 != "\n" }
    let words = line.split(separator: " ").map(String.init)
    guard let first = words.first else { return (nil, true) }
    var program = base(first)
    if program == "env" || program == "busybox" {
      program = words.dropFirst().first { !$0.hasPrefix("-") && !$0.contains("=") && base($0) != "busybox" }.map(base) ?? program
    }
    return (words.joined(separator: " "), shells.contains(program))
  }

  /// The name of the shell that runs the code: what its `#!` line names, else `usual`; nil for a program
  /// that is no shell.
  package static func shell(of text: String, or usual: String = "sh") -> String? {
    let (command, isShell) = interpreter(of: text)
    guard isShell else { return nil }
    let words = (command ?? usual).split { $0 == " " || $0 == "/" }.map(String.init)
    return words.first(where: shells.contains)
  }

  /// The offset of a `#!` that has only whitespace before it, which makes it ineffective.
  package static func lateInterpreter(of text: String) -> Int? {
    guard let first = text.utf8.first, first <= 0x20 else { return nil }
    let blanks = text.utf8.prefix { $0 <= 0x20 }.count
    let rest = text.utf8.dropFirst(blanks)
    // An ignored `#!/bin/sh` is harmless: `sh` is the default.
    return rest.starts(with: "#!".utf8) && !rest.starts(with: "#!/bin/sh".utf8) ? blanks : nil
  }

  private static func base(_ path: String) -> String {
    path.split(separator: "/").last.map(String.init) ?? path
  }
}

extension String {
  /// Whether any byte satisfies the condition. Searches the string's storage directly if it can, for speed.
  package func hasByte(_ condition: (UInt8) -> Bool) -> Bool {
    utf8.withContiguousStorageIfAvailable { $0.contains(where: condition) }
      ?? utf8.contains(where: condition)
  }
}
