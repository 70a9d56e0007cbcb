import RunbookCore
import RunbookSystem
import RunbookTransport

/// Reports the C libraries in use. The release has its own; a build from source uses the system's.
enum LibraryHealth {
  static var findings: [Finding] {
    [
      ssh(
        crypto: LibSSH2.cryptoVersion, hasStrictKeyExchange: LibSSH2.hasStrictKeyExchange,
        today: SystemClock().now().day),
      sqlite,
    ]
  }

  static func ssh(crypto: String, hasStrictKeyExchange: Bool, today: String) -> Finding {
    let text = "libssh2 \(LibSSH2.version) with \(crypto)"
    guard hasStrictKeyExchange else {
      return Finding(
        area: .library, grade: .note, text: text + ": no strict key exchange",
        help: "use the file that `make release` builds, or --transport openssh")
    }
    guard let end = OpenSSLSupport.end(of: crypto, before: today) else {
      return Finding(area: .library, grade: .good, text: text)
    }
    return Finding(
      area: .library, grade: .note,
      text: text + ": upstream support for this OpenSSL ended on \(end)",
      help: "install a newer release of Reprise, or use --transport openssh")
  }

  private static var sqlite: Finding {
    let text = "SQLite \(StateLocation.sqlite)"
    guard StateLocation.sqlite.hasWALResetBug else {
      return Finding(area: .library, grade: .good, text: text)
    }
    return Finding(
      area: .library, grade: .note,
      text: text
        + ": its WAL-reset bug can, rarely, damage a state that two processes write at once",
      help: "use the file that `make release` builds")
  }
}
