import RunbookCore

/// Files of the machine that runs the engine, which `upload` copies. A directory is known by the name of its
/// `UploadedDirectory`.
///
/// No call blocks the cooperative pool. A file is opened anew for each piece, so that nothing is
/// held open between the pieces of a transfer that may take hours.
package protocol LocalFiles: Sendable {
  /// Size and checksum; reads the whole file in bounded pieces.
  func digest(of path: String) async throws(LocalFileProblem) -> FileDigest
  /// Nil unless it is a regular file that can be read.
  func stamp(of path: String) async -> FileStamp?
  /// At most `count` bytes from `offset` on; fewer only at the end of the file.
  func read(
    _ path: String, at offset: Int, count: Int
  ) async throws(LocalFileProblem) -> [UInt8]
  /// The digest and, of a directory, the entries.
  func source(at path: String) async throws(LocalFileProblem) -> UploadSource
  /// The permissions of group and others that a private directory on the way from `base` takes from a file.
  func closedPermissions(of path: String, from base: String) async -> Int
  /// Some entries of a directory as one file. Fails if they are no longer as listed.
  func parcel(of listing: DirectoryListing, in directory: String) async throws(LocalFileProblem) -> Parcel
  /// The names under which the files of a pattern are stored.
  func names(matching source: RemoteFile) async throws(DownloadProblem) -> [String]
  /// Copies a host's file to `path` and verifies it, continuing where an earlier call stopped.
  func download(_ source: RemoteFile, to path: String) async throws(DownloadProblem) -> FileDigest
  /// The text of a template for one task.
  func render(_ job: TemplateJob) async throws(TemplateProblem) -> Rendering
}

extension LocalFiles {
  package func stamp(of path: String) async -> FileStamp? { nil }

  package func closedPermissions(of path: String, from base: String) async -> Int { 0 }

  /// A file has the mode with which others can reach it from `base`, the directory of the runbook.
  func source(at path: String, from base: String?) async throws(LocalFileProblem) -> UploadSource {
    var found: UploadSource = try await source(at: path)
    let closed: Int = await closedPermissions(of: UploadedDirectory.path(named: path), from: base ?? ".")
    guard closed != 0 else { return found }
    found.digest.mode = found.digest.mode.map { $0 & ~closed }
    found.listing = found.listing.map { listing in
      DirectoryListing(
        listing.entries.map { entry in
          guard case .file = entry.kind else { return entry }
          return DirectoryListing.Entry(path: entry.path, mode: entry.mode & ~closed, kind: entry.kind)
        })
    }
    return found
  }

  package func names(matching source: RemoteFile) async throws(DownloadProblem) -> [String] {
    try await source.matches()
  }
}

/// Simulated machines have no directories, and run no Jinja2.
extension LocalFiles {
  package func render(_ job: TemplateJob) async throws(TemplateProblem) -> Rendering {
    throw .unavailable("no program can be run here")
  }

  package func source(at path: String) async throws(LocalFileProblem) -> UploadSource {
    UploadSource(digest: try await digest(of: path), listing: nil)
  }

  package func parcel(of listing: DirectoryListing, in directory: String) async throws(LocalFileProblem) -> Parcel {
    throw LocalFileProblem(path: directory, reason: "no directories can be read here")
  }
}

/// What is known of a file without reading it.
package struct FileStamp: Sendable {
  package var size: Int
  /// A word that changes whenever the file does.
  package var version: String

  package init(size: Int, version: String) {
    self.size = size
    self.version = version
  }
}

/// What an `upload` copies.
package struct UploadSource: Sendable {
  package var digest: FileDigest
  package var listing: DirectoryListing?

  package init(digest: FileDigest, listing: DirectoryListing?) {
    self.digest = digest
    self.listing = listing
  }
}

/// The bytes that are sent to one host.
package struct Parcel: Sendable {
  package typealias Reader = @Sendable (_ offset: Int, _ count: Int) async throws(LocalFileProblem) -> [UInt8]

  package var digest: FileDigest
  /// Returns fewer bytes than requested only at the end.
  package var read: Reader

  package init(digest: FileDigest, read: @escaping Reader) {
    self.digest = digest
    self.read = read
  }
}

/// Why a local file can't be copied, in words: `no such file`, `it is a directory`.
package struct LocalFileProblem: Error, Hashable, Sendable {
  package var path: String
  package var reason: String

  package init(path: String, reason: String) {
    self.path = path
    self.reason = reason
  }
}

/// Bytes for the attempt of an `upload`, on their way into the run's state directory on a host.
package struct UploadData: Sendable {
  package var run: String
  package var hostName: String
  /// The attempt that finds the bytes on its standard input.
  package var key: AttemptKey
  package var size: Int
  /// Reads `count` bytes at `offset`; fewer only at the end of the file.
  package var read:
    @Sendable (_ offset: Int, _ count: Int) async throws(LocalFileProblem) -> [UInt8]
  /// Called with the number of bytes that the host has or was sent. Returns false to abort the transfer.
  package var progress: @Sendable (_ count: Int) -> Bool
  /// Called before sending, with the number of bytes that the host already has.
  package var begins: @Sendable (_ count: Int) -> Void = { _ in }
  /// The host discards bytes that came with another version. Empty if all that it has are right.
  package var version: String = ""
}

/// Why a file transfer failed.
package enum UploadProblem: Error, Hashable, Sendable {
  /// The channel can't be opened, or broke. A retry may help, and continues where the transfer stopped.
  case interrupted(String)
  /// The host can't store the file, for example because its disk is full.
  case refused(String)
  case local(LocalFileProblem)
}
