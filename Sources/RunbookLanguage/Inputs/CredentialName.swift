/// The names of inputs and inventory variables that suggest a credential as their value.
package enum CredentialName {
  private static let lastWords: [Substring] = ["pass", "pw", "pwd"]
  /// Those of nginx, which name an upstream server.
  private static let directives: [String] = [
    "proxy_pass", "fastcgi_pass", "uwsgi_pass", "grpc_pass",
  ]
  private static let endings: [String] = [
    "password", "passwords", "passwd", "passphrase", "secret", "token", "apikey", "api_key",
    "secret_key", "access_key", "private_key",
  ]

  package static func fits(_ name: String) -> Bool {
    let name: String = name.lowercased()
    guard let last = name.split(separator: "_").last else { return false }
    if directives.contains(where: name.hasSuffix) { return false }
    return lastWords.contains(last) || endings.contains(where: name.hasSuffix)
  }
}
