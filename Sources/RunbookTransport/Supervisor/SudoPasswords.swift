import RunbookCore
import RunbookEngine
import Synchronization

/// The sudo password of each login. It outlives links, so that a reconnect does not retry a wrong password.
package final class SudoPasswords: Sendable {
  private let credentials: Mutex<[String: SudoCredential]> = Mutex([:])

  package init() {}

  /// Does nothing if the login already has a password.
  ///
  /// - Parameters:
  ///   - isInUse: an action of an earlier engine may still be running there under sudo.
  package func set(_ password: [UInt8], for host: Destination, isInUse: Bool = false) {
    credentials.withLock { credentials in
      let credential = credentials[Self.login(host)] ?? SudoCredential(password)
      if isInUse { credential.markInUse() }
      credentials[Self.login(host)] = credential
    }
  }

  package func hasPassword(for host: Destination) -> Bool { credential(for: host) != nil }

  func credential(for host: Destination) -> SudoCredential? {
    credentials.withLock { $0[Self.login(host)] }
  }

  private static func login(_ host: Destination) -> String {
    host.host?.account ?? ""
  }
}

/// Decides which frames carry a login's password. A host that runs nothing under sudo never receives it.
final class SudoCredential: Sendable {
  private enum Status { case unused, inUse, rejected }

  private let password: [UInt8]
  private let status: Mutex<Status> = Mutex(.unused)

  init(_ password: [UInt8]) { self.password = password }

  func markInUse() { status.withLock { if $0 == .unused { $0 = .inUse } } }

  func markRejected() { status.withLock { $0 = .rejected } }

  /// The assignments to put before the frame.
  func prefix(for frame: HostFrame) -> [UInt8] {
    switch frame {
    case .exchange(let exchange) where exchange.user != nil: markInUse()
    case .requestStatus(let request) where request.asksAlive: break
    case .cancel: break
    case .exchange, .requestStatus, .discard, .punch, .cleanUp, .ping: return []
    }
    switch status.withLock({ $0 }) {
    case .unused: return []
    case .inUse: return Array("_pw=".utf8) + ShellWord.quote(password) + Array(";".utf8)
    case .rejected: return Array("_pw= _no=1;".utf8)
    }
  }
}
