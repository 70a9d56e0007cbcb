/// Turns ranges of one file into diagnostics and origins.
final class FileReporter {
  let file: SourceFile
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
      Diagnostic(code, summary, at: Place(file, range), help: help, notes: notes))
  }

  func origin(_ range: SourceRange) -> Origin {
    let line = file.line(at: range.start, near: &lastLine)
    return file.origin(at: range.start, onLine: line)
  }
}
