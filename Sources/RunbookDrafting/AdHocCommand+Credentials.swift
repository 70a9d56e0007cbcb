import RunbookCore

extension AdHocCommand {
  /// Whether the command has a literal password, as in `PGPASSWORD=…`, `--password …`, `mysql -p…` or a URL.
  ///
  /// A draft may take any likely word for a secret, but this refuses a command, so it knows only the certain forms.
  package var spellsPassword: Bool {
    let search = #/\b(?:[ef]?grep|sed|awk)(?: +(?:'[^']*'|"[^"]*"|[^\s;&|]+))+/#
    let place =
      #/(?:^|[\s;&|('"])(?:[A-Z0-9_]*(?:PASSWORD|PASSWD|_PWD|_TOKEN)=|--password[= ])|(?:^|[;&|(] *|\bsudo(?: -u \S+)? |\bexec(?: -\S+)* \S+ )(?:\S*/bin/)?(?:mysql|mariadb)[\w-]*(?: [^;&|]*?)? -p|\bcurl(?: [^;&|]*?)? (?:-u|--user) *['"]?[^\s:]+:/#
    let noPassword = #/['"]?(?:[-$`\s\/;&|'"]|$|(?:yes|no|true|false|[01])\b)/#
    let text: String = code.replacing(search, with: "")
    return text.ranges(of: place).contains { found in
      let value: Substring = text[found.upperBound...].trimmingPrefix(#/['"]/#)
      return value.prefixMatch(of: noPassword) == nil
    } || text.contains(#/\w:\/\/[^\s:\/@]*:[^\s\/@$][^\s\/@]*@(?!sha256:)/#)
  }
}
