import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem

/// Keeps the invitations with the runs: in a file that only their user can read, or in the database.
/// The first change replaces the secrets that an earlier release has stored by their hashes.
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
    guard let database else { return try updateFile(change) }
    // A file that was merged has the same secrets. It may be read-only, and is not needed any more.
    try? updateFile { _ in }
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

  private func fileText() throws(CommandError) -> String {
    String(decoding: TextFile.exists(path) ? try TextFile.read(path).bytes : [], as: UTF8.self)
  }

  private func readFile() throws(CommandError) -> Invitations { Invitations(text: try fileText()) }

  private func updateFile<Value>(_ change: (inout Invitations) throws -> Value) throws -> Value {
    let before: String = try fileText()
    var invitations: Invitations = Invitations(text: before)
    let value: Value = try change(&invitations)
    if invitations.text != before { try writeFile(invitations) }
    return value
  }

  private func writeFile(_ invitations: Invitations) throws(CommandError) {
    // Create the file with mode 0600 before anything is written to it.
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    if descriptor >= 0 { close(descriptor) }
    try TextFile.write(invitations.text, to: path)
  }
}
