import RunbookCore
import RunbookEngine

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
        || ["25006", "25P03", "40001", "40P01", "53300", "55P03"].contains(code)
    }
  }

  var isLockTimeout: Bool {
    if case .refused("55P03", _) = self { true } else { false }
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
    // Missing privileges, an unsuitable encoding, failed authentication, or no such database.
    if ["42501", "22P05"].contains(code) || ["28", "3D"].contains(code.prefix(2)) {
      return PostgresSetup.mistake(text, at: place)
    }
    // Our statements and rows fit our schema, so these errors mean that the database was altered.
    if ["22", "23", "42", "XX"].contains(code.prefix(2)) {
      return .damaged(path: place, detail: text)
    }
    return .other("\(place): \(text)" + (code.isEmpty ? "" : " (\(code))"))
  }
}
