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

  /// Like `find`, but the id of an archived run is never taken for the beginning of a longer one.
  package func findToChange(_ name: String?) async throws -> RunSummary {
    let run = try await find(name)
    guard let name, run.id != name, run.id.hasPrefix(name),
      let directory = try await archiveDirectory(of: name)
    else { return run }
    throw CommandError.usage(
      "run \(name) has been archived in \(directory)",
      help: "if you mean run \(run.id), give its whole id")
  }
}
