import FoundationEssentials
import Glibc
import RunbookCore
import SystemPackage

/// The address at which the server finds a command's `CommandKeeper`, also after a restart.
///
/// It is an abstract socket: only one process can have the name, and nothing is left when that ends. Such a name has no
/// permissions, so each side checks that the other is the same user.
package struct KeeperSocket: Sendable {
  package enum Request: Codable, Sendable {
    /// The keeper answers with the frames from this position on, and forgets those before it.
    case follow(from: Int)
    /// The keeper closes the connection once it has taken it.
    case input(CallerInput)
  }

  private let name: String

  /// - Parameter parts: what identifies the command, including whose it is.
  package init(for parts: [String]) {
    let text: String = parts.map { "\($0.utf8.count):\($0)" }.joined()
    name = "reprise-command-" + SHA256.hash(Array(text.utf8)).hexadecimal
  }

  /// The listening socket for a new keeper; nil if the command has one already.
  package func claim() throws(Errno) -> Int32? {
    guard let socket = try open(bind, unless: .addressInUse) else { return nil }
    listen(socket, 64)
    return socket
  }

  /// The connection on which the answer comes; nil if there is no such keeper.
  package func send(_ request: Request) throws -> Int32? {
    let bytes: Data = try JSONEncoder().encode(request)
    guard let socket = try open(connect, unless: .connectionRefused) else { return nil }
    guard Self.isOwn(socket),
      bytes.withUnsafeBytes({ Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) })
        == bytes.count
    else {
      close(socket)
      return nil
    }
    shutdown(socket, Int32(SHUT_WR))
    return socket
  }

  /// The next connection to a listening socket, which does not block, with its request.
  static func accept(on listener: Int32) -> (socket: Int32, request: Request)? {
    let socket: Int32 = Glibc.accept(listener, nil, nil)
    guard socket >= 0 else { return nil }
    var patience: timeval = timeval(tv_sec: 5, tv_usec: 0)
    setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &patience, socklen_t(MemoryLayout<timeval>.size))
    guard isOwn(socket),
      let bytes = try? FileDescriptor(rawValue: socket).readToEnd(limit: 2 * Limits.bodyBytes),
      let request = try? JSONDecoder().decode(Request.self, from: Data(bytes))
    else {
      close(socket)
      return nil
    }
    setNonBlocking(socket)
    return (socket, request)
  }

  private func open(
    _ call: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32, unless usual: Errno
  ) throws(Errno) -> Int32? {
    let type: Int32 = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
    let socket: Int32 = Glibc.socket(AF_UNIX, type, 0)
    guard socket >= 0 else { throw Errno(rawValue: errno) }
    var address: sockaddr_un = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: [0] + name.utf8) }
    let length: Int = MemoryLayout<sa_family_t>.size + 1 + name.utf8.count
    let result: Int32 = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { call(socket, $0, socklen_t(length)) }
    }
    if result == 0 { return socket }
    let problem: Errno = Errno(rawValue: errno)
    close(socket)
    if problem == usual { return nil }
    throw problem
  }

  private static func isOwn(_ socket: Int32) -> Bool {
    // A `struct ucred`, which glibc declares only for _GNU_SOURCE.
    var peer: (process: pid_t, user: uid_t, group: gid_t) = (0, 0, 0)
    var length: socklen_t = socklen_t(MemoryLayout.size(ofValue: peer))
    return getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0
      && peer.user == geteuid()
  }
}
