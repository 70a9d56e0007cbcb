import Dispatch
import RunbookCore
import RunbookEngine
import RunbookSystem
import Synchronization

/// An update for a renderer.
enum ScreenUpdate: Sendable {
  case engine(RunUpdate)
  /// The person asked to detach.
  case detaching
  /// The terminal was resized.
  case resized
  /// A line was typed.
  case typed(String)
  /// The typed line is not a valid answer.
  case unclear

  fileprivate var closesQuestion: Bool {
    guard case .engine(.facts(let facts)) = self else { return false }
    return facts.contains {
      switch $0.event {
      case .confirmed, .answered: true
      default: false
      }
    }
  }
}

/// One way of showing a run that is driven: on a terminal, as lines, as JSON.
protocol Renderer: Sendable {
  mutating func take(_ updates: [ScreenUpdate], at now: Timestamp)
  /// Ten times a second.
  mutating func tick(at now: Timestamp)
  /// The run is not driven any more; nothing follows.
  mutating func close(at now: Timestamp)
  /// The question that is on the screen and waits for a typed answer.
  var question: ShownQuestion? { get }
}

/// Passes the updates of a run to its renderer on a separate queue, so that a blocked terminal or pipe never
/// stalls the engine.
///
/// A class because it represents the output device.
final class Screen: Sendable {
  private let queue = DispatchQueue(label: "screen")
  /// Touched on `queue` only; the mutex says so to the compiler.
  private let renderer: Mutex<any Renderer>
  private let inbox = Mutex(Inbox())
  private let clock = SystemClock()
  private let timer = Mutex<EventSource?>(nil)

  init(_ renderer: any Renderer) { self.renderer = Mutex(renderer) }

  func start() {
    let source = DispatchSource.makeTimerSource(queue: queue)
    source.schedule(deadline: .now(), repeating: .milliseconds(100))
    source.setEventHandler { [self] in
      render { $0.tick(at: clock.now()) }
    }
    source.resume()
    let kept = EventSource(source)
    timer.withLock { $0 = kept }
  }

  /// From any thread; never waits.
  func show(_ update: ScreenUpdate) {
    let mustDrain = inbox.withLock { $0.add(update) }
    if mustDrain { queue.async { self.drain() } }
  }

  /// Renders all pending updates and closes the renderer.
  func close() async {
    await withCheckedContinuation { continuation in
      queue.async { [self] in
        timer.withLock { $0 }?.source.cancel()
        drain()
        renderer.withLock { $0.close(at: clock.now()) }
        continuation.resume()
      }
    }
  }

  /// The question that waits for a typed answer.
  func question() -> ShownQuestion? { renderer.withLock { $0.question } }

  private func drain() {
    let updates = inbox.withLock { inbox in
      defer { inbox = Inbox() }
      return inbox.updates
    }
    if updates.isEmpty { return }
    render { renderer in
      renderer.take(updates, at: clock.now())
      if updates.contains(where: \.closesQuestion) { AnswerDebouncer.terminal.questionClosed() }
    }
  }

  private func render(_ work: (inout any Renderer) -> Void) { renderer.withLock { work(&$0) } }
}

/// Updates waiting to be rendered. If the terminal or pipe is blocked (Ctrl-S, no reader), action output over
/// the limit is dropped; the journal still has it.
private struct Inbox {
  private(set) var updates: [ScreenUpdate] = []
  private var outputSize = 0
  private var hasState: Bool = false
  private static let mostOutput = 4 << 20

  /// - Returns: true if the inbox was empty before.
  mutating func add(_ update: ScreenUpdate) -> Bool {
    if case .engine(.output(_, _, let bytes)) = update {
      guard outputSize + bytes.count <= Self.mostOutput else { return false }
      outputSize += bytes.count
    }
    // Waiting states would hold on to the memory that they are meant to save.
    if case .engine(.state) = update {
      if hasState { return false }
      hasState = true
    }
    updates.append(update)
    return updates.count == 1
  }
}
