/// A pipeline whose failure `StrictPipelines` can't bring to light, so that its code must not start.
package struct UncheckedPipeline {
  package static let hidesFailure: String =
    "this pipeline would succeed even if a command before the `|` fails"

  package let offset: Int
  package let summary: String
  package let help: String

  /// The first one in the code, or in what it hands to a shell.
  ///
  /// - Parameters:
  ///   - library: the `shell` declarations that the code runs with.
  ///   - hasPipefail: whether the interpreter is started with that option, which `wait` obeys.
  package init?(in text: String, _ code: ShellCode, library: String = "", hasPipefail: Bool = false)
  {
    if let start = code.obscurePipelines.first {
      (offset, summary) = (start, Self.hidesFailure)
      help = "write `$(…)` instead of backticks, or split the pipeline"
    } else if let start = code.printedPipelines.first {
      (offset, summary) = (start, Self.hidesFailure)
      help = "give the code to the shell with `-c`, or in a here-document"
    } else if let bar = code.doubtfulBars.first {
      (offset, summary) = (bar, "this `|` may be a pipeline, or data for a command above it")
      help =
        "if the script holds no data, put `{` before its first line and `}` after its last; give data a here-document of its own"
    } else if let start = Self.job(in: text, code, library: library, hasPipefail: hasPipefail) {
      (offset, summary) = (start, Self.hidesFailure)
      help =
        "for a job that may be killed, `wait` sees only the last command: run the code in bash with "
        + "`set -o pipefail`, or write `wait … || true` if its status does not matter"
    } else {
      return nil
    }
  }

  private static func job(in text: String, _ code: ShellCode, library: String, hasPipefail: Bool)
    -> Int?
  {
    let mayHaveJob: Bool = code.hasBackgroundPipeline || !library.isEmpty && text.contains("wait")
    if mayHaveJob, !hasPipefail, !(text + library).contains("o pipefail"),
      let start = BackgroundJobs.misjudged(in: text, library: library)
    {
      return start
    }
    return code.nestedCode(in: text).first { _, inner in
      job(in: inner, ShellCode(inner), library: "", hasPipefail: false) != nil
    }?.offset
  }
}
