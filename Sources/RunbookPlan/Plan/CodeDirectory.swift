/// The files of `shell NAME from directory`, as they were when the runbook was compiled.
package struct CodeDirectory: Codable, Hashable, Sendable {
  package struct File: Codable, Hashable, Sendable {
    /// Relative to the directory.
    package var path: String
    package var text: String

    package init(path: String, text: String) {
      self.path = path
      self.text = text
    }
  }

  /// A digest of the files. It names the directory in the plan and on hosts.
  package let mark: String
  /// Sorted by path.
  package let files: [File]

  package init(_ files: [File]) {
    self.files = files.sorted { $0.path < $1.path }
    mark = Mark.of(self.files.flatMap { [$0.path, $0.text] })
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(mark) }
}

extension Plan {
  /// The directories whose names `isMentioned` accepts, by those names.
  package func directories(
    in table: NameTable, where isMentioned: (String) -> Bool
  ) -> [String: CodeDirectory] {
    (table.shellDirectories ?? [:]).filter { isMentioned($0.key) }
      .compactMapValues { mark in directories?.first { $0.mark == mark } }
  }
}
