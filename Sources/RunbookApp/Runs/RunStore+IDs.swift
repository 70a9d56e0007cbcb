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

  /// Like `find`, but the id of an archived run says where that is, and is never taken for the beginning of a longer one.
  package func findToChange(_ name: String?) async throws -> RunSummary {
    guard let name, try await summary(ifAny: name) == nil,
      let directory = try await archiveDirectory(of: name)
    else { return try await find(name) }
    let other: RunSummary? = try? await find(name)
    if let other, !other.id.hasPrefix(name) { return other }
    throw CommandError.usage(
      "run \(name) has been archived in \(directory)",
      help: other.map { "if you mean run \($0.id), give its whole id" }
        ?? "add --state with that directory")
  }
}
