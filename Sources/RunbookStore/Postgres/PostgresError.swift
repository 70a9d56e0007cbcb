import Runbook

/// An error from the server or from the connection to it.
enum PostgresError: Error {
  /// There is no connection any more, or none could be made.
  case lost(String)
  /// The server refused a statement: its SQLSTATE, and why.
  case refused(code: String, String)

  /// Classifies a failure to connect. Permanent errors are recognized by the server's message. All others
  /// count as transient, such as too many clients, or one of several servers still starting.
  init(connecting text: String) {
    let final = [
      "authentication failed", "password", "pg_hba.conf", "does not exist", "no such database",
      "no such user", "permission denied", "not permitted",
    ]
    let answers = text.split(separator: "FATAL:", omittingEmptySubsequences: false).dropFirst()
    let isRefused =
      !answers.isEmpty && answers.allSatisfy { answer in final.contains { answer.contains($0) } }
    self = isRefused ? .refused(code: "28000", text) : .lost(text)
  }

  /// Whether a retry on a new connection may succeed: the server is unreachable, starting, stopping, a
  /// read-only replica, or overloaded.
  var isTransient: Bool {
    switch self {
    case .lost: true
    case .refused(let code, _):
      ["08", "57"].contains(code.prefix(2))
        || ["25006", "40001", "40P01", "53300", "55P03"].contains(code)
    }
  }

  var reason: String {
    switch self {
    case .lost(let text), .refused(_, let text): text
    }
  }

  /// libpq's message as one line.
  static func plain(_ text: String) -> String {
    let lines = text.split(whereSeparator: \.isNewline).map { $0.drop { $0 == "\t" || $0 == " " } }
    return lines.isEmpty ? "the connection was lost" : lines.joined(separator: "; ")
  }

  func journalError(_ place: String) -> JournalError {
    guard case .refused(let code, let text) = self, !isTransient else {
      return .away(place: place, reason: reason)
    }
    if code == "53100" { return .full(path: place) }
    // Missing privileges, failed authentication, or no such database.
    if code == "42501" || ["28", "3D"].contains(code.prefix(2)) {
      return .notWritable(path: place, reason: text)
    }
    // Our statements and rows fit our schema, so these errors mean that the database was altered.
    if ["22", "23", "42", "XX"].contains(code.prefix(2)) {
      return .damaged(path: place, detail: text)
    }
    return .other("\(place): \(text) (\(code))")
  }
}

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
    let place = Self.parts(text).place.prefix { $0 != "/" && $0 != "?" }
    return place.split(separator: ",").map { server in
      if server.hasPrefix("[") { return String(server.dropFirst().prefix { $0 != "]" }) }
      return String(server.prefix { $0 != ":" })
    }
  }

  /// The address without password and query, safe to display.
  package var shown: String { Self.shown(text) }

  /// Like `shown`, for any text that may be a mistyped address. A directory is returned unchanged.
  package static func shown(_ text: String) -> String {
    guard text.contains("://") || text.lowercased().hasPrefix("postgres") else { return text }
    let (scheme, user, place) = parts(text)
    // If the password contains `@` or `/`, part of it ends up in `place`: hide that too.
    let shown = place.prefix { $0 != "?" }.split(separator: "@", omittingEmptySubsequences: false)
    return String(scheme) + user.prefix { $0 != ":" } + (user.isEmpty ? "" : "@")
      + (shown.last ?? "")
  }

  /// Splits the address as libpq does: user and password end at the first `@` before any `/`, and may contain
  /// `?`.
  private static func parts(
    _ text: String
  ) -> (scheme: Substring, user: Substring, place: Substring) {
    let start = text.firstRange(of: "//")?.upperBound ?? text.startIndex
    let rest = text[start...]
    guard let end = rest.firstIndex(where: { $0 == "@" || $0 == "/" }), rest[end] == "@" else {
      return (text[..<start], "", rest)
    }
    return (text[..<start], rest[..<end], rest[rest.index(after: end)...])
  }
}
