import CSQLite
import Foundation
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookStore

/// SQLite's WAL-reset race needs a commit during a checkpoint.
@Suite(.aboutFiles) struct WALCheckpointTests {
  @Test func nobodyCanCommitDuringACheckpointAndTheLogIsReused() async throws {
    let directory = TemporaryDirectory()
    let store = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let journal = try await store.begin(sampleSource("7f3c"))
    watched.withLock { $0 = directory.database }
    let system = try #require(sqlite3_vfs_find(nil))
    let hook = unsafeBitCast(writeAfterTryingToLock, to: sqlite3_syscall_ptr.self)
    try #require(system.pointee.xSetSystemCall(system, "pwrite64", hook) == SQLITE_OK)
    defer { _ = system.pointee.xSetSystemCall(system, "pwrite64", nil) }

    let megabyte = [UInt8](repeating: 65, count: 1 << 20)
    for number in 0..<14 { try await journal.append(task(number, output: megabyte)) }

    let outcomes = couldLock.withLock { $0 }
    #expect(outcomes.count >= 3 && !outcomes.contains(true), "\(outcomes)")
    let log = try FileManager.default.attributesOfItem(atPath: directory.database + "-wal")
    #expect(try #require(log[.size] as? Int) < 6 << 20)
    await journal.release()
  }
}

private let watched = Mutex("")
private let couldLock = Mutex<[Bool]>([])

/// In WAL mode only a checkpoint writes to the database file, starting with its first page.
private let writeAfterTryingToLock: @convention(c) (Int32, UnsafeRawPointer, Int, Int) -> Int = {
  file, bytes, count, offset in
  let path = watched.withLock { $0 }
  if offset == 0,
    path == (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(file)"))
  {
    let isLocked = (try? SQLiteDatabase(path).begin(.writing)) != nil
    couldLock.withLock { $0.append(isLocked) }
  }
  return pwrite(file, bytes, count, offset)
}
