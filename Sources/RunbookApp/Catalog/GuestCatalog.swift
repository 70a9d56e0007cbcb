import RunbookCore

/// The runbooks that a server offers, as each guest may see and start them.
package struct GuestCatalog: Sendable {
  package let runbooks: RunbookDirectory
  package let offered: Offering

  package func names(for guest: Invitations.Guest, role: Role) -> [String] {
    runbooks.startableNames.filter { !identities(of: $0, for: guest, role: role).isEmpty }
  }

  package func identities(of name: String, for guest: Invitations.Guest, role: Role)
    -> [RunIdentity]
  {
    offered.identities(of: name).filter { guest.rights.has(role, for: $0) }
  }

  /// Compiles a runbook that the guest may start. Accepts only a name, never a path.
  package func inputs(of identity: RunIdentity, for guest: Invitations.Guest) throws -> GuestInputs
  {
    let (name, names) = (identity.name, names(for: guest, role: .view))
    guard names.contains(name) else {
      throw CommandError.noSuchRunbook(name, directory: runbooks.path, known: names)
    }
    let visible = identities(of: name, for: guest, role: .view)
    guard visible.contains(identity) else {
      let choices = visible.map { $0.environment ?? "none" }.joined(separator: ", ")
      throw RunLauncher.Refusal(
        kind: .invalid, reason: "The environment for \(name) must be one of these: \(choices).")
    }
    guard guest.rights.has(.start, for: identity) else {
      throw RunLauncher.Refusal(kind: .forbidden, reason: Role.start.lack)
    }
    return try GuestInputs(
      RunbookDirectory.load(name, in: runbooks.path).plan, identity, for: guest)
  }
}
