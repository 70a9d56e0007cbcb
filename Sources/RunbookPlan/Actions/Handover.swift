/// The part of an action that only the engine can do, after the action's script. `RunbookCore` says how.
package enum Handover: Sendable {
  /// Wait for a new boot id. The same limit applies to going down and to returning.
  case reboot(within: Amount)
  /// Log in again.
  case reconnect
  /// Copy the host's file to a local path, with the functions of these shell files.
  case download(to: Template, library: [[UInt8]])

  /// Whether the script changes the host. If it does not, it may start again although its claim is lost.
  package var scriptChangesHost: Bool {
    switch self {
    case .reboot: true
    case .reconnect, .download: false
    }
  }

  /// Whether a connection that was made before the action is of no use after it.
  package var needsNewLogin: Bool {
    switch self {
    case .reconnect: true
    case .reboot, .download: false
    }
  }
}
