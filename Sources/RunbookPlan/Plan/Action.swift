/// What a step does, as plans store it. Its behaviour is in its `kind`, whose properties it exposes.
@dynamicMemberLookup
package indirect enum Action: Codable, Hashable, Sendable {
  package enum Content: Codable, Hashable, Sendable {
    case code(Code)
    /// Only that of a `content from file` can name secrets.
    case text(Template)
    case jinja(JinjaTemplate)
  }
  case run(Code)
  case write(path: Template, content: Content, mode: String?, owner: String?)
  case stash(globs: [Template], to: Template?)
  case upload(local: Template, path: Template, mode: String? = nil, owner: String? = nil)
  case uploadDirectory(local: Template, path: Template, mode: String?, owner: String?, without: [String]? = nil)
  case setLine(path: Template, text: Template, matching: Template?, mode: String?, owner: String?)
  /// Any other `line` forms than the one of `setLine`, which stored plans have.
  case editLines(path: Template, edits: [LineEdit], mode: String?, owner: String?)
  case download(path: Template, local: Template)
  case reboot(within: Amount?, command: Code? = nil)
  case reconnect
  case confirm(Template, by: Answerers? = nil)
  case ask(Template, by: Answerers? = nil)

  package var kind: any ActionKind {
    switch self {
    case .run(let code): RunAction(body: code)
    case .write(let path, let content, let mode, let owner):
      WriteAction(content: content, destination: .init(path: path, mode: mode, owner: owner))
    case .stash(let globs, let directory): StashAction(globs: globs, directory: directory)
    case .upload(let local, let path, let mode, let owner):
      UploadAction(local: local, destination: .init(path: path, mode: mode, owner: owner))
    case .uploadDirectory(let local, let path, let mode, let owner, let patterns):
      DirectoryUploadAction(
        archive: .init(local: local, destination: .init(path: path, mode: mode, owner: owner)),
        patterns: patterns ?? [])
    case .setLine(let path, let text, let pattern, let mode, let owner):
      LineAction(
        edits: [LineEdit(text: text, pattern: pattern)], destination: .init(path: path, mode: mode, owner: owner))
    case .editLines(let path, let edits, let mode, let owner):
      LineAction(edits: edits, destination: .init(path: path, mode: mode, owner: owner))
    case .download(let path, let local): DownloadAction(path: path, local: local)
    case .reboot(let within, let command): RebootAction(within: within, code: command)
    case .reconnect: ReconnectAction()
    case .confirm(let question, let by): ConfirmAction(question: question, answerers: by)
    case .ask(let question, let by): AskAction(question: question, answerers: by)
    }
  }

  package subscript<Member>(dynamicMember member: KeyPath<any ActionKind, Member>) -> Member {
    kind[keyPath: member]
  }

  package func forecast(_ text: (Template) -> String) -> String? { kind.forecast(text) }
}

/// Who may answer a `confirm`: persons as `reprise invite` names them.
package struct Answerers: Codable, Hashable, Sendable {
  /// Empty: any invited person may answer.
  package var names: [String] = []
  /// The person who started the run may not answer.
  package var isAnother = false

  package init(names: [String] = [], isAnother: Bool = false) {
    self.names = names
    self.isAnother = isAnother
  }

  var source: String {
    "by " + (isAnother ? "another " : "") + names.map { "\"\($0)\"" }.joined(separator: ", ")
  }
}

/// Code as written in the runbook: sent verbatim, never templated.
package struct Code: Codable, Hashable, Sendable {
  package var text: String
  /// The command of the `#!` line. Without one, the code runs under `sh -eu`.
  package var interpreter: String?
  /// False if the `#!` line does not name a shell: `shell` declarations are then not prepended.
  package var isShell = true
  package var origin: Origin
  /// The path in `file "PATH"`; nil for code in backticks.
  package var file: String?
  /// True if others may not read that file.
  package var isPrivate: Bool?

  package init(
    text: String, interpreter: String? = nil, isShell: Bool = true, origin: Origin,
    file: String? = nil
  ) {
    self.text = text
    self.interpreter = interpreter
    self.isShell = isShell
    self.origin = origin
    self.file = file
  }

  /// The first line that is neither blank nor a comment, with an ellipsis if more follow. Code from
  /// a file is shown by its path.
  package var firstLine: String {
    if let file { return "file " + file }
    let lines = text.split(separator: "\n").filter { line in
      !line.allSatisfy(\.isWhitespace) && !line.hasPrefix("#")
    }
    guard let first = lines.first else { return "" }
    let trimmed = String(first.drop(while: \.isWhitespace))
    return lines.count > 1 ? trimmed + " …" : trimmed
  }
}
