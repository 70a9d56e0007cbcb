import RunbookCore

extension AdHocCommand {
  /// What the command gives a literal credential to, as in `PGPASSWORD=…`, `--password=…` or a URL.
  ///
  /// A draft may take any likely word for a secret, but this refuses a command, so it knows only the certain forms.
  package var spelledCredential: String? {
    let setting = #/(?:^|[\s;&|(])'?([A-Z][A-Z0-9_]*|--[a-z-]+)=['"]?\w/#
    let searches: Bool = code.contains(#/\b(?:[ef]?grep|sed|awk)\s/#)
    let name: Substring? = code.matches(of: setting).map(\.1).first {
      !searches && TypedSecrets.isSecret(name: $0.replacing("-", with: "_").uppercased())
    }
    return name.map { "the value of `\($0)`" }
      ?? (code.contains(#/\w:\/\/[^\s:\/@]*:\w[^\s\/@]*@/#) ? "a password in a URL" : nil)
  }
}
