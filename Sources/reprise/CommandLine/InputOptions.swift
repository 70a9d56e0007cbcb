import ArgumentParser
import RunbookApp
import RunbookCore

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
    var values: [String: String] = [:]
    var fromFiles: [String: String] = [:]
    for input in inputs {
      if !input.utf8.contains(UInt8(ascii: "=")), let file = try ArgumentFile.read(input) {
        fromFiles.merge(try InputFile(file).values(for: declared())) { $1 }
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
    return fromFiles.merging(values) { $1 }
  }
}
