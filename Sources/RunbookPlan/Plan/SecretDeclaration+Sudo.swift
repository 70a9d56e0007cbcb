extension SecretDeclaration {
  /// The name of the secret that steps with `as` give to sudo when it asks for a password.
  package static let sudoPassword: String = "sudo_password"
}
