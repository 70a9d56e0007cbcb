/// Finds credentials by their position in well-known commands, or by their shape.
enum SecretPatterns {
  /// The last capture that takes part in a match is the credential.
  private static let patterns: [String] = {
    let word = #"(?:'([^']+)'|"([^"$`][^"]*)"|([^-\s'"$`<>|;&][^\s'"<>|;&]*))"#
    let arguments = #"\b[^|;&\n]*?"#
    let before = [
      #"\b(?:redis|valkey)-cli\#(arguments) (?:-a|(?i:auth)) +"#,
      #"\b(?:requirepass|masterauth|aws_secret_access_key|aws_session_token) +"#,
      #"\b(?:mongo[a-z]*|cqlsh|useradd|usermod)\#(arguments) -p *"#,
      #"\b(?:ipmitool|sqlcmd|zip|unzip|mosquitto_[ps]ub)\#(arguments) -P *"#,
      #"\bldap[a-z]+\#(arguments) -w *"#,
      #"\bopenssl\#(arguments) -k +"#,
      #"\bssh-keygen\#(arguments) -N +"#,
      #"\bmysqladmin\#(arguments) password +"#,
      #"\brabbitmqctl +(?:add_user|change_password) +\S+ +"#,
      #"\bhtpasswd +-[a-zA-Z]*b[a-zA-Z]* +\S+ +\S+ +"#,
      #"\bvault +(?:login|operator +unseal) +"#,
      #"\b(?:set(?: +-[-\w]+)*|setenv) +(?i:\w*(?:pass(?:word|wd|phrase)?|_pwd?|secret|token|_key|apikey)) +(?![(/~])"#,
      #" -(?:[a-z]*storepass|keypass|password) +"#,
      #"\b[A-Z0-9_]*(?:_KEY|_KEY_BASE|_PW|_AUTH|SECRET_ID)=(?!['"]?[/~.])"#,
    ]
    let readers = #"chpasswd|passwd|sudo +-S|kinit|cryptsetup|--password-stdin"#
    return before.map { $0 + word } + [
      #"(?i)\b(?:password|identified(?: +with +\w+)? +by) *[ (]E?(?:'\\''|'"'"'|\\"|')((?:[^'"\\$\s]|'')(?:[^'\\]|'')*)"#,
      #"(?i)\bidentified(?: +with +\w+)? +by +"([^"$][^"]*)"#,
      #"\b(?:echo(?: +-[ne]+)?|printf(?: +\S*%s\S*)?) +\#(word) *\|[^|;&\n/]*(?:\#(readers))"#,
      #"(?:\#(readers))[^|;&\n<]*<<< *\#(word)"#,
      #"\b((?:gh[pousr]_|github_pat_|glpat-|xox[abp]-|hvs\.|sk_live_|eyJ)[\w.-]{16,})"#,
      #"hooks\.slack\.com/services/([\w/]+)"#,
      #"(-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?-----END [A-Z ]*PRIVATE KEY-----)"#,
    ]
  }()

  static func compiled() -> [Regex<AnyRegexOutput>] {
    patterns.map { pattern in
      guard let regex = try? Regex(pattern) else { preconditionFailure("invalid: \(pattern)") }
      return regex.wordBoundaryKind(.simple)
    }
  }

  /// The length of each credential by its offset, both in bytes.
  static func find(_ patterns: [Regex<AnyRegexOutput>], in command: String) -> [Int: Int] {
    var found: [Int: Int] = [:]
    for match in patterns.flatMap({ command.matches(of: $0) }) {
      guard let range = match.output.compactMap(\.range).last else { continue }
      found[command[..<range.lowerBound].utf8.count] = command[range].utf8.count
    }
    return found
  }
}
