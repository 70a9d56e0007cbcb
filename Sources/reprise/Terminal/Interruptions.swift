import Dispatch
import Glibc
import RunbookApp
import RunbookCore
import RunbookSystem
import Synchronization

/// Passes signals, terminal resizes and typed input to the driver and the screen, without signal handlers.
///
/// The first Ctrl-C, SIGTERM or SIGHUP detaches: nothing new starts, and actions on the hosts keep running. A
/// second one ends this process at once. A lost terminal counts as SIGHUP, unless SIGHUP is ignored
/// (`nohup`): then the run continues without a display.
final class Interruptions: Sendable {
  private let queue = DispatchQueue(label: "interruptions")
  private let sources = Mutex<[EventSource]>([])
  private let reader = Mutex<EventSource?>(nil)
  private let isDetaching = Mutex(false)
  private enum Stage {
    /// The run is driven.
    case driven
    /// Driving has ended, and the closing lines are being printed.
    case over
    /// The closing lines are printed. The process will exit with this status.
    case told(ExitStatus)
  }
  private let stage = Mutex(Stage.driven)
  private let watched = Mutex<[Int32]>([])
  /// SIGHUP is not ignored.
  private let hangsUp = Mutex(false)
  private let detach: @Sendable () -> Void
  private let lastWord: String
  private let farewell: String?

  /// - Parameters:
  ///   - lastWord: written before a second signal ends the process.
  ///   - farewell: for a remote caller who may not stop the run. It is written, and only their own command ends.
  ///   - detach: called once, on a queue of its own.
  init(lastWord: String, farewell: String?, detach: @escaping @Sendable () -> Void) {
    self.farewell = farewell
    self.lastWord = lastWord
    self.detach = detach
  }

  func start(screen: Screen?) {
    for number in [SIGINT, SIGTERM, SIGHUP] {
      if isIgnored(number) { continue }
      if number == SIGHUP { hangsUp.withLock { $0 = true } }
      watch(number) { [self] in interrupt(isByCaller: number == SIGINT) }
    }
    watch(SIGWINCH) { [self] in
      if case .driven = stage.withLock(\.self) { screen?.show(.resized) }
    }
  }

  /// Passes every typed line to `answer`, and nil for end of input. A terminal may deliver more
  /// lines after that.
  func readLines(_ answer: @escaping @Sendable (String?) -> Void) {
    let source = DispatchSource.makeReadSource(fileDescriptor: 0, queue: queue)
    source.setEventHandler { [self] in
      var buffer = [UInt8](repeating: 0, count: 1024)
      guard let count = HiddenInput.readOther(into: &buffer) else { return }
      if count > 0 {
        answer(String(decoding: buffer[..<count], as: UTF8.self))
      } else {
        var input = pollfd(fd: 0, events: 0, revents: 0)
        let isOver = count < 0 || poll(&input, 1, 0) != 0
        if isOver { reader.withLock { $0 }?.source.cancel() }
        // A remote caller who is gone has not asked for anything.
        if !isOver || CallerTerminal.current == nil { answer(nil) }
      }
    }
    let kept = EventSource(source)
    keep(kept)
    reader.withLock { $0 = kept }
  }

  /// Handles a signal: the first detaches, the second exits.
  func interrupt(isByCaller: Bool = true) {
    switch stage.withLock(\.self) {
    case .driven: break
    case .over: return
    case .told(let status): _exit(status.rawValue)
    }
    if isByCaller, let farewell {
      Output.error.write("\n" + farewell)
      CallerTerminal.current?.dismiss(with: ExitStatus.stopped.rawValue)
      return
    }
    let isSecond = isDetaching.withLock { isDetaching in
      defer { isDetaching = true }
      return isDetaching
    }
    guard isSecond else { return detach() }
    Output.error.write("\n" + lastWord + "\n")
    _exit(ExitStatus.stopped.rawValue)
  }

  /// Detaches like the first Ctrl-C. Repeated calls do not count as a second one.
  func leave() {
    if !isDetaching.withLock({ $0 }) { interrupt() }
  }

  /// Detaches unless SIGHUP is ignored. Safe to call repeatedly.
  func terminalIsGone() {
    if hangsUp.withLock({ $0 }) { leave() }
  }

  /// Stops reading input and ignores signals until `end`, since the run is no longer driven.
  func runIsOver() {
    reader.withLock { $0 }?.source.cancel()
    stage.withLock { $0 = .over }
  }

  /// From now on a signal exits at once with `status`. The dispatch sources are reused, because a new source
  /// receives nothing if it is created while another for the same signal is being cancelled.
  func end(with status: ExitStatus) { stage.withLock { $0 = .told(status) } }

  func stop() {
    sources.withLock { sources in
      for kept in sources { kept.source.cancel() }
      sources = []
    }
  }

  /// Restores the default signal actions after `stop`, so that Ctrl-C works at the prompt that follows.
  func restoreSignals() {
    for number in watched.withLock({ $0 }) { signal(number, SIG_DFL) }
  }

  /// The same for a command that waits after a run's process has ended.
  static func restoreDefaults() {
    for number in [SIGINT, SIGTERM] { signal(number, SIG_DFL) }
  }

  private func watch(_ number: Int32, _ handle: @escaping @Sendable () -> Void) {
    watched.withLock { $0.append(number) }
    // Otherwise the default action would come first. Child processes get the default back when they start.
    signal(number, SIG_IGN)
    let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
    source.setEventHandler(handler: handle)
    keep(EventSource(source))
  }

  private func keep(_ kept: EventSource) {
    kept.source.resume()
    sources.withLock { $0.append(kept) }
  }

  private func isIgnored(_ number: Int32) -> Bool {
    var action = sigaction()
    return sigaction(number, nil, &action) == 0
      && unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
        == unsafeBitCast(SIG_IGN, to: Int.self)
  }
}
