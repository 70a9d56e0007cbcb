/// What `reprise exec` was asked to do. Its run has a generated runbook, and no file.
package struct AdHocCommand: Codable, Hashable, Sendable {
  /// The name of such runs in lists. No runbook can have it.
  package static let listedName: String = "(exec)"
  /// The generated runbook's group.
  package static let group: String = "exec_hosts"
  /// The generated runbook's input that holds the command.
  package static let variable: String = "exec_command"
  /// An input that the generated runbook has only if something was piped to the command.
  package static let inputSeal: String = "exec_input_seal"

  /// A host pattern.
  package var hosts: String
  package let code: String
  /// As after `rolling … by`.
  package let batchSize: String?
  package let user: String?
  package let timeout: String?

  package init(hosts: String, code: String, batchSize: String?, user: String?, timeout: String?) {
    (self.hosts, self.code) = (hosts, code)
    (self.batchSize, self.user, self.timeout) = (batchSize, user, timeout)
  }

  /// Those of `exec`, without the code.
  package var arguments: [String] {
    [hosts]
      + [("--by", batchSize), ("--as", user), ("--timeout", timeout)].flatMap { name, value in
        value.map { [name, $0] } ?? []
      }
  }
}
