import RunbookPlan

/// Turns ranges of one file into diagnostics and origins.
final class FileReporter {
  private(set) var file: SourceFile
  /// While a script is checked: where the runbook refers to it.
  private var reference: [Diagnostic.Note] = []
  private let loader: FileLoader
  /// A hint for the line lookup: the next origin is usually near the previous one.
  private var lastLine: Int = 0

  init(_ file: SourceFile, _ loader: FileLoader) {
    self.file = file
    self.loader = loader
  }

  func report(
    _ code: DiagnosticCode, _ summary: String, _ range: SourceRange, help: String? = nil,
    notes: [Diagnostic.Note] = []
  ) {
    loader.report(
      Diagnostic(code, summary, at: Place(file, range), help: help, notes: notes + reference))
  }

  /// Runs `body`, in which ranges refer to a script that this file names at `range`.
  func within<Result>(_ script: SourceFile, namedAt range: SourceRange, _ body: () -> Result)
    -> Result
  {
    let outer = (file, reference)
    reference = [Diagnostic.Note(text: "used here", place: Place(file, range))]
    file = script
    defer { (file, reference) = outer }
    return body()
  }

  func origin(_ range: SourceRange) -> Origin {
    let line = file.line(at: range.start, near: &lastLine)
    return file.origin(at: range.start, onLine: line)
  }
}
