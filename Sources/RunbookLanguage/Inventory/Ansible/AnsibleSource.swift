import RunbookPlan

/// Recognizes the inventories that only Ansible can read: INI, YAML, TOML and scripts.
package enum AnsibleSource {
  static func matches(_ file: SourceFile) -> Bool {
    if hasDataExtension(file.name) || file.bytes.starts(with: "#!/".utf8) { return true }
    let lines = file.bytes.split(separator: 0x0A).lazy.map { line in
      SavedText.trimmed(String(decoding: line.prefix { $0 != UInt8(ascii: "#") }, as: UTF8.self))
    }.filter { !$0.isEmpty }
    guard let first = lines.first else { return false }
    let isKey = first.hasSuffix(":") && !first.contains(" ")
    return first == "---" || isKey || lines.contains(where: isINI)
  }

  package static func isScript(_ file: SourceFile) -> Bool {
    !hasDataExtension(file.name) && file.bytes.starts(with: "#!".utf8)
  }

  package static func hasDataExtension(_ path: String) -> Bool {
    [".ini", ".yml", ".yaml", ".toml"].contains(where: path.lowercased().hasSuffix)
  }

  /// The files that Ansible read as INI or YAML, according to its log at verbosity 3.
  package static func readAsText(in log: String) -> [String] {
    log.split(whereSeparator: \.isNewline).compactMap { line in
      line.wholeMatch(of: #/Parsed (.+) inventory source with (?:\S+\.)?(?:ini|yaml) plugin/#).map {
        String($0.1)
      }
    }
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

  /// Recent releases of `ansible-inventory` print this for a vault's value, also where another variable happens to contain it.
  package static let mask: String = "$REDACTED$"

  /// Without this setting, Ansible skips a source that it can't parse, and succeeds with the other hosts.
  package static let strictness: String = "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=true"

  /// Without this setting, Ansible tries a failed script as an INI file, and may take its commands for hosts.
  package static let scriptsOnly: String = "ANSIBLE_INVENTORY_ENABLED=script"

  /// Ansible 2.14 skips the `.ini` files of a directory, since they may be the settings of a script. This is its list without them.
  package static let readsINIFiles: String =
    "ANSIBLE_INVENTORY_IGNORE=.pyc,.pyo,.swp,.bak,~,.rpm,.md,.txt,.rst,.orig,.cfg,.retry"

  /// Ansible reads a file as YAML only if its extension is in a list, which has them in lower case.
  package static func settings(toRead paths: [String]) -> [String] {
    let usual: [String] = [".yaml", ".yml", ".json"]
    let others = Set(paths.map(fileExtension)).filter { usual.contains($0.lowercased()) }
      .subtracting(usual)
    return others.isEmpty
      ? [] : ["ANSIBLE_INVENTORY_PLUGIN_EXTS=" + (usual + others.sorted()).joined(separator: ",")]
  }

  private static func fileExtension(of path: String) -> String {
    let name = path.split(separator: "/").last ?? ""
    return name.lastIndex(of: ".").map { String(name[$0...]) } ?? ""
  }

  /// Says that the inventory needs Ansible, and how to do without.
  package static func notRun(
    on file: SourceFile, because reason: String = "this command does not run `ansible-inventory`"
  ) -> Diagnostic {
    let export: String =
      "export it with `\(command(file)) > hosts.json`, and use that file as the inventory"
    let words: [Substring] = file.text(SourceRange(0, file.bytes.count)).split(
      whereSeparator: \.isWhitespace)
    guard !words.isEmpty,
      words.allSatisfy({ $0.first != "[" && $0.last != ":" && !$0.contains("=") }),
      !file.bytes.starts(with: "#!".utf8),
      words.contains(where: { HostRange.occurs(in: String($0)) })
    else { return unread(file, reason, help: export) }
    return unread(
      file, "only Ansible expands a host range with a colon, and " + reason,
      help: "write the range as in `web[01-03]`; or " + export)
  }

  /// Ansible reads no UTF-16, and in an INI file it takes a byte order mark for the beginning of a host's name.
  ///
  /// - Parameter file: as it is saved.
  package static func refusal(ofMarked file: SourceFile) -> Diagnostic? {
    guard SavedText.fromUnicode(file.bytes) != nil else { return nil }
    let text: String = String(decoding: file.normalized.bytes, as: UTF8.self)
    let isYAML: Bool =
      [".yml", ".yaml", ".json"].contains(fileExtension(of: file.name).lowercased())
      || text.contains(/(?m)^[^\s#;]+:\h*$/)
    if file.startsWithByteOrderMark, isYAML { return nil }
    return Diagnostic(
      .notUTF8,
      file.startsWithByteOrderMark
        ? "Ansible misreads the byte order mark of this file" : "Ansible can't read UTF-16",
      at: Place(file, SourceRange(0, 0), isQuoted: false),
      help: "save the file as UTF-8 without a byte order mark")
  }

  /// Says that Ansible could not read the inventory. An export would fail too.
  package static func failed(on file: SourceFile, because reason: String, errors: String = "")
    -> Diagnostic
  {
    if let vault = VaultFailure(ansibleErrors: errors) {
      return unread(file, vault.reason, help: vault.help)
    }
    if errors.contains("DEFAULT_REMOTE_PORT") {
      return unread(
        file, "`remote_port` in Ansible's configuration is not a number",
        help: "correct ansible.cfg or ANSIBLE_REMOTE_PORT")
    }
    guard let script = ScriptFailure(ansibleErrors: errors) else {
      let isUsual = ["", ".ini", ".yml", ".yaml", ".toml", ".json"].contains(
        fileExtension(of: file.name))
      let hint =
        isUsual ? "" : "Ansible tells formats by a lower-case extension, such as .yml or .toml; "
      return unread(file, reason, help: hint + "to see why, run `\(command(file))`")
    }
    return unread(
      file,
      "its script failed" + (script.message.isEmpty ? " without a message" : ": " + script.message),
      help: "try again once `\(ShellQuoting.word(script.path)) --list` succeeds")
  }

  private static func command(_ file: SourceFile) -> String {
    let settings: String =
      ([strictness] + (isScript(file) ? [scriptsOnly] : Self.settings(toRead: [file.name]))).joined(
        separator: " ")
    return "\(settings) ansible-inventory -i \(ShellQuoting.word(file.name)) --list"
  }

  private static func unread(_ file: SourceFile, _ reason: String, help: String) -> Diagnostic {
    Diagnostic(
      .ansibleSource, "this Ansible inventory was not read: " + reason,
      at: Place(file, SourceRange(0, 0), isQuoted: false), help: help)
  }
}
