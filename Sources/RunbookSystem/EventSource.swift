import Dispatch

/// A dispatch source that several threads share.
///
/// Unchecked: libdispatch's objects are thread-safe; only `cancel` is called on one after it was
/// resumed, which may be done from any thread.
package struct EventSource: @unchecked Sendable {
  package let source: any DispatchSourceProtocol

  package init(_ source: any DispatchSourceProtocol) { self.source = source }
}
