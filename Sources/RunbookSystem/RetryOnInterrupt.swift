import Glibc

/// Repeats a system call that a signal has interrupted. It is for those that swift-system lacks.
@discardableResult
package func retryOnInterrupt<Status: SignedInteger>(_ call: () -> Status) -> Status {
  var status: Status
  repeat { status = call() } while status < 0 && errno == EINTR
  return status
}
