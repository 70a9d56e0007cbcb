/// A libpq connection URI: `postgres://user@host:port/database?…`. The `PG…` variables and `~/.pgpass` supply
/// whatever it omits.
package struct PostgresAddress: Sendable {
  let text: String

  /// Nil if `text` is not a PostgreSQL URI.
  package init?(_ text: String) {
    guard text.hasPrefix("postgres://") || text.hasPrefix("postgresql://") else { return nil }
    self.text = text
  }

  /// The servers by name or address.
  package var hosts: [String] {
    URIParts(text).servers.split(separator: ",").map { server in
      if server.hasPrefix("[") { return String(server.dropFirst().prefix { $0 != "]" }) }
      return String(server.prefix { $0 != ":" })
    }
  }

  /// The address without its secrets: safe to display, and it connects with the same parameters.
  package var shown: String { Self.shown(text) }

  /// Like `shown`, for any text that may be a mistyped address. A directory is returned unchanged.
  package static func shown(_ text: String) -> String {
    guard resembles(text) else { return text }
    if isKeywordList(text) {
      return text.split(separator: " ").prefix(while: isPublic).joined(separator: " ")
    }
    return URIParts(text).withoutSecrets
  }

  /// Whether `text` is meant as a database rather than a directory, even if it is not a valid URI.
  package static func resembles(_ text: String) -> Bool {
    text.contains("://") || text.lowercased().hasPrefix("postgres") || isKeywordList(text)
  }

  /// Whether libpq would take part of the password for a host name, and send it to the resolver.
  var hasPasswordInHost: Bool {
    let parts = URIParts(text)
    return parts.servers.dropFirst().contains("@") || parts.hasQueryInUser
  }

  /// libpq's message about a failed connection, without the parts that may quote the password.
  func redacted(_ message: String) -> String {
    if URIParts(text).hasStrayAtSign { return Self.unescaped }
    let isSyntaxError = ["URI", "percent-encoded"].contains { message.contains($0) }
    let quotesOnlyAName = message.contains("query parameter") && !text.contains("password=")
    guard isSyntaxError, !quotesOnlyAName else { return message }
    let quote = message.firstRange(of: ": \"") ?? message.firstRange(of: " \"")
    return "invalid URI: " + message[..<(quote?.lowerBound ?? message.endIndex)]
  }

  static let unescaped: String = "invalid URI: it contains an unescaped @ or /"

  /// libpq's other notation: `host=db dbname=reprise`.
  private static func isKeywordList(_ text: String) -> Bool {
    text.contains(" ") && (isPublic(text[...]) || text.hasPrefix("password="))
  }

  /// Whether `name=value` is a libpq parameter that holds no secret. An unknown name is not: it may be the
  /// rest of a password that contains `&`.
  fileprivate static func isPublic(_ parameter: Substring) -> Bool {
    parameter.contains("=") && publicParameters.contains(parameter.prefix { $0 != "=" })
  }

  private static let publicParameters: Set<Substring> = Set(
    """
    application_name channel_binding client_encoding connect_timeout dbname fallback_application_name
    gssdelegation gssencmode gsslib host hostaddr keepalives keepalives_count keepalives_idle
    keepalives_interval krbsrvname load_balance_hosts max_protocol_version min_protocol_version
    oauth_client_id oauth_issuer oauth_scope options passfile port replication require_auth requirepeer
    requiressl service ssl ssl_max_protocol_version ssl_min_protocol_version sslcert sslcertmode
    sslcompression sslcrl sslcrldir sslkey sslkeylogfile sslmode sslnegotiation sslrootcert sslsni
    target_session_attrs tcp_user_timeout user
    """.split(whereSeparator: \.isWhitespace))
}

/// A URI split as libpq does it: user and password end at the first `@` before any `/`, and may contain `?`.
private struct URIParts {
  private let scheme: Substring
  private let credentials: Substring
  private let rest: Substring

  init(_ text: String) {
    let start = text.firstRange(of: "//")?.upperBound ?? text.startIndex
    scheme = text[..<start]
    if let end = text[start...].firstIndex(where: { $0 == "@" || $0 == "/" }), text[end] == "@" {
      (credentials, rest) = (text[start..<end], text[end...].dropFirst())
    } else {
      (credentials, rest) = ("", text[start...])
    }
  }

  var servers: Substring { rest.prefix { $0 != "/" && $0 != "?" } }

  /// As in `postgres://db?password=p@ss`.
  var hasQueryInUser: Bool { credentials.drop { $0 != "?" }.contains("password=") }

  var hasStrayAtSign: Bool { strayAtSign != nil }

  var withoutSecrets: String {
    let user = credentials.prefix { $0 != ":" && $0 != "?" }
    if hasQueryInUser { return "\(scheme)\(user)" }
    let safe = strayAtSign.map { rest[$0...].dropFirst() } ?? rest
    let query = Self.parameters(of: safe).filter(PostgresAddress.isPublic).joined(separator: "&")
    let place = safe.prefix { $0 != "?" }
    return "\(scheme)\(user)\(user.isEmpty ? "" : "@")\(place)\(query.isEmpty ? "" : "?")\(query)"
  }

  /// Where a password with an unescaped `@` or `/` ends: the last `@` before the parameters.
  private var strayAtSign: Substring.Index? {
    let first = rest.split { $0 == "?" || $0 == "&" }.dropFirst().first {
      PostgresAddress.isPublic($0) || $0.contains("password=")
    }
    return rest[..<(first?.startIndex ?? rest.endIndex)].lastIndex(of: "@")
  }

  private static func parameters(of text: Substring) -> [Substring] {
    // A second `?` is a mistyped `&`, and a password may follow it.
    text.drop { $0 != "?" }.split { $0 == "&" || $0 == "?" }
  }
}
