/// Commands that `|` joins, by their byte offsets in the code.
struct Pipeline: Sendable {
  /// At least two.
  var stages: [Range<Int>]
  var isInBackground: Bool

  var range: Range<Int> { stages[0].lowerBound..<stages[stages.count - 1].upperBound }
}

/// Collects the pipelines from the tokens that `ShellScanner` meets. A compound command is one stage, and has a
/// level of its own for the commands inside it.
struct PipelineFinder {
  private struct Level {
    var stages: [Range<Int>] = []
    var command: Range<Int>?
    /// False between parentheses that hold an array or a pattern.
    var isCode: Bool = true
    /// After `set +o pipefail`, with which the author asks for the status of the last command.
    var isLenient: Bool = false
  }

  /// Inner pipelines come before those around them.
  var found: [Pipeline] = []
  private var levels: [Level] = [Level()]

  var depth: Int { levels.count }
  var isInCode: Bool { level.isCode }
  var isLenient: Bool { level.isLenient }
  var isAfterBar: Bool { !level.stages.isEmpty }

  private var level: Level {
    get { levels[levels.count - 1] }
    _modify { yield &levels[levels.count - 1] }
  }

  /// Adds a word or a redirection to the current command.
  mutating func take(_ range: Range<Int>) {
    level.command = (level.command?.lowerBound ?? range.lowerBound)..<range.upperBound
  }

  /// Takes the first word of a command, which may be a reserved one.
  ///
  /// - Parameter floor: the depth of the command list that is being read, which no word may leave.
  mutating func take(first word: String?, _ range: Range<Int>, floor: Int) {
    switch word {
    case "!", "esac": break
    case "then", "do", "else", "elif": endCommand()
    case "if", "while", "until", "for", "select", "{":
      take(range)
      open()
    case "fi", "done", "}":
      if depth > floor { close(to: depth - 1) }
      take(range)
    default: take(range)
    }
  }

  mutating func takeBar() {
    if let command = level.command { level.stages.append(command) }
    level.command = nil
  }

  /// A pipeline continues on the line after a `|`.
  mutating func endLine() {
    if level.command != nil { endCommand() }
  }

  mutating func endCommand(isInBackground: Bool = false) {
    defer { level.command = nil }
    guard !level.stages.isEmpty else { return }
    if let last = level.command, level.isCode, !level.isLenient {
      found.append(Pipeline(stages: level.stages + [last], isInBackground: isInBackground))
    }
    level.stages = []
  }

  mutating func setPipefail(_ isOn: Bool) { level.isLenient = !isOn }

  mutating func open(isCode: Bool = true) {
    levels.append(Level(isCode: isCode, isLenient: level.isLenient))
  }

  mutating func close(to depth: Int) {
    endCommand()
    levels.removeLast(levels.count - depth)
  }
}
