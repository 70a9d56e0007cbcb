import RunbookCore
import RunbookEngine

extension RunStore {
  /// An id that this state has never given out.
  func unusedRunID() async throws(JournalError) -> String {
    for _ in 0..<64 {
      let id = try await newRunID()
      if try await archiveDirectory(of: id) == nil { return id }
    }
    throw .other("no free run id")
  }

  /// Finds a run by what a person has typed. For a guest, only the runs that they may see exist.
  package func lookUp(_ name: String?, where isMeant: (@Sendable (RunSummary) -> Bool)? = nil)
    async throws(JournalError) -> RunSummary
  {
    try await find(name, among: Caller.sees, where: isMeant)
  }

  /// Like `lookUp`, but the id of an archived run says where that is, and is never taken for the beginning of a longer one.
  package func findToChange(_ name: String?) async throws -> RunSummary {
    guard let name, try await summary(ifAny: name) == nil,
      let directory = try await archiveDirectory(of: name),
      await Caller.sees(archived: name, of: self)
    else { return try await lookUp(name) }
    let other: RunSummary? = try? await lookUp(name)
    if let other, !other.id.hasPrefix(name) { return other }
    throw CommandError.usage(
      "run \(name) has been archived in \(directory)",
      help: other.map { "if you mean run \($0.id), give its whole id" }
        ?? (Caller.current == nil ? "add --state with that directory" : "it can only be read"))
  }
}
