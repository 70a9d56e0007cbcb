import Dispatch
import Glibc
import Synchronization

/// Turns the first signal that would end this process into a call. A second SIGINT or SIGTERM ends the process at once.
package enum SignalTrap {
  private static let handler: Mutex<(@Sendable () -> Void)?> = Mutex(nil)

  /// Made once: a new source receives nothing while another for the same signal is being cancelled.
  private static let sources: [EventSource] = [SIGINT, SIGTERM, SIGHUP].map { number in
    signal(number, SIG_IGN)
    let source: any DispatchSourceSignal = DispatchSource.makeSignalSource(
      signal: number, queue: .global())
    source.setEventHandler {
      guard let handle = handler.withLock({ $0.take() }) else {
        // A terminal that closes sends two.
        if number != SIGHUP { _exit(128 + number) }
        return
      }
      handle()
    }
    source.resume()
    return EventSource(source)
  }

  /// Replaces the earlier call. Child processes get the default actions back.
  package static func set(_ handle: @escaping @Sendable () -> Void) {
    handler.withLock { $0 = handle }
    _ = sources
  }
}
