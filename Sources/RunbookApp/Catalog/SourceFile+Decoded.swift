import RunbookLanguage

extension SourceFile {
  /// The file as `SavedText` decodes it, for readers that have no diagnostics of their own.
  package func decoded() throws(CommandError) -> SourceFile {
    let file: SourceFile = normalized
    guard let line = file.invalidLine else { return file }
    throw .usage("line \(line) of \(name) is not UTF-8", help: "save the file as UTF-8")
  }
}
