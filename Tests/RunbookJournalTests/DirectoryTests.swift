import Foundation
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

@Suite struct DirectoryTests {
  private let directory = TemporaryDirectory()

  @Test func aMissingDirectoryIsMadeForItsOwnerOnly() async throws {
    let deep = directory.path + "/a/b/state/"
    _ = try await DatabaseStore.open(forWriting: true, at: deep)
    let attributes = try FileManager.default.attributesOfItem(atPath: deep)
    #expect((attributes[.posixPermissions] as? NSNumber)?.intValue == 0o700)
  }

  @Test func whatACloneBringsReadableIsClosedBeforeAnythingIsWritten() async throws {
    let files = FileManager.default
    try files.createDirectory(atPath: directory.state, withIntermediateDirectories: true)
    _ = files.createFile(atPath: directory.database, contents: nil)
    for path in [directory.state, directory.database] {
      try files.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
    }
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let journal = try await file.begin(sampleSource("7f3c"))
    try await journal.append(task(1))
    func mode(_ path: String) throws -> Int? {
      (try files.attributesOfItem(atPath: path)[.posixPermissions] as? NSNumber)?.intValue
    }
    #expect(try mode(directory.state) == 0o700)
    for name in try files.contentsOfDirectory(atPath: directory.state) {
      #expect(try mode("\(directory.state)/\(name)") == 0o600, "\(name)")
    }
  }

  /// `--state /tmp`, and a link that came with a checkout.
  @Test(arguments: [false, true])
  func whatIsThereForOthersStaysOpen(_ isLink: Bool) async throws {
    let files = FileManager.default
    let others = directory.path + "/others"
    try files.createDirectory(
      atPath: isLink ? others : others + "/sub", withIntermediateDirectories: true)
    try files.setAttributes([.posixPermissions: 0o755], ofItemAtPath: others)
    if isLink { try files.createSymbolicLink(atPath: directory.state, withDestinationPath: others) }
    _ = try await DatabaseStore.open(
      forWriting: true, at: isLink ? directory.state + "/" : others)
    func mode(_ path: String) throws -> Int? {
      (try files.attributesOfItem(atPath: path)[.posixPermissions] as? NSNumber)?.intValue
    }
    #expect(try mode(others) == 0o755)
    #expect(try mode(others + "/reprise.sqlite") == 0o600)
  }

  @Test func aLinkInThePlaceOfTheJournalIsRefused() async throws {
    let files = FileManager.default
    let other = directory.path + "/other"
    try files.createDirectory(atPath: directory.state, withIntermediateDirectories: true)
    _ = files.createFile(atPath: other, contents: nil, attributes: [.posixPermissions: 0o644])
    try files.createSymbolicLink(atPath: directory.database, withDestinationPath: other)
    await #expect(throws: JournalError.self) {
      _ = try await DatabaseStore.open(forWriting: true, at: directory.state)
    }
    let mode = try files.attributesOfItem(atPath: other)[.posixPermissions] as? NSNumber
    #expect(mode?.intValue == 0o644)
  }

  @Test func readingMakesNothing() async throws {
    await #expect(throws: JournalError.notFound(path: directory.state)) {
      _ = try await DatabaseStore.open(at: directory.state)
    }
    try FileManager.default.createDirectory(
      atPath: directory.state, withIntermediateDirectories: true)
    await #expect(throws: JournalError.notFound(path: directory.database)) {
      _ = try await DatabaseStore.open(at: directory.state)
    }
    #expect(try FileManager.default.contentsOfDirectory(atPath: directory.state) == [])
  }

  @Test func aFileInThePlaceOfTheDirectoryIsRefused() async throws {
    _ = FileManager.default.createFile(atPath: directory.state, contents: nil)
    let expected = JournalError.notWritable(path: directory.state, reason: "Not a directory")
    await #expect(throws: expected) {
      _ = try await DatabaseStore.open(forWriting: true, at: directory.state)
    }
    await #expect(throws: expected) { _ = try await DatabaseStore.open(at: directory.state) }
    await #expect(
      throws: JournalError.notWritable(
        path: directory.state + "/below", reason: "Not a directory")
    ) { _ = try await DatabaseStore.open(forWriting: true, at: directory.state + "/below") }
  }

  @Test func everyCommitIsSynced() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let (mode, synchronous) = try await file.thread.run { () throws(JournalError) in
      try file.backend.read { db in
        (
          try db.first("PRAGMA journal_mode") { try $0.text(0) },
          try db.first("PRAGMA synchronous") { try $0.int(0) }
        )
      }
    }
    #expect(mode == "wal" && synchronous == 2)
  }

  @Test func aFileThatAnotherProgramKeepsLockedIsBusyAndThenGoesOn() async throws {
    let file = try await DatabaseStore.open(
      forWriting: true, at: directory.state, busySeconds: 1)
    let journal = try await file.begin(sampleSource("7f3c"))
    let other = try SQLiteDatabase(directory.database)
    try other.run("BEGIN IMMEDIATE")
    let start = ContinuousClock.now
    await #expect(throws: JournalError.busy(path: directory.database, seconds: 1)) {
      try await journal.append(task(1))
    }
    let waited = ContinuousClock.now - start
    #expect(waited >= .seconds(1) && waited < .seconds(10))
    // A reader is not held up by a writer.
    let history = try await DatabaseStore.open(at: directory.state, busySeconds: 1)
    #expect(try await history.facts(of: "7f3c").count == 2)
    try other.run("ROLLBACK")
    try await journal.append(task(1))
    #expect(try await history.facts(of: "7f3c").count == 5)
  }

  @Test func filesystemsOfTheNetworkAreKnown() {
    let mounts = """
      22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
      30 22 0:27 / /home rw shared:9 - nfs4 server:/home rw,vers=4.2
      31 30 8:2 / /home/local rw - xfs /dev/sdb1 rw
      32 22 0:40 / /mnt/far\\040away rw master:2 - fuse.sshfs a@b:/ rw
      33 22 0:41 / /mnt/disk rw - fuseblk /dev/sdc1 rw
      34 22 0:42 / /home/local rw - cifs //x/y rw
      short line
      """
    #expect(Filesystem.kind(of: "/var/lib", mounts: mounts) == "ext4")
    #expect(Filesystem.kind(of: "/home/ada/state", mounts: mounts) == "nfs4")
    #expect(Filesystem.kind(of: "/homes", mounts: mounts) == "ext4")
    #expect(Filesystem.kind(of: "/home/local", mounts: mounts) == "cifs")
    #expect(Filesystem.kind(of: "/mnt/far away/x", mounts: mounts) == "fuse.sshfs")
    #expect(Filesystem.isNetwork("nfs4") && Filesystem.isNetwork("fuse.sshfs"))
    #expect(!Filesystem.isNetwork("ext4") && !Filesystem.isNetwork("fuseblk"))
    #expect(!Filesystem.isNetwork("tmpfs") && !Filesystem.isNetwork("overlay"))
  }
}
