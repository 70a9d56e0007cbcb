import RunbookLanguage
import RunbookSystem

extension ShellReview {
  /// Checks the code of each file once, with the local shells and shellcheck. Skips the files of
  /// `content from file`: they are not runbooks, and their backticks hold no code.
  ///
  /// - Parameter shell: of code without a `#!` line. Needed if the sources are those of several runbooks.
  package static func localDiagnostics(of sources: [SourceFile], shell: String? = nil)
    -> [Diagnostic]
  {
    var names: Set<String> = []
    let (found, unchecked) = diagnostics(
      of: sources.filter {
        ($0.isScript || $0.name.hasSuffix(".runbook") || Path.name(of: $0.name) == "-")
          && names.insert($0.name).inserted
      }, shell: shell ?? Self.shell(of: sources)
    ) { (program, arguments, input) in
      let words = ["LC_ALL=C.UTF-8", program] + arguments
      do throws(Program.Failure) {
        let done = try Program.run("env", words, input: input, seconds: 30)
        // There is no such program, or it can't be started.
        if [126, 127].contains(done.exitStatus) { return nil }
        return (done.exitStatus, String(decoding: done.output, as: UTF8.self) + done.errors)
      } catch {
        if case .late = error {
          Output.error.write(
            "\(program) took longer than 30 s: some code was not checked\n")
        }
        return nil
      }
    }
    if unchecked > 0 {
      Output.error.write(
        "shellcheck skipped \(unchecked >> 10) KiB of code: checking that much at once takes too "
          + "long. Use `reprise check FILE` for one file at a time\n")
    }
    return found
  }
}
