import RunbookPlan

/// Rejects paths on hosts that are malformed or dangerous.
struct PathRules: FilePass {
  let scope: FileScope

  /// `stash` moves nothing in these directories, except single files below those of `/etc`. Its script on the host
  /// enforces the same rule.
  private static let systemDirectories: Set<String> = [
    "bin", "boot", "dev", "etc", "lib", "lib32", "lib64", "libx32", "proc", "run", "sbin", "sys",
    "usr",
  ]
  /// In these directories `stash` refuses a pattern that matches everything.
  private static let sharedDirectories: Set<String> = [
    "home", "media", "mnt", "opt", "root", "srv", "tmp", "var/lib", "var/tmp",
  ]

  /// Checks that a path on a host begins with `/` or `~/`, and has no `..`. `isMoved` adds the rules of `stash`.
  func checkPath(_ path: StringSyntax, isMoved: Bool) {
    guard let first = path.pieces.first else {
      return report(
        .dangerousPath, "this path is empty", path.range, help: "write an absolute path")
    }
    if case .text(let text) = first.content, text != "?", !text.hasPrefix("/"),
      !text.hasPrefix("~/")
    {
      return report(
        .dangerousPath, "a path on a host must start with `/`", path.range,
        help: text.hasPrefix("~")
          ? "only `~/` is expanded, to the home of the step's user; write the full path"
          : "write an absolute path")
    }
    if isMoved { checkMoved(path) }
    guard let text = path.literal else { return }
    if climbs(text) {
      report(
        .dangerousPath, "a path must not contain `..`", path.range,
        help: "write the resolved path")
    }
  }

  /// Rejects `~/` in a path on the engine's machine, where it names a directory called `~`.
  func checkLocal(_ path: StringSyntax) {
    guard case .text(let start)? = path.pieces.first?.content, start.hasPrefix("~/") else { return }
    loader.report(
      Diagnostic(
        .dangerousPath, "`~/` is expanded only in paths on hosts",
        at: Place(scope.file, path.range),
        help: "write the full path, or one that is relative to the runbook"))
  }

  /// Whether a component of the path is `..`.
  private func climbs(_ path: String) -> Bool {
    var length = 0
    var dots = 0
    for byte in path.utf8 {
      if byte == UInt8(ascii: "/") {
        if length == 2, dots == 2 { return true }
        (length, dots) = (0, 0)
      } else {
        length += 1
        if byte == UInt8(ascii: ".") { dots += 1 }
      }
    }
    return length == 2 && dots == 2
  }

  /// Checks that a destination names a file, not a directory.
  func checkFile(_ path: StringSyntax) {
    guard case .text(let end)? = path.pieces.last?.content, end.hasSuffix("/") else { return }
    report(
      .dangerousPath, "this path names a directory", path.range,
      help: "write the file's name after the last `/`")
  }

  /// Checks that only the last component of a path has wildcards.
  func checkPattern(_ path: StringSyntax) {
    guard let directory = path.literal?.split(separator: "/").dropLast().joined(),
      directory.contains(where: "*?".contains)
    else { return }
    report(
      .dangerousPath, "only the last part of this path can be a pattern", path.range,
      help: "name the directory without wildcards")
  }

  /// The files of `/etc` without which a rollback could not log in.
  private static let loginFiles: Set<Substring> = [
    "passwd", "group", "shadow", "gshadow", "sudoers", "nsswitch.conf",
  ]

  /// Checks a path for `stash`. A `$name` can have any value, so only the text before it is checked.
  private func checkMoved(_ path: StringSyntax) {
    guard case .text(let start)? = path.pieces.first?.content, start != "?" else { return }
    var parts = start.utf8.split(separator: UInt8(ascii: "/")).map { Substring($0) }
    parts.removeAll { $0 == "." }
    let isWhole = path.literal != nil
    if !isWhole, !start.hasSuffix("/") { parts = parts.dropLast() }
    let pattern = isWhole ? parts.popLast() ?? "" : "$"
    let directory = parts.joined(separator: "/")
    if parts.contains(where: { $0.utf8.contains { "*?[".utf8.contains($0) } }) {
      return report(
        .dangerousPath, "only the last part of this path can be a pattern", path.range,
        help: "name the directory without wildcards")
    }
    let isEverything = pattern.hasPrefix("[") || pattern.utf8.allSatisfy { "*?.".utf8.contains($0) }
    let isNamed: Bool =
      isWhole && !pattern.contains(where: "*?[".contains) && !Self.loginFiles.contains(pattern)
    let isConfiguration: Bool = parts.first == "etc" && (parts.count > 1 || isNamed)
    let isSystem =
      directory.isEmpty && isWhole || directory == "var"
      || parts.first.map { Self.systemDirectories.contains(String($0)) } ?? false
    if isConfiguration
      ? pattern.contains(where: "*?[".contains)
      : isSystem || isEverything && (directory == "~" || Self.sharedDirectories.contains(directory))
    {
      return report(
        .dangerousPath, "stashing this path could break the system", path.range,
        help: isConfiguration
          ? "in `/etc`, name each file" : "name only the service's own files or directory")
    }
    // A trailing `/` is ambiguous: the shell would look inside the directory, or follow a link.
    guard case .text(let end)? = path.pieces.last?.content, end.hasSuffix("/") else { return }
    report(
      .dangerousPath, "a path to stash must not end with `/`", path.range,
      help: "write `\(scope.file.text(path.range).dropFirst().dropLast())*` for its contents, or "
        + "remove the trailing `/`")
  }
}
