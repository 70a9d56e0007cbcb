import RunbookTransport

/// Reports the C libraries in use. The release has its own; a build from source uses the system's.
enum LibraryHealth {
  static var findings: [Finding] { [ssh, sqlite] }

  private static var ssh: Finding {
    let text = "libssh2 \(LibSSH2.version) with \(LibSSH2.cryptoVersion)"
    if LibSSH2.hasStrictKeyExchange { return Finding(area: .library, grade: .good, text: text) }
    return Finding(
      area: .library, grade: .note, text: text + ": no strict key exchange",
      help: "use the file that `make release` builds, or --transport openssh")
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
