/// The words of one command as they are written, and what they say about its standard input.
struct SimpleCommand: Sendable {
  let offset: Int
  /// The offset after its last word.
  var end: Int = 0
  var words: [String] = []
  /// Whether a `<` or a `|` gives it an input of its own.
  var hasInput: Bool = false
  /// The word after `<<<`.
  var hereString: Range<Int>?

  /// These run a command that stands somewhere among their arguments, and pass their input on.
  private static let launchers: Set<String> = [
    "chroot", "docker", "flock", "incus", "ionice", "kubectl", "lxc", "nice", "nsenter", "oc",
    "podman", "runuser", "setsid", "ssh", "sshpass", "stdbuf", "su", "timeout",
  ]
  /// These read their input unless an argument names a file.
  private static let filters: Set<String> = ["cat", "sort"]
  /// These read it unless an option gives them their work.
  private static let clients: Set<String> = [
    "dgmgrl", "ftp", "isql", "mariadb", "mysql", "psql", "rman", "sftp", "sqlplus", "tee",
  ]
  /// These usually follow a `|`, and are no likely word of a table.
  private static let usualReaders: Set<String> = [
    "awk", "base64", "bash", "bzip2", "cat", "cut", "dd", "egrep", "gpg", "grep", "gunzip", "gzip",
    "head", "jq", "lz4", "mysql",
    "openssl", "pg_restore", "pigz", "psql", "pv", "sed", "sh", "sha256sum", "sort", "ssh", "tail",
    "tar", "tee", "tr", "uniq", "wc",
    "xargs", "xz", "zstd", "column", "logger", "mail", "nl", "paste", "read", "rev", "split", "tac",
  ]
  /// These never read it.
  private static let nonReaders: Set<String> = [
    ":", "[", "cd", "chmod", "chown", "cp", "echo", "export", "ln", "mkdir", "mv", "printf", "rm",
    "set", "sleep", "systemctl",
    "test", "touch", "trap", "umask", "date", "df", "du", "false", "find", "hostname", "id", "ls",
    "pwd", "true",
  ]

  /// The shell that takes the command's input for its script, as with `sudo -u app bash` or `su - app`.
  var shellOfInput: NestedCode.Runner? {
    guard let first = program.first.map(Self.name) else {
      let isLogin: Bool = words.contains { Self.isOption($0, of: "is") || $0 == "--login" }
      return words.first == "sudo" && isLogin ? .loginShell : nil
    }
    if StrictPipelines.shells.contains(first) { return Self.shell(first, program.dropFirst()) }
    guard Self.launchers.contains(first) else { return nil }
    // `ssh` joins its words, and the other side splits them.
    let all: [String] =
      first == "ssh"
      ? program.flatMap { $0.split(whereSeparator: " '\"".contains).map(String.init) }
      : Array(program)
    for (position, name) in all.map(Self.name).enumerated() {
      let rest: ArraySlice<String> = all[(position + 1)...]
      if name == "sh" || name == "bash" { return Self.shell(name, rest) }
      if name == "su"
        || name == "runuser"
          && !rest.contains(where: { $0.hasPrefix("-u") || $0.hasPrefix("--user") })
      {
        return Self.loginShell(rest)
      }
      // Users and containers are often named after their server.
      let isName: Bool = name == "mysql" || name == "mariadb"
      if !isName, Self.clients.contains(name) || Self.filters.contains(name) { return nil }
    }
    return nil
  }

  /// Whether it is known to take the following lines as data, in a script that the shell reads from its input.
  var takesFollowingLines: Bool {
    guard !hasInput, let name = program.first.map(Self.name) else { return false }
    let arguments: ArraySlice<String> = program.dropFirst()
    if Self.filters.contains(name) { return arguments.allSatisfy { $0.hasPrefix("-") } }
    if ["crontab", "perl", "python", "python3"].contains(name) {
      return arguments.isEmpty || arguments.last == "-"
    }
    if name == "kubectl" { return arguments.suffix(2) == ["-f", "-"] }
    // A word after the database is its work.
    if name == "sqlite3" { return arguments.count { !$0.hasPrefix("-") } == 1 }
    if name == "dd" { return !arguments.contains { $0.hasPrefix("if=") } }
    return Self.clients.contains(name)
      && !arguments.contains { word in
        Self.isOption(
          word, of: name == "psql" ? "cflV" : name.hasPrefix("m") ? "eV" : "", before: "dDhpPSuUv")
          || ["@", "--command", "--execute", "--file", "--list", "--version"].contains {
            word.hasPrefix($0)
          }
      }
  }

  var mayTakeFollowingLines: Bool {
    !hasInput && words != ["exec"] && !Self.nonReaders.contains(words.first ?? ":")
  }

  var isUsualReader: Bool { program.first.map(Self.name).map(Self.usualReaders.contains) == true }

  /// The words from the program on, without `sudo`, `env` and their options.
  private var program: ArraySlice<String> {
    var rest: ArraySlice<String> = words[...]
    while let first = rest.first,
      ["busybox", "doas", "env", "exec", "nohup", "sudo"].contains(Self.name(of: first))
    {
      rest = rest.dropFirst()
      while let word = rest.first, word.hasPrefix("-") || word.contains("=") {
        let takesValue: Bool =
          word == "--user" || word.count <= 5 && word.hasSuffix("u") || word == "-g"
        rest = rest.dropFirst(takesValue ? 2 : 1)
      }
    }
    return rest
  }

  private static func shell(_ name: String, _ arguments: ArraySlice<String>) -> NestedCode.Runner? {
    var rest: ArraySlice<String> = arguments
    while let word = rest.popFirst() {
      if isOption(word, of: "cn", before: "") { return nil }
      if isOption(word, of: "s", before: "") || word == "/dev/stdin" { break }
      guard word.hasPrefix("-") || word.hasPrefix("+") else { return nil }
      if word.hasSuffix("o") || word.hasSuffix("O"), rest.popFirst() == "lastpipe" { return nil }
    }
    return .shell(name)
  }

  private static func loginShell(_ arguments: ArraySlice<String>) -> NestedCode.Runner? {
    var rest: ArraySlice<String> = arguments
    while let word = rest.popFirst() {
      if isOption(word, of: "c") || word.hasPrefix("--command") { return nil }
      guard word == "-s" || word == "--shell" else { continue }
      guard StrictPipelines.shells.contains(name(of: rest.popFirst() ?? "")) else { return nil }
    }
    return .loginShell
  }

  /// Whether the word is a group of short options that has one of these letters.
  ///
  /// - Parameter valued: the letters that take the rest of the word as their value.
  private static func isOption(_ word: String, of letters: String, before valued: String = "gu")
    -> Bool
  {
    word.hasPrefix("-")
      && word.dropFirst().prefix { ($0.isLetter || $0.isNumber) && !valued.contains($0) }.contains(
        where: letters.contains)
  }

  private static func name(of path: String) -> String {
    path.contains("=") ? path : path.split(separator: "/").last.map(String.init) ?? path
  }
}
