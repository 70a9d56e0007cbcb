/// Why Ansible could not open a vault. Ansible's own words are not repeated, since they may quote a password.
struct VaultFailure {
  let reason: String
  let help: String

  private static let naming: String =
    "name a file with the password in ANSIBLE_VAULT_PASSWORD_FILE, or as `vault_password_file` in ansible.cfg"

  /// Ansible's messages in lower case. One about a password's source comes first, because the others may follow from it.
  private static let known: [(marks: [String], reason: String, help: String)] = [
    (
      ["vault password file", "was not found"], "the file with its vault's password does not exist",
      naming
    ),
    (
      ["could not read vault password file"], "the file with its vault's password can't be read",
      "make it readable for the user who runs reprise"
    ),
    (["invalid vault password was provided"], "the password of its vault is empty", naming),
    (
      ["problem running vault password"], "the script for its vault's password can't be started",
      "if the file holds the password itself, remove its execute permission"
    ),
    (
      ["vault password", "script", "returned non-zero"],
      "the script for its vault's password failed",
      "run that script by hand to see why; it can't prompt here"
    ),
    (
      ["vault format"], "a file of its vault is damaged",
      "find it with `ansible-vault view FILE`, and restore it"
    ),
    (["decryption failed"], "the password of its vault is wrong", naming),
    (["no vault secrets found"], "the password of its vault is missing", naming),
  ]

  /// Nil if the messages are about something else.
  init?(ansibleErrors: String) {
    // Ansible wraps its warnings at spaces.
    let text: String = ansibleErrors.lowercased().split(whereSeparator: \.isWhitespace)
      .joined(separator: " ")
    guard let found = Self.known.first(where: { $0.marks.allSatisfy { text.contains($0) } }) else {
      return nil
    }
    (reason, help) = (found.reason, found.help)
  }
}
