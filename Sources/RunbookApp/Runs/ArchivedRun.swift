import RunbookCore
import RunbookEngine

/// A run that has been moved to an archive. Its id still leads to it, from a chat message or a ticket.
package struct ArchivedRun: Sendable {
  package let directory: String
  package let store: any RunStore
  package let summary: RunSummary

  /// Nil if the state has the run itself, or has never archived one with this id.
  @MainActor package init?(_ id: String, of state: any RunStore) async throws {
    guard try await state.summary(ifAny: id) == nil,
      let directory = try await state.archiveDirectory(of: id)
    else { return nil }
    self.directory = directory
    do {
      store = try await StateLocation.openStore(directory)
      summary = try await store.summary(of: id)
    } catch {
      throw CommandError.usage(
        "run \(id) has been archived in \(directory), where it can't be read",
        help: "put the archive back there, or give its present place with --state")
    }
  }
}

extension StateLocation {
  /// The run that a command is to read, and the state or archive that has it.
  @MainActor package func openToRead(_ name: String?) async throws -> (any RunStore, RunSummary) {
    let store: any RunStore = try await openStore()
    if let name, await Caller.sees(archived: name, of: store),
      let archived = try await ArchivedRun(name, of: store)
    {
      return (archived.store, archived.summary)
    }
    return (store, try await store.lookUp(name))
  }
}
