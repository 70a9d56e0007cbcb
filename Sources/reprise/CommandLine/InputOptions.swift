import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookSystem

/// The options of `run` and `plan` that give a runbook its inputs and inventory.
struct InputOptions: ParsableArguments {
  @Option(
    name: .customLong("input"),
    help: ArgumentHelp("A value for an input, or @FILE with several; may be repeated.", valueName: "name=value"))
  var inputs: [String] = []

  @Option(help: ArgumentHelp("Override the declared inventory.", valueName: "file"))
  var inventory: String?

  /// - Parameter declared: the runbook's inputs, whose types tell how a file's values are meant.
  func values(for declared: @autoclosure () -> [InputDeclaration] = []) throws(CommandError) -> [String: String] {
    try read(for: declared()).values
  }

  /// The values, and the files that some of them come from.
  func read(
    for declared: @autoclosure () -> [InputDeclaration] = []
  ) throws(CommandError) -> (values: [String: String], files: InputFiles?) {
    var files = InputFiles()
    var values: [String: String] = [:]
    var fromFiles: [String: String] = [:]
    for input in inputs {
      if !input.utf8.contains(UInt8(ascii: "=")), let file = try ArgumentFile.read(input) {
        let read = try InputFile(file).values(for: declared())
        fromFiles.merge(read) { $1 }
        files.names.removeAll { read[$0] != nil }
        // `/dev/stdin` may be a file now, and something else for a later command. A caller's file is not on this machine.
        if Caller.current == nil, TextFile.isFile(file.name), !file.name.hasPrefix("/dev/"), !file.name.hasPrefix("/proc/") {
          files.paths.append(Path.whole(file.name))
          files.names += read.keys.sorted()
        }
        continue
      }
      let parts: [String] = input.pieces(between: "=", maxSplits: 1)
      guard parts.count == 2, !parts[0].isEmpty else {
        throw .usage("--input \(input) has no value", help: "write --input NAME=VALUE")
      }
      let (name, value) = (parts[0], parts[1])
      if values.updateValue(value, forKey: name) != nil {
        throw .usage("--input \(name) is given twice", help: "pass it only once")
      }
    }
    files.names.removeAll { values[$0] != nil }
    return (fromFiles.merging(values) { $1 }, files.paths.isEmpty ? nil : files)
  }
}
