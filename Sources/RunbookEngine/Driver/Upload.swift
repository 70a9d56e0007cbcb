import RunbookCore
import Synchronization

/// A file transfer that precedes its attempt's exchange. Only the file's digest is journaled; a new owner
/// asks the host how much has arrived.
struct Upload {
  /// The local file is to be read for its checksum, is being read, or its checksum is journaled.
  enum Checksum { case toHash, hashing, pinned }

  enum Stage: Hashable {
    /// Nothing can be done without the checksum.
    case waiting
    /// The host is asked whether it needs the bytes.
    case asking
    /// The entries of a directory that differ are to be read, or are being read, for the checksum of their parcel.
    case toPack, packing
    case toBring(at: Timestamp)
    case moving
    case arrived
  }
  var checksum: Checksum = .toHash
  var stage: Stage = .waiting
  /// Set if the host is asked, and gets the file, by its size alone, because the checksum was not known yet.
  var earlyStamp: FileStamp?
  /// Absolute.
  var path: String
  var task: TaskID
  /// For a directory: its entries or, once the host has been asked, those that differ.
  var listing: DirectoryListing?
  var parcel: Parcel?
  var permit: UploadPermit = .init()
  var tries: Int = 0
  /// When the present try began.
  var triedAt: Timestamp
  /// The most bytes that the host has reported having. `movedAt` is when that number last grew.
  var arrived: Int = -1
  var movedAt: Timestamp

  /// What the action of a directory upload must know about its standard input.
  var values: [String: String] {
    guard listing != nil else { return [:] }
    guard let digest = parcel?.digest else {
      return listing?.entries.isEmpty == true ? ["reprise_parcel": "empty"] : [:]
    }
    return [
      "reprise_parcel": "sent", "reprise_size": String(digest.size),
      "reprise_sha256": digest.sha256,
    ]
  }

  /// When to start or retry the transfer.
  var nextTry: Timestamp? {
    if case .toBring(let time) = stage { time } else { nil }
  }
}

/// Tells a transfer whether it is still wanted, and the driver how far it is.
///
/// A class because the driver and the transfer share one instance.
final class UploadPermit: Sendable {
  private let state: Mutex<(isValid: Bool, arrived: Int)> = .init((isValid: true, arrived: -1))

  var isValid: Bool { state.withLock { $0.isValid } }
  /// The number of bytes that the host had when the latest try began.
  var arrived: Int { state.withLock { $0.arrived } }
  func revoke() { state.withLock { $0.isValid = false } }
  func begins(at count: Int) { state.withLock { $0.arrived = count } }
}
