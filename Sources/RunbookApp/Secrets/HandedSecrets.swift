import FoundationEssentials
import Glibc
import RunbookCore
import RunbookSystem

/// The values of `from prompt` secrets that a guest has typed. They reach the run's process in its environment, and are written
/// nowhere.
package struct HandedSecrets: Sendable {
  package static let none: HandedSecrets = HandedSecrets(values: [:])
  private static let variable: String = "REPRISE_PROMPTED"

  /// What the server has handed to this process. Read it at the start: that keeps child processes from inheriting it.
  package static let received: HandedSecrets = {
    guard let text = Terminal.environment(variable) else { return none }
    unsetenv(variable)
    return HandedSecrets(
      values: (try? JSONDecoder().decode([String: String].self, from: Data(text.utf8))) ?? [:])
  }()

  private let values: [String: String]

  var isEmpty: Bool { values.isEmpty }

  var variables: [String: String] {
    guard !isEmpty, let json = try? JSONEncoder().encode(values) else { return [:] }
    return [Self.variable: String(decoding: json, as: UTF8.self)]
  }

  func value(of secret: SecretDeclaration) -> [UInt8]? { values[secret.id].map { Array($0.utf8) } }
}

extension HandedSecrets {
  /// - Parameter given: by the secrets' ids. An empty field counts as left out.
  init(_ given: [String: String], for plan: Plan) throws(RunLauncher.Refusal) {
    if let other = Set(given.keys).subtracting(plan.promptedSecrets).min() {
      throw RunLauncher.Refusal(
        kind: .invalid, reason: "\(plan.name) has no `from prompt` secret `\(other.prefix(64))`.")
    }
    guard
      given.values.allSatisfy({ $0.utf8.count <= Limits.handedSecretBytes && !$0.utf8.contains(0) })
    else {
      throw RunLauncher.Refusal(
        kind: .invalid,
        reason: "A secret may have \(Limits.handedSecretBytes) bytes, and no NUL character.")
    }
    self.init(values: given.filter { !$0.value.isEmpty })
  }
}

extension Plan {
  package var promptedSecrets: [SecretID] { secrets.filter { $0.source == .prompt }.map(\.id) }
}
