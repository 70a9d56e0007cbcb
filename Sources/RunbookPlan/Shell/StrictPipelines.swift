/// Rewrites shell code so that a command which fails before a `|` fails its pipeline, unless its reader had already
/// finished.
///
/// Each command of a pipeline runs in a subshell whose parent reports its status to a judge, and holds both pipes open
/// until then. So a reader that waits for the end of its input reports after its writer, and a writer that meets a
/// closed pipe reports after its reader. The order of the reports is the rule. This needs only POSIX sh, and adds no line.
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
    let bytes: [UInt8] = Array(text.utf8)
    let code: ShellCode = ShellCode(text, wantsCommands: true)
    let pipelines: [Pipeline] = judged(code, in: bytes)
    if pipelines.isEmpty { return text }
    let free: [Int] = [7, 6, 8, 5, 4, 3, 9].filter { !code.descriptors.contains($0) }
    guard free.count >= 2 else {
      return
        "echo 'code with a pipeline must leave two of the descriptors 3 to 9 unused' >&2;exit 126"
    }
    let wrapping: Wrapping = Wrapping(reports: free[0], output: free[1])
    let insertions: [Insertion] = pipelines.flatMap {
      wrapping.insertions(for: shell == "bash" ? $0.afterTime(in: bytes) : $0)
    }
    var (result, copied): ([UInt8], Int) = ([], 0)
    for insertion in insertions.sorted(by: { $0.offset < $1.offset }) {
      result += bytes[copied..<insertion.offset]
      result += insertion.text.utf8
      copied = insertion.offset
    }
    return String(decoding: result + bytes[copied...], as: UTF8.self)
  }

  /// Leaves out the pipelines whose processes the code itself looks at, since the judge would stand in the way.
  private static func judged(_ code: ShellCode, in bytes: [UInt8]) -> [Pipeline] {
    if code.pipelines.isEmpty || code.setsLastPipe { return [] }
    // Only `wait` sees the status of a background job. `kill $!`, often in a trap, must reach the job's last command.
    let lastWait: Int = code.commands.last { $0.name == "wait" }?.offset ?? -1
    let killsJobs: Bool = bytes.ranges(of: "kill ".utf8).contains { word in
      bytes[word.upperBound...].prefix(80).prefix { $0 != 0x0A }.contains(where: "$%".utf8.contains)
    }
    let ends: [Int] = code.pipelines.map(\.range.upperBound).sorted()
    let reads: [Int] = ["$PIPESTATUS", "${PIPESTATUS", "PIPESTATUS["]
      .flatMap { bytes.ranges(of: $0.utf8) }.map(\.lowerBound)
    let inspected: Set<Int> = Set(reads.compactMap { read in ends.last { $0 <= read } })
    return code.pipelines.filter {
      (!$0.isInBackground || $0.range.upperBound < lastWait && !killsJobs)
        && $0.stages.count <= mostStages && !inspected.contains($0.range.upperBound)
        && !reads.contains(where: $0.range.contains)
        && !bytes[$0.stages[0]].prefix { $0 > 0x20 }.elementsEqual("jobs".utf8)
    }
  }

  private struct Insertion {
    let offset: Int
    let text: String
  }

  /// The code around a pipeline. It has no double quote or backslash, which backticks would read differently. Its
  /// own commands write to /dev/null, so that `set -x` shows only the author's.
  private struct Wrapping {
    /// The descriptor on which the judge gets the statuses.
    let reports: Int
    /// The descriptor that takes the last command's output past the judge.
    let output: Int

    func insertions(for pipeline: Pipeline) -> [Insertion] {
      let last: Int = pipeline.stages.count - 1
      return pipeline.stages.enumerated().flatMap { position, stage in
        [
          Insertion(
            offset: stage.lowerBound, text: (position == 0 ? Self.start : "") + Self.opening),
          Insertion(
            offset: stage.upperBound,
            text: report(position, isLast: position == last) + (position == last ? judge(last) : "")
          ),
        ]
      }
    }

    /// A parent must outlive the failure of its command. An `ERR` trap must see the pipeline fail, and not a writer
    /// that is excused.
    private static let start: String =
      " { { { { reprise_s=$? reprise_e=$-;set +e;command trap - ERR;} 2>/dev/null;"

    /// The command gets `-e` and `$?` back.
    private static let opening: String =
      " { ( { case $reprise_e in(*e*)set -e;;esac;[ $reprise_s = 0 ]||(exit $reprise_s)&&:;} 2>/dev/null;"

    /// A writer such as `diff` may print its answer and fail before its reader has even started. So a failure is held back
    /// for a moment, in which a reader that needs no more input can finish. No shell can see whether it is waiting.
    private func report(_ position: Int, isLast: Bool) -> String {
      " ) \(output)>&- \(reports)>&-;{ reprise_s=$?;"
        + (isLast ? "" : "case $reprise_s in(0|141);;(*)command sleep 0.05;;esac;")
        + "command echo \(1 << position) $reprise_s >&\(reports);} 2>/dev/null;}"
    }

    /// Exits with the status of the first failure whose reader was still there. A `read` that has met bash's `TMOUT` is repeated.
    private func judge(_ last: Int) -> String {
      " >&\(output);} \(reports)>&1|(_d=0 _s=0;until [ $_d = \((2 << last) - 1) ];"
        + "do IFS=' ' command read _k _r||{ [ $? -gt 128 ]&&continue;exit 137;};"
        + "_s=$((_s||_d&_k*2?_s:_r)) _d=$((_d|_k));done;exit $_s) 2>/dev/null;} "
        + "\(output)>&1;} "
    }
  }
}

extension Pipeline {
  /// In bash, `time` measures the whole pipeline, and is no part of its first command.
  fileprivate func afterTime(in bytes: [UInt8]) -> Pipeline {
    guard let word = ["time -p ", "time "].first(where: { bytes[stages[0]].starts(with: $0.utf8) })
    else { return self }
    var pipeline: Pipeline = self
    pipeline.stages[0] = stages[0].dropFirst(word.utf8.count)
    return pipeline
  }
}
