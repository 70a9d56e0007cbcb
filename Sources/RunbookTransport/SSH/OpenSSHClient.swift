import Glibc
import RunbookSystem
import SystemPackage

/// A running `ssh` and its log, which shows its progress.
struct OpenSSHClient: Sendable {
  let pipes: ProcessPipes
  let log: OpenSSHLogs.Log

  /// Starts `ssh`. Takes ownership of `log`, even on failure.
  static func start(
    _ arguments: [String], environment: [String: String], log: OpenSSHLogs.Log
  ) -> Result<OpenSSHClient, ChildProcess.Failure> {
    let started = ProcessPipes.start("ssh", arguments, environment: environment)
    if case .failure = started { log.remove() }
    return started.map { OpenSSHClient(pipes: $0, log: log) }
  }

  /// Kills `ssh` and its children, and frees everything.
  func dispose() {
    pipes.process.killAndReap()
    pipes.close()
    log.remove()
  }
}

extension OpenSSHLogs.Log {
  fileprivate func remove() {
    unlink(path)
    close(descriptor)
  }
}

/// How the start of an `ssh` went.
enum OpenSSHReadiness {
  /// The command is under way; the bytes are the first of its standard error.
  case ready([UInt8])
  /// It gave up; its messages say why.
  case ended
  case late
  /// The operator cancelled a prompt.
  case declined
}

extension OpenSSHClient {
  /// Waits on a connector thread until the command has started on the host.
  ///
  /// `ssh` reports this, and any error, in its debug log. Its standard error carries first the server's
  /// banner and then the command's own errors. Standard error is read before the log: if the log shows no
  /// login yet, those bytes can't have come from the command.
  func waitUntilReady(_ target: SSHTarget, _ askpass: Askpass?, _ messages: inout MessageLines)
    -> OpenSSHReadiness
  {
    var deadline = Deadline(after: target.options.connectTimeout)
    var promptAuthor: String?
    var promptPrefix = ""
    var entries = [log.descriptor, pipes.errors, askpass?.prompts ?? -1].map {
      pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
    }
    var isLoggedIn = false
    var isReady = false
    var early: [UInt8] = []
    while true {
      let count = retryOnInterrupt { poll(&entries, nfds_t(isLoggedIn ? 1 : 3), deadline.milliseconds) }
      guard count > 0 else { return .late }
      var isErrorOpen = true
      if !isLoggedIn { isErrorOpen = Self.gather(pipes.errors) { early += $0 } }
      let isLogOpen = Self.gather(log.descriptor) { bytes in
        messages.add(bytes) { line in
          if line.hasPrefix("Authenticated to ") { isLoggedIn = true }
          if line.hasPrefix("debug1: Sending command: ") { isReady = true }
          if line.hasPrefix("debug1: mux_client_request_session: master session id") {
            isReady = true
          }
          // Passwords are for this server alone; a key's passphrase serves all.
          if line.hasPrefix("debug1: Next authentication method: ") {
            promptAuthor = line.hasSuffix(" publickey") ? nil : target.place
            promptPrefix =
              line.hasSuffix(" keyboard-interactive") ? "(\(target.user)@\(target.address)) " : ""
          }
        }
      }
      if isReady {
        unlink(log.path)
        return .ready(early)
      }
      if let askpass, !isLoggedIn, entries[2].revents != 0 {
        guard askpass.answer(author: promptAuthor, prefix: promptPrefix) else { return .declined }
        deadline = Deadline(after: target.options.connectTimeout)
      }
      let hasWriter = isLogOpen || entries[0].revents & Int16(POLLHUP) == 0
      if isErrorOpen && hasWriter {
        // A master may deliver the command's errors before `ssh` has logged the session.
        if !isLoggedIn, !target.configuration.hasControlMaster || early.count > 64 << 10 {
          messages.add(early)
          early = []
        }
        continue
      }
      // Read both again: the final messages may have arrived after the first read.
      _ = Self.gather(log.descriptor) { messages.add($0) }
      _ = Self.gather(pipes.errors) { early += $0 }
      messages.add(early + [0x0a])
      return .ended
    }
  }

  /// Reads all available bytes. False: end of file, or no writer has opened the FIFO yet.
  static func gather(_ descriptor: Int32, _ take: (ArraySlice<UInt8>) -> Void) -> Bool {
    do {
      while let bytes = try FileDescriptor(rawValue: descriptor).read(upTo: 16384).unlessEmpty { take(bytes[...]) }
      return false
    } catch { return error as? Errno == .wouldBlock }
  }
}
