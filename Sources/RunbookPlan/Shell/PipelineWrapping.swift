/// The code that `StrictPipelines` puts around a pipeline.
///
/// It has no quote or backslash, which backticks would read differently. Nor has it a plain `$name`, which `sudo -i` would
/// expand too early, and it survives `systemd-run` taking each `${name}` for empty. Its own commands write to /dev/null, so that
/// `set -x` shows only the author's.
struct PipelineWrapping {
  /// The descriptor on which the judge gets the statuses.
  let reports: Int
  /// The descriptor that takes the last command's output past the judge.
  let output: Int
  /// zsh's `command` finds no builtin.
  let mayBeZsh: Bool

  func insertions(for pipeline: Pipeline) -> [CodeInsertion] {
    let last: Int = pipeline.stages.count - 1
    return pipeline.stages.enumerated().flatMap { position, stage in
      [
        CodeInsertion(offset: stage.lowerBound, text: (position == 0 ? start : "") + Self.opening),
        CodeInsertion(
          offset: stage.upperBound,
          text: report(position, isLast: position == last) + (position == last ? judge(last) : "")),
      ]
    }
  }

  /// Passes over a function that has the name of a builtin.
  private var builtin: String { mayBeZsh ? "" : "command " }

  /// A parent must outlive the failure of its command. An `ERR` trap must see the pipeline fail, and not a writer
  /// that is excused.
  private var start: String {
    " { { { { reprise_s=$? reprise_e=${-};set +e;\(builtin)trap - ERR;} 2>/dev/null;"
  }

  /// The command gets `-e` and `$?` back.
  private static let opening: String =
    " { ( { case .${reprise_e} in (*e*) set -e;;esac;"
    + "[ $((reprise_s)) = 0 ]||(exit $((reprise_s)))&&:;} 2>/dev/null;"

  /// A writer such as `diff` may print its answer and fail before its reader has even started. So a failure is held back
  /// for a moment, in which a reader that needs no more input can finish. No shell can see whether it is waiting.
  private func report(_ position: Int, isLast: Bool) -> String {
    " ) \(output)>&- \(reports)>&-;{ reprise_s=$?;"
      + (isLast ? "" : "case $((reprise_s)) in (0|141) ;; (*) command sleep 0.05;;esac;")
      + "\(builtin)echo \(1 << position) $((reprise_s)) >&\(reports);} 2>/dev/null;}"
  }

  /// Exits with the status of the first failure whose reader was still there. In bash, a timeout of three years replaces
  /// `TMOUT`, which would end a `read` in the middle of a line, and which a profile may have made read-only.
  private func judge(_ last: Int) -> String {
    " >&\(output);} \(reports)>&1|(unset IFS;_d=0 _s=0;until [ $((_d)) = \((2 << last) - 1) ];"
      + "do \(builtin)read ${BASH_VERSION+-t99999999} _k _r||exit 137;"
      + "_s=$((_s||_d&(_k*2)?_s:_r)) _d=$((_d|_k));done;exit $((_s))) 2>/dev/null;} "
      + "\(output)>&1;} "
  }
}
