import Glibc
import RunbookCore
import Synchronization
import SystemPackage

/// Standard output or standard error. A class because it represents a descriptor and remembers write errors.
///
/// After the first error nothing more is written. A closed pipe (`| head`) does not count as a failure; a
/// full disk does.
package final class Output: Sendable {
  package static let standard = Output(descriptor: 1)
  package static let error = Output(descriptor: 2)

  private struct State {
    var isOpen = true
    var failure: Int32?
  }
  package let descriptor: Int32
  private let state = Mutex(State())

  package init(descriptor: Int32) { self.descriptor = descriptor }

  /// False once nothing can be written any more.
  package var isOpen: Bool { state.withLock { $0.isOpen } }

  /// Why writing failed; nil if it did not, or if only the reader went away.
  package var failure: String? {
    state.withLock { $0.failure }.map { String(cString: strerror($0)) }
  }

  /// The terminal that was written to is gone.
  package var isTerminalGone: Bool { state.withLock { $0.failure == EIO || $0.failure == ENXIO } }

  package func write(_ text: String) {
    var text = text
    text.withUTF8 { write(UnsafeRawBufferPointer($0)) }
  }

  /// One object on a line of its own.
  package func writeJSON(_ fields: (inout JSONWriter) -> Void) {
    write(JSONWriter.text(fields) + "\n")
  }

  package func write(_ bytes: [UInt8]) { bytes.withUnsafeBytes { write($0) } }

  private func write(_ bytes: UnsafeRawBufferPointer) {
    if descriptor <= 2, let caller = CallerTerminal.current { return caller.write(bytes, to: descriptor) }
    var rest = bytes[...]
    while !rest.isEmpty, isOpen {
      do {
        rest = rest.dropFirst(try FileDescriptor(rawValue: descriptor).write(.init(rebasing: rest)))
      } catch Errno.wouldBlock {
        var waiting = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        poll(&waiting, 1, -1)
      } catch {
        let code = (error as? Errno)?.rawValue
        state.withLock {
          $0.isOpen = false
          if code != EPIPE { $0.failure = code }
        }
      }
    }
  }
}

/// The three descriptors that every process may count on.
package enum Descriptors {
  /// Opens `/dev/null` on each one that the caller closed. Otherwise the state's database file could get that
  /// number, and messages would be written into it.
  package static func openMissing() {
    for descriptor in Int32(0)...2 where fcntl(descriptor, F_GETFD) < 0 {
      let opened = open("/dev/null", O_RDWR)
      if opened >= 0, opened != descriptor {
        dup2(opened, descriptor)
        close(opened)
      }
    }
  }
}
