import RunbookCore

/// Somebody who types suggested commands on another machine, for a server to carry out. They name runbooks as that server does,
/// and get none of its logins or credentials.
///
/// A class, so that `Commands` can be compared although this has a function.
package final class RemoteReader: Hashable, Sendable {
  private let runbooks: String
  private let inventory: String?
  let mayResume: @Sendable (RunState) -> Bool

  /// - Parameters:
  ///   - runbooks: the server's directory, as an absolute path.
  ///   - inventory: that of `serve --inventory`, as an absolute path.
  package init(
    runbooks: String, inventory: String?, mayResume: @escaping @Sendable (RunState) -> Bool
  ) {
    (self.runbooks, self.inventory, self.mayResume) = (runbooks, inventory, mayResume)
  }

  /// Whether the server would start the same runbook on the same hosts.
  func canRepeat(_ state: RunState) -> Bool {
    guard let run = state.description, state.binding.command == nil else { return false }
    let file: String =
      "\(run.directory ?? "")/\(state.plan.origin.file.split(separator: "/").last ?? "")"
    return (file == "\(runbooks)/\(state.identity.name).runbook" || !run.startsInDirectory)
      && (run.environment != nil || run.inventory == inventory)
  }

  /// Naming it keeps the server from taking the command with an inventory of its own.
  func declaredInventory(of state: RunState) -> String? {
    inventory == nil ? nil : state.plan.inventory?.path
  }

  package static func == (one: RemoteReader, other: RemoteReader) -> Bool { one === other }
  package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
