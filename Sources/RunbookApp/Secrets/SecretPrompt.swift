import RunbookCore
import RunbookEngine
import RunbookSystem

/// Asks a person for secrets, without echo.
enum SecretPrompt {
  /// Prompts for each `from prompt` secret. Returns no values if nobody is at a terminal.
  static func ask(_ secrets: [SecretDeclaration]) throws(SecretProblem) -> [SecretID: [UInt8]] {
    var values: [SecretID: [UInt8]] = [:]
    guard Terminal.isAttended else { return values }
    for secret in secrets where secret.source == .prompt {
      guard let value = HiddenInput.line(after: "\(secret.name): ") else {
        throw SecretProblem(
          name: secret.name, reason: "nothing was entered", remedy: "type it, then press Enter")
      }
      values[secret.id] = value
    }
    return values
  }
}
