import RunbookCore

/// Remedies for sudo's refusals: sudo says what it lacks, but not what to do about it.
enum SudoAdvice {
  private static let remedies: [(message: String, remedy: String)] = [
    ("a password is required", "add --ask-sudo-password, or declare `secret sudo_password`"),
    ("authentication is required", "add --ask-sudo-password, or declare `secret sudo_password`"),
    (
      "askpass program could not",
      "sudo-rs needs a home directory that is not full or mounted noexec; or use NOPASSWD"
    ),
    ("invalid option", "a password needs sudo-rs 0.2.11 or later; upgrade it, or use NOPASSWD"),
    ("incorrect password", "resume with the right password; it was not retried on this host"),
    ("must have a tty", "add `Defaults:LOGIN !requiretty` with `sudo visudo` on the host"),
    ("log_input would", allowing("NOLOG_INPUT:")),
    ("log_output would", allowing("NOLOG_OUTPUT:")),
    (
      "a log of subcommands",
      "add `Defaults:LOGIN !log_subcmds, !intercept` with `sudo visudo` on the host, and remove any tag `INTERCEPT:`"
    ),
    ("not allowed to run", "allow it with `sudo visudo` on the host: `LOGIN ALL=(USER) ALL`"),
    ("unknown user", "create the user on the host, or correct the step's `as`"),
    ("user '", "create the user on the host, or correct the step's `as`"),
    ("sudo: not found", "install sudo on the host, or log in as that user and remove `as`"),
  ]

  private static func allowing(_ tag: String) -> String {
    "put `\(tag)` before the commands of the login's rule with `sudo visudo` on the host, or keep the secret in a file there"
  }

  /// The remedy line for a message from a host; none if it is not one of sudo's known refusals.
  static func lines(for message: String) -> [Line] {
    guard message.contains("sudo: ") || message.contains("sudo-rs: "),
      let known = remedies.first(where: { message.contains($0.message) })
    else { return [] }
    return [Detail.toDo.line(known.remedy)]
  }
}
