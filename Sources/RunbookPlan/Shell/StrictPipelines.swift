/// Rewrites shell code so that a command which fails before a `|` fails its pipeline, unless its reader had already
/// finished.
///
/// Each command of a pipeline runs in a subshell whose parent reports its status to a judge, and holds both pipes open
/// until then. So a reader that waits for the end of its input reports after its writer, and a writer that meets a
/// closed pipe reports after its reader. The order of the reports is the rule. This needs only POSIX sh, and adds no line.
/// The same is done inside each word or here-document that the code hands to a shell; see `NestedCode`.
package enum StrictPipelines {
  /// The judge keeps one bit for each command.
  static let mostStages: Int = 60
  /// Other shells run a pipeline's last command in the main process, which code may rely on.
  package static let shells: Set<String> = ["sh", "dash", "ash", "bash"]

  /// - Parameter interpreter: the command that runs the code; nil for `sh`.
  package static func rewriting(_ text: String, interpreter: String? = nil) -> String {
    guard text.hasByte({ $0 == UInt8(ascii: "|") }),
      let shell = ShellCode.shell(of: "#!" + (interpreter ?? "sh")), shells.contains(shell)
    else { return text }
    guard let insertions = insertions(into: text, for: .shell(shell), avoiding: []) else {
      return
        "echo 'code with a pipeline must leave two of the descriptors 3 to 9 unused' >&2;exit 126"
    }
    if insertions.isEmpty { return text }
    let bytes: [UInt8] = Array(text.utf8)
    var (result, copied): ([UInt8], Int) = ([], 0)
    for insertion in insertions.sorted(by: { $0.offset < $1.offset }) {
      result += bytes[copied..<insertion.offset]
      result += insertion.text.utf8
      copied = insertion.offset
    }
    return String(decoding: result + bytes[copied...], as: UTF8.self)
  }

  /// Nil if the code leaves no descriptors for the judge.
  ///
  /// - Parameter inherited: the descriptors of the code around this code.
  private static func insertions(
    into text: String, for runner: NestedCode.Runner, avoiding inherited: Set<Int>
  ) -> [CodeInsertion]? {
    let bytes: [UInt8] = Array(text.utf8)
    let code: ShellCode = ShellCode(text, wantsCommands: true)
    let used: Set<Int> = inherited.union(code.descriptors)
    var pipelines: [Pipeline] = judged(code, in: bytes)
    var found: [CodeInsertion] = []
    if code.setsLastPipe {
      let count: Int = pipelines.count
      pipelines.removeAll { endsInMainShell($0, of: code, in: bytes) }
      // No judge can stand behind the main shell, so bash's own option has to do.
      if pipelines.count < count, runner == .shell("bash"), !text.contains("PIPESTATUS") {
        found.append(CodeInsertion(offset: 0, text: "set -o pipefail;"))
      }
    }
    for nested in code.nested where !nested.losesEscapes {
      let isSame: Bool = nested.runner == .sameShell
      guard !(isSame && code.setsLastPipe),
        let word = nested.word(in: bytes)
      else {
        continue
      }
      guard
        let inner = insertions(
          into: word.text, for: isSame ? runner : nested.runner, avoiding: used)
      else { return nil }
      let placeholder: String? = nested.placeholder.flatMap { QuotedWord($0, in: bytes)?.text }
      if let placeholder, inner.contains(where: { $0.text.contains(placeholder) }) { continue }
      found += inner.map(word.written)
    }
    if pipelines.isEmpty { return found }
    let free: [Int] = [7, 6, 8, 5, 4, 3, 9].filter { !used.contains($0) }
    guard free.count >= 2 else { return nil }
    let wrapping: PipelineWrapping = PipelineWrapping(
      reports: free[0], output: free[1], mayBeZsh: runner == .loginShell)
    return found
      + pipelines.flatMap {
        wrapping.insertions(for: runner == .shell("bash") ? $0.afterTime(in: bytes) : $0)
      }
  }

  /// Leaves out the pipelines whose processes the code itself looks at, since the judge would stand in the way. So it does
  /// with one that has a variable of the outer code for a command, since that may hold several commands.
  private static func judged(_ code: ShellCode, in bytes: [UInt8]) -> [Pipeline] {
    if code.pipelines.isEmpty { return [] }
    let jobs: BackgroundJobs? =
      code.hasBackgroundPipeline ? BackgroundJobs(of: code, in: bytes) : nil
    let ends: [Int] = code.pipelines.map(\.range.upperBound).sorted()
    let reads: [Int] = ["$PIPESTATUS", "${PIPESTATUS", "PIPESTATUS["]
      .flatMap { bytes.ranges(of: $0.utf8) }.map(\.lowerBound)
    let inspected: Set<Int> = Set(reads.compactMap { read in ends.last { $0 <= read } })
    return code.pipelines.filter {
      (!$0.isInBackground || jobs?.isJudged($0) == true)
        && $0.stages.count <= mostStages && !inspected.contains($0.range.upperBound)
        && !reads.contains(where: $0.range.contains)
        && !bytes[$0.stages[0]].prefix { $0 > 0x20 }.elementsEqual("jobs".utf8)
        && !$0.isComputed(in: bytes)
    }
  }

  /// The builtins that may change the shell without naming a variable.
  private static let shellChanges: Set<String> = [
    "read", "mapfile", "readarray", "cd", "set", "exit", "return", "break", "continue",
  ]

  /// Whether it matters that `lastpipe` runs the pipeline's last command in the main process.
  private static func endsInMainShell(_ pipeline: Pipeline, of code: ShellCode, in bytes: [UInt8])
    -> Bool
  {
    let text: String = String(
      decoding: bytes[pipeline.stages[pipeline.stages.count - 1]], as: UTF8.self)
    let last: ShellCode = ShellCode(text, wantsCommands: true)
    guard last.commands.count == 1, last.assigned.isEmpty, !last.setsAnything else { return true }
    let name: String = last.commands[0].name
    return shellChanges.contains(name) || code.functions.contains { $0.name == name }
  }
}

/// Text to add to code, before the byte at an offset.
struct CodeInsertion {
  let offset: Int
  let text: String
}

extension Pipeline {
  fileprivate func isComputed(in bytes: [UInt8]) -> Bool {
    stages.contains { stage in
      bytes[stage].prefix { !" \t\n".utf8.contains($0) }.elementsEqual([QuotedWord.unknown])
    }
  }

  /// In bash, `time` measures the whole pipeline, and is no part of its first command.
  fileprivate func afterTime(in bytes: [UInt8]) -> Pipeline {
    guard let word = ["time -p ", "time "].first(where: { bytes[stages[0]].starts(with: $0.utf8) })
    else { return self }
    var pipeline: Pipeline = self
    pipeline.stages[0] = stages[0].dropFirst(word.utf8.count)
    return pipeline
  }
}
