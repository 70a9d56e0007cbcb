import ArgumentParser
import RunbookApp
import RunbookDrafting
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
    if InputReaders.occur(in: code) {
      throw .usage("the command needs input, and would get none; nothing was run", help: help)
    }
    if [.unclear, .callers].contains(use), InputReaders.mayEmptyFile(code) {
      throw .usage(
        "the command writes a file, and a loop or script may be reading its input; nothing was run",
        help: help)
    }
    if use == .unclear {
      Output.error.write(
        "warning: the command gets no input: a loop or script may be reading it\n  = help: \(help)\n"
      )
    }
    return nil
  }
}
