import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem

/// Keeps the invitations with the runs: in a file that only their user can read, or in the database.
/// Anyone who can read them there could write to the journal anyway.
///
/// Earlier releases kept a database's invitations in a file on each machine. That file is merged in once.
package struct InvitationStore: Sendable {
  private let database: (any RunStore)?
  private let path: String

  private static let name: String = "people"

  /// - Parameter state: the state directory, or the address of the database that `store` has open.
  package init(_ store: (any RunStore)?, state: String) {
    let isShared = StateLocation.isDatabase(state)
    database = isShared ? store : nil
    path = Path.join(isShared ? DefaultPlaces.state : state, Self.name)
  }

  package func read() async throws -> Invitations {
    guard let database else { return try readFile() }
    return try merged(try await database.setting(Self.name))
  }

  /// Applies a change and saves the result. The change is repeated if another machine was faster.
  @MainActor package func update<Value>(
    _ change: (inout Invitations) throws -> Value
  ) async throws -> Value {
    guard let database else {
      var invitations = try readFile()
      let before = invitations
      let value = try change(&invitations)
      if invitations != before { try writeFile(invitations) }
      return value
    }
    for _ in 0..<20 {
      let old = try await database.setting(Self.name)
      var invitations = try merged(old)
      let value = try change(&invitations)
      let new = invitations.text
      if new == old { return value }
      if try await database.replaceSetting(Self.name, old: old, new: new) { return value }
    }
    throw JournalError.other("other processes keep changing the invitations")
  }

  private func merged(_ shared: String?) throws(CommandError) -> Invitations {
    var invitations = Invitations(text: shared ?? "")
    try invitations.merge(from: Person.current.machine + ":" + Path.whole(path), readFile)
    return invitations
  }

  private func readFile() throws(CommandError) -> Invitations {
    let bytes = TextFile.exists(path) ? try TextFile.read(path).bytes : []
    return Invitations(text: String(decoding: bytes, as: UTF8.self))
  }

  private func writeFile(_ invitations: Invitations) throws(CommandError) {
    // Create the file with mode 0600 before any secret is written to it.
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    if descriptor >= 0 { close(descriptor) }
    try TextFile.write(invitations.text, to: path)
  }
}
