import RunbookSystem

/// What one attempt of `ssh` may log in with.
///
/// `ssh` offers all of the agent's keys before a file of `-i`, and no option changes that order. A full agent would use up the
/// server's attempts, so the named keys get a connection of their own. The agent's other keys follow if those are refused.
enum KeyOffer {
  /// Without a password, for which nobody should be asked while a key of the agent may still work.
  case namedKeys
  /// For a server that has accepted a named key, and wants a password or a code as well.
  case namedKeysAndPassword
  case everything

  /// The first attempt. One is enough unless `ssh` would offer another key before a named one.
  init(for target: SSHTarget) {
    self = .everything
    guard !target.options.identities.isEmpty, !target.configuration.isOn("identitiesonly"),
      let socket = target.agentSocket,
      let agent = try? SSHAgent(path: socket, deadline: Deadline(after: SSHAgent.listLimit)),
      let keys = try? agent.keys()
    else { return }
    let held: Set<HostKey?> = Set(keys.map { Optional($0.publicKey) })
    let named: Set<HostKey?> = Set(
      target.options.identities
        .compactMap { PrivateKeyFile(path: OpenSSHConfiguration.expandTilde($0)) }.map(\.publicKey))
    if !named.isSubset(of: held), !held.isSubset(of: named) { self = .namedKeys }
  }

  var arguments: [String] {
    switch self {
    case .namedKeys:
      Self.namedKeysAndPassword.arguments
        + ["-o", "PasswordAuthentication=no", "-o", "KbdInteractiveAuthentication=no"]
    case .namedKeysAndPassword: ["-o", "IdentitiesOnly=yes"]
    case .everything: []
    }
  }

  /// The next attempt; nil if the failure is final.
  func next(after failure: OpenSSHFailure) -> KeyOffer? {
    guard self == .namedKeys, failure.isLoginRefused else { return nil }
    return failure.wantsPasswordAfterKey ? .namedKeysAndPassword : .everything
  }
}
