import Glibc
import RunbookCore
import SystemPackage

/// The process between the server and a command that runs for a remote caller. It keeps the command's output until the caller has
/// it, and passes on what they type. Neither a lost connection nor a restart of the server reaches it, and it writes no file.
///
///     caller ──HTTP──▶ reprise serve ──KeeperSocket──▶ keeper ──CallerTerminal──▶ command
package struct CommandKeeper {
  /// Set for a process that is to be a keeper. Its standard input is the listening socket, and its arguments are the command's.
  package static let variable: String = "REPRISE_KEEPER"
  /// What the command gets when its caller is gone for good. One that drives a run ignores it.
  package static let abandonment: Int32 = SIGUSR1

  private let command: ChildProcess
  private let typing: Int32
  /// These two are -1 once they have ended.
  private var frames: Int32
  private var errors: Int32
  private var partial: [UInt8] = []
  private var unread: UnreadFrames = UnreadFrames()
  private var news: CallerTerminal.News = CallerTerminal.News()
  private var prompts: Int = 0
  private var lastInput: Int = 0
  private var patience: Deadline = Deadline(after: .seconds(Limits.absenceSeconds))

  package static func keepIfRequested() {
    guard Terminal.environment(variable) != nil else { return }
    do {
      var keeper: CommandKeeper = try CommandKeeper()
      keeper.serve()
      keeper.abandon()
      _exit(0)
    } catch {
      Output.error.write("the command can't be started: \(error)\n")
      _exit(1)
    }
  }

  private init() throws(Errno) {
    // Like a terminal, such a socket delivers one line at a time, and an empty read is not the last.
    guard let lines = DescriptorPair(SOCK_SEQPACKET), let output = DescriptorPair(),
      let stray = DescriptorPair()
    else { throw Errno(rawValue: errno) }
    let spawned: Result<ChildProcess, ChildProcess.Failure> = ChildProcess.spawn(
      CommandLine.arguments[0], Array(CommandLine.arguments.dropFirst()), input: lines.second,
      output: output.second, errors: stray.second, hiding: [Self.variable])
    switch spawned {
    case .success(let process): command = process
    case .failure(.system(let code)): throw Errno(rawValue: code)
    }
    (typing, frames, errors) = (lines.first, output.first, stray.first)
    for pair in [lines, output, stray] {
      close(pair.second)
      setNonBlocking(pair.first)
    }
  }

  private mutating func serve() {
    while !patience.hasPassed {
      var entries: [pollfd] = [0, unread.isFull ? -1 : frames, unread.isFull ? -1 : errors].map {
        pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
      }
      entries.append(unread.interest)
      poll(&entries, nfds_t(entries.count), 1000)
      if unread.isFollowed { patience = Deadline(after: .seconds(Limits.absenceSeconds)) }
      if entries[3].revents & Int16(POLLHUP | POLLERR) != 0 { unread.hangUp() }
      if entries[2].revents != 0 { readErrors() }
      if entries[1].revents != 0 { readFrames() }
      if entries[0].revents != 0 { answer() }
      unread.send()
      if (news.isPresent == 1) != unread.isFollowed {
        news.isPresent = unread.isFollowed ? 1 : 0
        tell()
      }
    }
  }

  /// Nil at the end. Empty if nothing has come.
  private static func read(_ socket: Int32) -> [UInt8]? {
    do {
      return try FileDescriptor(rawValue: socket).read(upTo: Frame.mostBytes).unlessEmpty
    } catch {
      return error as? Errno == .wouldBlock ? [] : nil
    }
  }

  /// What the command writes past `Output`, such as the message of a crash.
  private mutating func readErrors() {
    guard errors >= 0, let bytes = Self.read(errors) else {
      errors = -1
      return
    }
    if !bytes.isEmpty { unread.append(.error, bytes) }
  }

  private mutating func readFrames() {
    guard let bytes = Self.read(frames) else {
      readErrors()
      (frames, errors) = (-1, -1)
      let status: Int32 = command.reap(by: Deadline(after: .seconds(60))) ?? 128 + SIGKILL
      unread.isComplete = true
      return unread.append(.exit, [UInt8(truncatingIfNeeded: status)])
    }
    partial += bytes
    for frame in Frame.take(from: &partial) {
      if frame.kind == .prompt { prompts += 1 }
      if let kind = frame.kind { unread.append(kind, frame.bytes) }
    }
  }

  private mutating func answer() {
    switch KeeperSocket.accept(on: 0) {
    case (let socket, .follow(let position))?: unread.follow(on: socket, from: position)
    case (let socket, .input(let input))?:
      if input.number > lastInput { take(input) }
      close(socket)
    case nil: break
    }
  }

  private mutating func take(_ input: CallerInput) {
    lastInput = input.number
    switch input.kind {
    case .leave: patience = Deadline(after: .zero)
    // The process has been reaped, and another may have its id.
    case _ where frames < 0: break
    case .present:
      news.signs &+= 1
      tell()
    case .interrupt: kill(command.pid, SIGINT)
    case .resize:
      (news.width, news.height) = (input.width ?? 0, input.height ?? 0)
      tell()
      kill(command.pid, SIGWINCH)
    case .line, .end:
      guard input.prompts == prompts else { return }
      let bytes: [UInt8] =
        input.kind == .end ? [] : (input.text ?? "").utf8.prefix { $0 != 10 }.prefix(4095) + [10]
      send(typing, bytes, bytes.count, 0)
    }
  }

  private func tell() {
    guard frames >= 0 else { return }
    withUnsafeBytes(of: news) { _ = write(frames, $0.baseAddress, $0.count) }
  }

  /// Without its keeper, a command's output goes nowhere and its input has ended.
  private mutating func abandon() {
    if frames >= 0 { kill(command.pid, Self.abandonment) }
  }
}
