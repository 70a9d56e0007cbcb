import RunbookPlan

/// Loads the files of `shell NAME from directory`.
struct CodeDirectories: FilePass {
  let scope: FileScope

  private struct Problem: Error {
    var code: DiagnosticCode
    var message: String
    var help: String
  }

  /// Returns nil, after reporting why, if the directory can't be used.
  func load(_ path: StringSyntax) -> CodeDirectory? {
    guard let written = valueLowering.plainText(path), written != "?" else { return nil }
    var root = written.hasPrefix("./") ? written.dropFirst(2) : written[...]
    while root.count > 1, root.hasSuffix("/") { root.removeLast() }
    do {
      return CodeDirectory(try files(in: root.isEmpty ? "." : String(root)))
    } catch {
      report(error.code, error.message, path.range, help: error.help)
      return nil
    }
  }

  private func files(in root: String) throws(Problem) -> [CodeDirectory.File] {
    var size = 0
    var files: [CodeDirectory.File] = []
    var hidden: String?
    for path in try paths(in: root) {
      let name = root + "/" + path
      guard let file = loader.text(name) else {
        throw Problem(
          code: .missingFile, message: "`\(name)` can't be read",
          help: "make it a readable file, or move it out of `\(root)`")
      }
      size += file.bytes.count
      guard size <= Limits.codeDirectoryBytes else {
        throw tooLarge(root, "is larger than \(Limits.codeDirectoryBytes >> 20) MiB")
      }
      guard !file.bytes.contains(0), let text = String(validating: file.bytes, as: UTF8.self) else {
        throw Problem(
          code: .notUTF8, message: "`\(name)` is not UTF-8 text",
          help: "save it as UTF-8; copy a binary to the host with `upload`")
      }
      if hidden == nil, file.isPrivate { hidden = name }
      files.append(CodeDirectory.File(path: path, text: Self.script(text, at: path) ?? text))
    }
    if let hidden {
      throw Problem(
        code: .missingFile,
        message: "`\(hidden)` is private, but every user of a host could read its copy",
        help: "move it out of `\(root)`, and `upload` it; or if nothing there is secret: "
          + "chmod -R a+rX " + ShellQuoting.word(root))
    }
    guard !files.isEmpty else {
      throw Problem(code: .emptyCode, message: "`\(root)` has no files", help: "add the code to it")
    }
    return files
  }

  /// The files below `root`, relative to it.
  private func paths(in root: String) throws(Problem) -> [String] {
    guard var waiting = loader.entries(root)?.filter(Self.isCode).sorted(by: >) else {
      throw Problem(
        code: .missingFile, message: "`\(root)` is not a directory that can be read",
        help: "a relative path starts from the runbook's directory; for one file, write `from file`"
      )
    }
    var paths: [String] = []
    for _ in 0...Limits.codeDirectoryEntries {
      guard let path = waiting.popLast() else { return paths }
      if let names = loader.entries(root + "/" + path) {
        waiting += names.filter(Self.isCode).sorted(by: >).map { path + "/" + $0 }
      } else {
        paths.append(path)
      }
    }
    throw tooLarge(root, "has more than \(Limits.codeDirectoryEntries) files and directories")
  }

  private func tooLarge(_ root: String, _ problem: String) -> Problem {
    Problem(
      code: .tooLarge, message: "`\(root)` \(problem)",
      help: "name a directory that holds only the code, or copy it to the host with `upload`")
  }

  /// Leaves out hidden files, editors' backups and Python's cache.
  private static func isCode(_ name: String) -> Bool {
    !name.hasPrefix(".") && !name.hasSuffix("~") && name != "__pycache__"
  }

  /// A script without the byte order mark and the carriage returns that would keep it from running. Nil for any
  /// other file, which stays as it is.
  private static func script(_ text: String, at path: String) -> String? {
    let bytes = Array(text.utf8.dropFirst(text.utf8.starts(with: "\u{FEFF}".utf8) ? 3 : 0))
    guard bytes.starts(with: "#!".utf8) || path.hasSuffix(".sh") else { return nil }
    let kept = bytes.indices.filter {
      bytes[$0] != 0x0D || !bytes[($0 + 1)...].starts(with: [0x0A])
    }
    return String(decoding: kept.map { bytes[$0] }, as: UTF8.self)
  }
}
