import Dispatch
import Glibc
import RunbookCore
import RunbookSystem
import Synchronization
import SystemPackage

/// Passes typed lines, signals and the terminal's size to a command on the server, in order, and until they arrive.
///
/// The terminal itself edits and echoes a line, so typing is as fast as ever. A class because it represents the keyboard.
final class RemoteKeyboard: Sendable {
  private struct State {
    var prompts: Int = 0
    var inputs: Int = 0
    var interrupts: Int = 0
    var hasStarted: Bool = false
    var isHidden: Bool = false
    var sources: [EventSource] = []
  }

  private let connection: ServerConnection
  private let path: String
  private let state: Mutex<State> = Mutex(State())
  private let sending: DispatchQueue = DispatchQueue(label: "sending")

  init(for id: String, through connection: ServerConnection) {
    (self.connection, path) = (connection, "commands/\(id)/input")
  }

  func commandHasStarted() { state.withLock { $0.hasStarted = true } }

  /// A signal that the shell has told us to ignore, as `nohup` does, stays ignored.
  func passSignals(isOutputOnly: Bool) {
    for number in [SIGINT, SIGTERM, SIGHUP] {
      if unsafeBitCast(signal(number, SIG_IGN), to: Int.self) == 1 { continue }
      watch(DispatchSource.makeSignalSource(signal: number)) { [self] in
        if isOutputOnly {
          leave()
          exit(by: number)
        }
        interrupt(by: number)
      }
    }
    // After Ctrl-Z, the shell has turned the echo on again.
    watch(DispatchSource.makeSignalSource(signal: SIGCONT)) { [self] in
      guard state.withLock(\.isHidden) else { return }
      showTyping()
      hideTyping()
    }
    watch(DispatchSource.makeSignalSource(signal: SIGWINCH)) { [self] in
      var input: CallerInput = CallerInput(.resize)
      let size = Terminal.size(.standard)
      (input.width, input.height) = (UInt16(clamping: size.width), UInt16(clamping: size.height))
      send(input)
    }
  }

  /// Nothing is read before the first prompt: what is typed during any other command is meant for the shell.
  func prompt() {
    let isFirst: Bool = state.withLock { state in
      Terminal.discardTypeahead()
      state.prompts += 1
      return state.prompts == 1
    }
    guard isFirst else { return }
    let source: any DispatchSourceRead = DispatchSource.makeReadSource(fileDescriptor: 0)
    let reader: EventSource = EventSource(source)
    watch(source) { [self] in
      var entry: pollfd = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
      let input: CallerInput? = state.withLock { state in
        guard poll(&entry, 1, 0) == 1 else { return nil }
        let bytes: [UInt8] = (try? FileDescriptor.standardInput.read(upTo: 4096)) ?? []
        var input: CallerInput = CallerInput(bytes.isEmpty ? .end : .line)
        (input.text, input.prompts) = (String(decoding: bytes, as: UTF8.self), state.prompts)
        return input
      }
      if entry.revents & ~Int16(POLLIN) != 0 { return reader.source.cancel() }
      if let input { send(input) }
    }
  }

  func hideTyping() { setHidden(true) }
  func showTyping() { setHidden(false) }

  /// Lets the keeper end. If this does not arrive, it ends by itself later.
  func leave() {
    var input: CallerInput = CallerInput(.leave)
    input.number = Int(Int32.max)
    connection.post(path, body: input.compactJSON)
  }

  private func setHidden(_ isHidden: Bool) {
    state.withLock { state in
      var modes: termios = termios()
      guard state.isHidden != isHidden, tcgetattr(0, &modes) == 0 else { return }
      modes.c_lflag = isHidden ? modes.c_lflag & ~tcflag_t(ECHO) : modes.c_lflag | tcflag_t(ECHO)
      tcsetattr(0, TCSANOW, &modes)
      state.isHidden = isHidden
    }
  }

  /// The first goes to the command, which detaches and says so. The second does not wait for that.
  private func interrupt(by number: Int32) {
    let count: Int = state.withLock { state in
      state.interrupts += 1
      return state.interrupts
    }
    if count == 1 { return send(CallerInput(.interrupt)) }
    // A terminal that closes sends two.
    if number == SIGHUP { return }
    showTyping()
    Output.error.write(
      "\nThe server has not confirmed the stop, so the command may go on there. To see:  "
        + "reprise runs --server \(connection.address)\n")
    _exit(ExitStatus.stopped.rawValue)
  }

  private func exit(by number: Int32) -> Never {
    signal(number, SIG_DFL)
    kill(getpid(), number)
    while true { pause() }
  }

  func send(_ input: CallerInput) {
    sending.async { [self] in
      var input: CallerInput = input
      input.number = state.withLock { state in
        state.inputs += 1
        return state.inputs
      }
      while !deliver(input) { poll(nil, 0, 250) }
    }
  }

  /// False if it is worth another try. The keeper may not exist yet.
  private func deliver(_ input: CallerInput) -> Bool {
    let hasStarted: Bool = state.withLock(\.hasStarted)
    switch try? connection.request(path, body: input.compactJSON, take: { _ in true }) {
    case .refused(429, _)?, .refused(503, _)?, .lost?, .unsent?: return false
    case .refused(404, _)?: return hasStarted
    case .refused?, .read?, nil: return true
    }
  }

  private func watch(_ source: any DispatchSourceProtocol, _ handle: @escaping @Sendable () -> Void)
  {
    source.setEventHandler(handler: handle)
    source.resume()
    let kept: EventSource = EventSource(source)
    state.withLock { $0.sources.append(kept) }
  }
}
