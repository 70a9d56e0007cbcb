import ArgumentParser
import RunbookApp
import RunbookSystem

/// Whether the command of `exec` gets standard input.
struct StandardInputOptions: ParsableArguments {
  @Flag(
    name: .customLong("stdin"), inversion: .prefixedNo,
    help:
      "Send standard input to every host, or leave it alone. By default it is sent unless the caller may be reading it."
  )
  var isSent: Bool?

  func input(for code: String) throws(CommandError) -> PipedInput? {
    if let isSent { return isSent ? try PipedInput.read() : nil }
    let use: StandardInput.Use = StandardInput.use
    if use == .own, let input = try PipedInput.read() { return input }
    let help: String = "add --stdin to send standard input, or --no-stdin to run without it"
    // A warning would come too late for an emptied file, and a shell would succeed with nothing run.
    if Self.needsInput(code) {
      throw .usage("the command needs input, and would get none; nothing was run", help: help)
    }
    if use == .unclear {
      Output.error.write(
        "warning: the command gets no input: a loop or script may be reading it\n  = help: \(help)\n"
      )
    }
    return nil
  }

  /// Whether one of its commands is known to work on standard input alone, and the script itself supplies none.
  private static func needsInput(_ code: String) -> Bool {
    let bare: String = code.replacing(/'[^']*'|"(?:[^"\\]|\\.)*+"/, with: "_").replacing(
      "||", with: ";")
    guard !bare.contains("<") else { return false }
    let program: Regex<Substring> = /^\s*(?:sudo\s+(?:-[ug]\s+\S+\s+|-\S+\s+)*)?(?:[^\s>]*\/)?/
    let readers: [Regex<Substring>] = [
      /^(?:tee\s|cat\s*(?:-\s*)?>|dd\s(?!.*if=)|chpasswd\b|crontab\s+-\s*$)/,
      /^(?:ba)?sh(?:\s+-[esux]+)*\s*$/,
      /^(?:psql|mysql)(?:\s+(?!-\w*[ceflV]|--|\$)\S+)*\s*$/,
    ]
    return bare.prefix { $0 != "|" }.split { ";&\n(){}".contains($0) }.contains { command in
      let words: String = String(command).replacing(program, with: "", maxReplacements: 1)
      return readers.contains { words.contains($0) }
    }
  }
}
