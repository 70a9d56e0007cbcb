@testable import RunbookCore
@testable import RunbookEngine

/// The one local file of a `RewindRunbook`. Its content is its checksum.
struct SimulatedPayload: LocalFiles {
  let content: String

  func digest(of path: String) -> FileDigest {
    FileDigest(size: content.utf8.count, sha256: content)
  }

  func read(_ path: String, at offset: Int, count: Int) -> [UInt8] {
    Array(content.utf8.dropFirst(offset).prefix(count))
  }

  func download(_ source: RemoteFile, to path: String) -> FileDigest { digest(of: path) }
}
