import RunbookCore
import RunbookEngine

extension JournalError {
  /// Runs `work` on the state at `path` and converts any error to a `JournalError`.
  ///
  /// - Parameter own: converts the database's own errors; returns nil for others.
  static func mappingErrors<Success>(
    path: String, _ work: () throws -> Success, own: (any Error) -> JournalError?
  ) throws(JournalError) -> Success {
    do {
      return try work()
    } catch let error as JournalError {
      throw error
    } catch let damage as Damage {
      throw .damaged(path: path, detail: damage.detail)
    } catch EventCodingError.malformed(let detail) {
      throw .damaged(path: path, detail: detail)
    } catch is EventCodingError {
      // Only a newer program writes events that this one does not know.
      throw .newerVersion(path: path, found: Schema.version + 1, supported: Schema.version)
    } catch {
      throw own(error) ?? .other("\(path): \(error)")
    }
  }
}
