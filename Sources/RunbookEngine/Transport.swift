import RunbookCore

/// How the engine reaches hosts.
///
/// A transport opens a link to a host and starts the supervisor there. Everything after that is
/// frames one way and reports the other. `LocalTransport` and the SSH transports differ only in
/// how they get a byte stream to a `/bin/sh`; tests put a simulated fleet here.
package protocol Transport: Sendable {
  /// Opens a link.
  ///
  /// Returns once the supervisor has answered the handshake; `facts` is that answer. Every later report goes
  /// to `receive`, in order, from any thread. When the link is lost, `receive` gets one last `.lost`.
  func connect(
    to destination: Destination, handshake: Handshake, receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts)

  /// Says that `connect` will probably be called for these hosts soon, in this order. The transport may log in meanwhile,
  /// if that changes nothing on them and nothing about the result of `connect`. Does not wait.
  func expect(_ hosts: [Host])

  /// Transfers the file of an `upload` on a separate channel, continuing where an earlier call stopped.
  /// Returns when the host has all of it.
  ///
  /// Two calls for one attempt are harmless, even if an earlier engine's bytes arrive late: every byte is
  /// written at its own offset, and the action verifies the checksum.
  func bring(_ uploadData: UploadData, to destination: Destination) async throws(UploadProblem)

  /// Closes the resources that links share (threads, sockets). Close the links first.
  func shutDown() async
}

extension Transport {
  package func expect(_ hosts: [Host]) {}
}

/// A living connection to one host's supervisor loop.
package protocol HostLink: Sendable {
  /// Queues a frame without waiting; frames are written in order. Frames to a lost link are dropped: the
  /// engine gets `.lost`, and requests an attempt's status before it sends the attempt again.
  func send(_ frame: HostFrame)
  /// Ends the loop on the host; actions in flight keep running. Returns in bounded time; no report follows.
  func close() async
  /// Drops the connection at once, with the frames that this process still has queued.
  func abort()
  /// If the host has owed an answer for some seconds and sent nothing: the milliseconds until the link counts as lost.
  var timeUntilLoss: Int? { get }
}

extension HostLink {
  package var timeUntilLoss: Int? { nil }
  package func abort() {}
}

/// Why no link could be made.
package enum TransportError: Error, Hashable, Sendable {
  /// Name look-up, connection or handshake failed or timed out. May be temporary.
  case unreachable(String)
  /// The login was refused; trying again the same way is useless.
  case refused(String, remedy: String)
  case hostKeyUnknown(fingerprint: String, remedy: String)
  case hostKeyChanged(fingerprint: String, remedy: String)
  /// No POSIX shell, no `setsid`, no writable state directory, no space left.
  case unsuitable(String, remedy: String)
  /// The host violated the supervisor protocol. The engine no longer asks or believes it.
  case distrusted(String)
  /// The host has seen a newer owner of this run: this engine is out of date.
  case stale(knownEpoch: Int)
  /// Another engine drives the run on this host, from a copy of the same journal.
  case taken
  /// The host knows that the run has ended, so this engine's journal is an old copy.
  case ended

  /// Whether waiting and trying again can help.
  package var isTransient: Bool {
    switch self {
    case .unreachable: true
    case .refused, .hostKeyUnknown, .hostKeyChanged, .unsuitable, .distrusted, .stale, .taken,
      .ended:
      false
    }
  }
}

/// The first frame of a link: announces the run and the epoch of its owner.
package struct Handshake: Hashable, Sendable {
  package var run: String
  /// Directory of this host within the run (two inventory hosts may share one home).
  package var hostName: String
  package var epoch: Int
  /// `EPOCH.WORD`, with a random word. The host accepts only the first owner of each epoch.
  package var owner = ""
  /// The marker that the run leaves on hosts after a final outcome. A host that has it refuses the handshake.
  /// Empty if the journal knows of that outcome and the run is now being rolled back.
  package var endMark = ""
  /// The host frees the part of a stream that the engine would not keep with this limit.
  package var outputLimit: Int = DriveOptions().outputLimit

  /// The name of a host's directory; the engine's machine gets `local`. A host that is itself
  /// named `local` gets a leading space, which no host name can contain.
  package static func directory(of host: Target) -> String {
    host == "local" ? " local" : host.name ?? "local"
  }

  /// The epoch of an owner's link: higher than that of any link of an earlier owner, however
  /// often that owner reconnects.
  package static func epoch(owner: Int, link: Int) -> Int { owner << 32 | link }
}

/// What the supervisor says of its host when it starts.
package struct HostFacts: Hashable, Sendable {
  package var bootID: String
  /// Random identifier of the run's state directory on the host, made with it.
  package var directoryID: String
  /// Free bytes on the filesystem of the state directory.
  package var freeBytes: Int
  /// Keys of the attempts that have a claim on the host. A key unknown to the journal means it is outdated.
  package var claims: [String]
  /// Where the state is kept, if the home could not take it.
  package var fallback: Fallback?
  /// Where a container was found whose place the run did not know.
  package var place: HostPlace?
  /// In a replaced container: the tasks whose changes it still has.
  var surviving: Set<TaskID> = []

  package struct Fallback: Hashable, Sendable {
    package var path: String
    /// A reboot empties it.
    package var isVolatile: Bool

    package init(path: String, isVolatile: Bool) {
      self.path = path
      self.isVolatile = isVolatile
    }
  }

  package init(bootID: String, directoryID: String, freeBytes: Int, claims: [String]) {
    self.bootID = bootID
    self.directoryID = directoryID
    self.freeBytes = freeBytes
    self.claims = claims
  }
}
