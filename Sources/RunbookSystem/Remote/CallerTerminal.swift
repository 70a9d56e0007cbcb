import Glibc
import RunbookCore
import Synchronization
import SystemPackage

/// The terminal of the person for whom this process runs on the server. `Terminal`, `Output` and `HiddenInput` use it in place of
/// their own, so a command need not know where its caller is.
///
/// Its `CommandKeeper` gives this process the typed lines as standard input, and a socket as standard output. The socket carries
/// frames one way, and news of the caller the other. A class because it represents that socket.
package final class CallerTerminal: Sendable {
  package struct Description: Codable, Sendable {
    /// The variables that say what a terminal can show.
    static let variableNames: [String] = ["TERM", "NO_COLOR", "LC_ALL", "LC_CTYPE", "LANG"]

    /// Those of the descriptors 0 to 2 that are a terminal. Standard input counts only in the foreground.
    fileprivate(set) var terminals: [Int32] = []
    fileprivate var width: UInt16 = 80
    fileprivate var height: UInt16 = 24
    fileprivate(set) var variables: [String: String] = [:]

    /// That of this process.
    package static var own: Description {
      let size = Terminal.size(Terminal.isTerminal(.standard) ? .standard : .error)
      return Description(
        terminals: (0...2).filter { $0 == 0 ? Terminal.canRead : isatty($0) == 1 },
        width: UInt16(clamping: size.width), height: UInt16(clamping: size.height),
        variables: variableNames.reduce(into: [:]) { $0[$1] = Terminal.environment($1) })
    }
  }

  /// What the keeper tells this process, whenever any of it changes.
  struct News: BitwiseCopyable {
    /// Both are 0 until the terminal is resized.
    var width: UInt16 = 0
    var height: UInt16 = 0
    var isPresent: UInt16 = 1
    /// How many roll calls the caller has answered.
    var signs: UInt16 = 0
  }

  private static let own: AtomicLazyReference<CallerTerminal> = AtomicLazyReference()

  /// Nil in a process that has no caller.
  package static var current: CallerTerminal? { own.load() }

  let description: Description
  private let socket: Int32
  private let writing: Mutex<Void> = Mutex(())
  private let latest: Mutex<News> = Mutex(News())

  private init(_ description: Description) {
    self.description = description
    socket = fcntl(1, F_DUPFD_CLOEXEC, 3)
    // Whatever does not go through `Output` must not get between the frames.
    dup2(2, 1)
  }

  /// - Parameter description: nil for a caller without a terminal.
  package static func connect(_ description: Description?) {
    _ = own.storeIfNil(CallerTerminal(description ?? Description()))
  }

  /// Whether the caller has a connection now. One that has just died may still seem to.
  package var isPresent: Bool { news.isPresent == 1 }

  /// Whether the caller answers within five seconds. Blocks the calling thread.
  package func answersRollCall() -> Bool {
    let (before, patience): (UInt16, Deadline) = (news.signs, Deadline(after: .seconds(5)))
    send(.rollCall)
    while news.signs == before, !patience.hasPassed { poll(nil, 0, 10) }
    return news.signs != before
  }

  var size: (width: Int, height: Int) {
    let news: News = news
    let (width, height) =
      news.width > 0 ? (news.width, news.height) : (description.width, description.height)
    return (min(max(Int(width), 1), 1000), min(max(Int(height), 1), 1000))
  }

  /// Lets the caller's command line exit, although this process goes on.
  package func dismiss(with status: Int32) { send(.exit, [UInt8(truncatingIfNeeded: status)]) }

  func write(_ bytes: UnsafeRawBufferPointer, to descriptor: Int32) {
    for start in stride(from: 0, to: bytes.count, by: Frame.mostBytes) {
      send(descriptor == 1 ? .output : .error, bytes[start...].prefix(Frame.mostBytes))
    }
  }

  func discardTypeahead() {
    send(.prompt)
    var byte: UInt8 = 0
    while recv(0, &byte, 1, Int32(MSG_DONTWAIT)) > 0 {}
  }

  /// Nil after Ctrl-D, once `isCancelled`, or if the caller stays away. A prompt may keep others from the run.
  func line(after prompt: String, on output: Output, isEchoed: Bool, isCancelled: () -> Bool)
    -> [UInt8]?
  {
    if !isEchoed { send(.hideTyping) }
    defer { if !isEchoed { send(.showTyping) } }
    discardTypeahead()
    output.write(prompt)
    var patience: Deadline = Deadline(after: .seconds(Limits.absenceAtPromptSeconds))
    while !Deadline(after: .milliseconds(100)).wait(for: POLLIN, on: 0) {
      if isPresent { patience = Deadline(after: .seconds(Limits.absenceAtPromptSeconds)) }
      if isCancelled() || patience.hasPassed { return nil }
    }
    let typed: [UInt8]? = (try? FileDescriptor.standardInput.read(upTo: 8192))?.unlessEmpty
    if !isEchoed || typed == nil { output.write("\n") }
    return typed.map { Array($0.prefix { $0 != 10 }) }
  }

  private var news: News {
    latest.withLock { latest in
      while recv(socket, &latest, MemoryLayout<News>.size, Int32(MSG_DONTWAIT)) > 0 {}
      return latest
    }
  }

  /// Without a keeper nobody can read it, and the command goes on as it does with a closed pipe.
  private func send(_ kind: Frame.Kind, _ bytes: some Collection<UInt8> = []) {
    let frame: [UInt8] = Frame.encoded(kind, bytes)
    writing.withLock { _ in _ = try? FileDescriptor(rawValue: socket).writeAll(frame) }
  }
}
