import RunbookCore

/// Recognizes the inventories that only Ansible can read: INI, YAML, TOML and scripts.
package enum AnsibleSource {
  static func matches(_ file: SourceFile) -> Bool {
    if [".ini", ".yml", ".yaml", ".toml"].contains(where: file.name.lowercased().hasSuffix) {
      return true
    }
    if file.bytes.starts(with: "#!/".utf8) { return true }
    let lines = file.bytes.split(separator: 0x0A).lazy.map { line in
      SavedText.trimmed(String(decoding: line.prefix { $0 != UInt8(ascii: "#") }, as: UTF8.self))
    }.filter { !$0.isEmpty }
    guard let first = lines.first else { return false }
    let isKey = first.hasSuffix(":") && !first.contains(" ")
    return first == "---" || isKey || lines.contains(where: isINI)
  }

  /// Whether the line has a section, a range such as `web[01:20]`, or a connection variable.
  private static func isINI(_ line: String) -> Bool {
    if line.contains("="), line.contains("ansible_") { return true }
    let word = line.prefix { !$0.isWhitespace }
    guard let open = word.firstIndex(of: "["), let close = word[open...].firstIndex(of: "]")
    else { return false }
    let inner = word[open..<close].dropFirst()
    return !HostAddress.isNumeric(inner)
      && (inner.contains(":") || word.first == "[" && word.last == "]")
  }

  /// Says why the inventory was not read, and how to export it.
  package static func unread(
    _ file: SourceFile, because reason: String = "this command does not run `ansible-inventory`"
  ) -> Diagnostic {
    Diagnostic(
      .ansibleSource, "this Ansible inventory was not read: " + reason,
      at: Place(file, SourceRange(0, 0), isQuoted: false),
      help: "export it with `ansible-inventory -i \(ShellQuoting.word(file.name)) --list > "
        + "hosts.json`, and use that file as the inventory")
  }
}
