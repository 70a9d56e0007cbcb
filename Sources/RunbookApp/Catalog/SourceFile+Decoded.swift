import RunbookLanguage

extension SourceFile {
  /// The file as `SavedText` decodes it, for readers that have no diagnostics of their own.
  package func decoded() throws(CommandError) -> SourceFile {
    let file: SourceFile = normalized
    guard let flaw = file.encodingFlaw else { return file }
    throw .usage("line \(flaw.line) of \(name) \(flaw.reason)", help: "save the file as UTF-8")
  }
}
