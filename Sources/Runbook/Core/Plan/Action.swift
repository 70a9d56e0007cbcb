/// What a step does; it is executed once. `docs/extending.md` says how to add an action.
package enum Action: Codable, Hashable, Sendable {
  package enum Content: Codable, Hashable, Sendable {
    case code(Code)
    case text(Template)
  }
  case run(Code)
  case write(path: Template, content: Content, mode: String?, owner: String?)
  case stash(globs: [Template], to: Template?)
  case upload(local: Template, path: Template, mode: String? = nil, owner: String? = nil)
  case confirm(Template, by: Answerers? = nil)

  /// The action's keyword in a runbook.
  package var name: String {
    switch self {
    case .run: "run"
    case .write: "write"
    case .stash: "stash"
    case .upload: "upload"
    case .confirm: "confirm"
    }
  }

  package var code: Code? {
    switch self {
    case .run(let code), .write(_, .code(let code), _, _): code
    case .write(_, .text, _, _), .stash, .upload, .confirm: nil
    }
  }

  /// True for actions that write, move or copy files. These have a built-in rollback.
  package var changesFiles: Bool {
    switch self {
    case .write, .stash, .upload: true
    case .run, .confirm: false
    }
  }

  /// The path of the one file that the action installs.
  var file: Template? {
    switch self {
    case .write(let path, _, _, _), .upload(_, let path, _, _): path
    case .run, .stash, .confirm: nil
    }
  }

  package var templates: [Template] {
    switch self {
    case .run: []
    case .write(let path, .text(let text), _, _): [path, text]
    case .write(let path, .code, _, _): [path]
    case .stash(let globs, let to): globs + [to].compactMap(\.self)
    case .upload(let local, let path, _, _): [local, path]
    case .confirm(let text, _): [text]
    }
  }

  /// The action's full source text. Two actions with different text count as different actions.
  package var source: String {
    switch self {
    case .run(let code): return code.text
    case .write(let path, let content, let mode, let owner):
      var lines = [path.source]
      switch content {
      case .code(let code): lines.append(code.text)
      case .text(let template): lines.append(template.source)
      }
      lines += [mode.map { "mode " + $0 }, owner.map { "owner " + $0 }].compactMap(\.self)
      return lines.joined(separator: "\n")
    case .stash(let globs, let to):
      return (globs.map(\.source) + [to.map { "to " + $0.source }].compactMap(\.self))
        .joined(separator: "\n")
    case .upload(let local, let path, let mode, let owner):
      return local.source + " to " + path.source + (mode.map { " mode " + $0 } ?? "")
        + (owner.map { " owner " + $0 } ?? "")
    case .confirm(let text, let by): return text.source + (by.map { "\n" + $0.source } ?? "")
    }
  }

  /// One line for a person: the first line of its code, or what it does.
  package var line: String {
    switch self {
    case .run(let code): code.firstLine
    case .write(let path, _, _, _): "write " + path.source
    case .stash(let globs, _): "stash " + globs.map(\.source).joined(separator: " ")
    case .upload(_, let path, _, _): "upload to " + path.source
    case .confirm(let text, _): text.source
    }
  }

  /// A one-line description for `reprise plan`; nil for `confirm`, which is shown differently.
  ///
  /// - Parameter text: fills the values into a path.
  package func forecast(_ text: (Template) -> String) -> String? {
    switch self {
    case .run(let code): code.firstLine
    case .write(let path, _, _, _): "write " + text(path)
    case .stash(let globs, let to):
      "stash " + globs.map(text).joined(separator: " ") + (to.map { " to " + text($0) } ?? "")
    case .upload(let local, let path, _, _): "upload \(text(local)) to \(text(path))"
    case .confirm: nil
    }
  }

  /// A short label for diagrams; nil for `run`, whose code could do anything.
  package var deed: String? {
    switch self {
    case .run: nil
    case .write: "writes a file"
    case .stash: "moves files aside"
    case .upload: "uploads a file"
    case .confirm: "asks a person"
    }
  }
}

/// Who may answer a `confirm`: persons as `reprise invite` names them.
package struct Answerers: Codable, Hashable, Sendable {
  /// Empty: any invited person may answer.
  package var names: [String] = []
  /// The person who started the run may not answer.
  package var isAnother = false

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
