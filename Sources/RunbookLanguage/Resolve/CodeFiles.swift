import RunbookPlan

/// Loads the code that a runbook keeps in separate files.
struct CodeFiles: FilePass {
  let scope: FileScope

  /// Runs `body` on the code in a script; its diagnostics point into that file. Returns nil, after
  /// reporting why, if the file holds no usable code.
  func withCode<Result>(at path: StringSyntax, _ body: (CodeSyntax) -> Result) -> Result? {
    guard let file = text(at: path) else { return nil }
    // This also keeps a private file that was named by mistake out of the diagnostics.
    guard
      file.name.hasSuffix(".sh")
        || file.bytes.dropFirst(file.startsWithByteOrderMark ? 3 : 0).starts(with: "#!".utf8)
    else {
      return reject(
        path, .fenceLine, "has no `#!` line",
        help:
          "start it with one, such as `#!/usr/bin/env python3`; only `.sh` files default to `sh`")
    }
    // Dropping these would join the lines, and a comment would swallow the code after it.
    guard !zip(file.bytes, file.bytes.dropFirst()).contains(where: { $0 == 0x0D && $1 != 0x0A })
    else {
      return reject(
        path, .unexpectedCharacter, "has a carriage return without a line feed",
        help: "save it with LF or CRLF line endings")
    }
    let script = loader.script(file)
    let code = CodeText.code(ofScript: script)
    guard !code.text.allSatisfy(\.isWhitespace) else {
      return reject(path, .emptyCode, "is empty", help: "add the code to it")
    }
    return scope.reporter.within(script, namedAt: path.range) { body(code) }
  }

  /// The file as it has been loaded; nil if it could not be.
  func file(named path: String) -> SourceFile? {
    loader.text(path.hasPrefix("./") ? String(path.dropFirst(2)) : path)
  }

  /// Reads a text file, or reports why it can't be used and returns nil.
  func text(at path: StringSyntax) -> SourceFile? {
    guard let name = valueLowering.plainText(path), name != "?" else {
      symbols.noteMissingCode()
      return nil
    }
    guard let file = self.file(named: name) else {
      return reject(
        path, .missingFile, "can't be read",
        help: "a relative path starts from the runbook's directory")
    }
    guard file.bytes.count <= Limits.scriptBytes else {
      return reject(
        path, .tooLarge, "is larger than \(Limits.scriptBytes >> 10) KiB",
        help: "copy it to the host with `upload`, and run it there")
    }
    guard !file.bytes.contains(0), String(validating: file.bytes, as: UTF8.self) != nil else {
      return reject(
        path, .notUTF8, "is not UTF-8 text",
        help: "save it as UTF-8; copy a binary to the host with `upload`")
    }
    return file
  }

  private func reject<Result>(
    _ path: StringSyntax, _ code: DiagnosticCode, _ problem: String, help: String
  ) -> Result? {
    report(code, "`\(path.literal ?? "")` \(problem)", path.range, help: help)
    symbols.noteMissingCode()
    return nil
  }
}
