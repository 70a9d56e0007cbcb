import CLibSSH2
import Glibc
import RunbookSystem

/// A libssh2 session from the connected socket to the running command.
///
/// It belongs to one connector thread, which waits in `drive` with a deadline; `handOver` gives
/// the session away to an I/O thread. Whatever is not handed over is disposed of.
final class SSHConnection {
  let session: OpaquePointer
  let target: SSHTarget
  private(set) var deadline: Deadline
  let socket: Int32
  private var isHandedOver = false

  /// Takes ownership of `socket`.
  init(socket: Int32, target: SSHTarget, deadline: Deadline) throws(SSHFailure) {
    guard let session = LibSSH2.makeSession() else {
      close(socket)
      throw SSHFailure(.unreachable("\(target.place): libssh2 could not start a session"))
    }
    self.session = session
    self.socket = socket
    self.target = target
    self.deadline = deadline
  }

  deinit { if !isHandedOver { LibSSH2.dispose(of: session, socket: socket) } }

  /// Repeats `call` until it has an answer, as libssh2 demands after `LIBSSH2_ERROR_EAGAIN`.
  func drive(_ doing: String, _ call: () -> Int32) throws(SSHFailure) -> Int32 {
    target.log(doing)
    while true {
      let code = call()
      guard code == LIBSSH2_ERROR_EAGAIN else { return code }
      let directions = libssh2_session_block_directions(session)
      var events: Int32 = 0
      if directions & LIBSSH2_SESSION_BLOCK_INBOUND != 0 { events |= Int32(POLLIN) }
      if directions & LIBSSH2_SESSION_BLOCK_OUTBOUND != 0 { events |= Int32(POLLOUT) }
      guard deadline.wait(for: events == 0 ? Int32(POLLIN) : events, on: socket) else {
        let limit = target.options.connectTimeout.components.seconds
        throw unreachable("timed out (\(limit) s) while \(doing)")
      }
    }
  }

  /// Whether the socket is closed, whatever error libssh2 reported: the host or its sshd has died.
  var hasEnded: Bool {
    var byte: UInt8 = 0
    let count = recv(socket, &byte, 1, Int32(MSG_PEEK) | Int32(MSG_DONTWAIT))
    return count == 0 || count < 0 && errno != EAGAIN && errno != EINTR
  }

  var isLoggedIn: Bool { libssh2_userauth_authenticated(session) != 0 }

  /// The time that a person takes to type does not count.
  func restartTimeout() { deadline = Deadline(after: target.options.connectTimeout) }

  func unreachable(_ reason: String) -> SSHFailure {
    SSHFailure(.unreachable("\(target.place): \(reason)"))
  }

  /// Starts `command` on a new channel.
  ///
  /// The initial window is 0, so that libssh2 never widens it of its own accord: see `grant` in
  /// `SSHSessionMember`, which does.
  func start(_ command: String) throws(SSHFailure) -> OpaquePointer {
    var opened: OpaquePointer?
    let code = try drive("opening a channel") {
      opened = libssh2_channel_open_ex(
        session, "session", 7, 0, UInt32(LIBSSH2_CHANNEL_PACKET_DEFAULT), nil, 0)
      return opened == nil ? libssh2_session_last_errno(session) : 0
    }
    guard let channel = opened else {
      throw unreachable("no channel (\(code)): \(LibSSH2.lastError(of: session))")
    }
    for (name, value) in target.configuration.sessionEnvironment {
      // Like `ssh`, carry on if the server does not accept a variable.
      _ = try drive("sending the variable \(name)") {
        libssh2_channel_setenv_ex(
          channel, name, UInt32(name.utf8.count), value, UInt32(value.utf8.count))
      }
    }
    let started = try drive("starting the shell") {
      libssh2_channel_process_startup(
        channel, "exec", 4, command, UInt32(command.utf8.count))
    }
    guard started == 0 else {
      if hasEnded { throw unreachable("the connection ended while starting the shell") }
      throw SSHFailure(
        .unsuitable(
          "\(target.place) refuses to run a command: \(LibSSH2.lastError(of: session))",
          remedy: "allow sessions with commands for \(target.user) (sshd_config: ForceCommand, "
            + "MaxSessions; authorized_keys: command=)"))
    }
    return channel
  }

  /// Gives the session away; the connection must not be used after it.
  func handOver(_ channel: OpaquePointer) -> SSHSessionHandover {
    precondition(!isHandedOver, "SSH session of \(target.place): handed over twice")
    isHandedOver = true
    return SSHSessionHandover(session: session, channel: channel, socket: socket)
  }
}

/// A session on its way from the connector thread that made it to the I/O thread that serves it.
///
/// Unchecked, because pointers to C structures are not `Sendable`. This is safe: the connector thread never
/// uses them after `handOver`, and they reach the I/O thread through its inbox, under a mutex.
struct SSHSessionHandover: @unchecked Sendable {
  let session: OpaquePointer
  let channel: OpaquePointer
  let socket: Int32
}

extension SSHConnection {
  /// Exchanges keys and makes sure that the far end is the host it should be.
  func handshake(_ knownHosts: KnownHosts) throws(SSHFailure) {
    let known: KnownHostKeys
    do {
      known = try knownHosts.keys(for: target, by: deadline)
    } catch {
      throw SSHFailure(error)
    }
    try prefer(known)
    let code = try drive("exchanging keys") { libssh2_session_handshake(session, socket) }
    guard code == 0 else { throw handshakeFailure(code) }
    try verify(try presentedKey(), known, knownHosts)
  }

  /// Asks for a type of host key that is known, and keeps to the algorithms that the
  /// configuration allows.
  private func prefer(_ known: KnownHostKeys) throws(SSHFailure) {
    for (kind, option) in [
      (LIBSSH2_METHOD_KEX, "kexalgorithms"), (LIBSSH2_METHOD_CRYPT_CS, "ciphers"),
      (LIBSSH2_METHOD_CRYPT_SC, "ciphers"), (LIBSSH2_METHOD_MAC_CS, "macs"),
      (LIBSSH2_METHOD_MAC_SC, "macs"),
    ] {
      guard let allowed = target.configuration.list(option) else { continue }
      let names = LibSSH2.algorithms(kind, of: session).filter(allowed.contains)
      // libssh2 prefers ChaCha20, which it computes in portable C.
      let isGCM = { (name: String) in strstr(name, "gcm") != nil }
      try set(kind, names.filter(isGCM) + names.filter { !isGCM($0) }, option)
    }
    let allowed = target.configuration.list("hostkeyalgorithms")
    let types = LibSSH2.algorithms(LIBSSH2_METHOD_HOSTKEY, of: session)
      .filter { allowed?.contains($0) ?? true }
      .filter { strstr($0, "-cert-") == nil }
    let verifiable = Set(known.types.flatMap(LibSSH2.signatures))
    let ordered = types.filter { $0 == "ssh-ed25519" } + types.filter { $0 != "ssh-ed25519" }
    try set(
      LIBSSH2_METHOD_HOSTKEY, ordered.filter(verifiable.contains) + ordered.filter { !verifiable.contains($0) },
      "hostkeyalgorithms")
    let rsa = target.configuration.acceptedSignatures(for: "ssh-rsa")
    if LibSSH2.hasRSASHA2, !rsa.isEmpty { try set(Self.signatureMethod, rsa, "pubkeyacceptedalgorithms") }
  }

  /// `LIBSSH2_METHOD_SIGN_ALGO`, which the header of 1.10 lacks.
  private static let signatureMethod: Int32 = 10

  private func set(_ kind: Int32, _ names: [String], _ option: String) throws(SSHFailure) {
    let list = names.joined(separator: ",")
    guard !names.isEmpty, libssh2_session_method_pref(session, kind, list) == 0 else {
      throw SSHFailure(
        .refused(
          "libssh2 has none of the \(option) that the configuration allows for \(target.address)",
          remedy: "use --transport openssh"),
        beyondLibSSH2: "use any of the \(option) that are allowed")
    }
  }

  private func handshakeFailure(_ code: Int32) -> SSHFailure {
    let reason = LibSSH2.lastError(of: session)
    switch code {
    case LIBSSH2_ERROR_KEX_FAILURE, LIBSSH2_ERROR_METHOD_NONE, LIBSSH2_ERROR_METHOD_NOT_SUPPORTED:
      return SSHFailure(
        .refused(
          "\(target.place) and libssh2 have no algorithm in common (\(reason))",
          remedy: "use --transport openssh, or let the host's sshd offer aes128-ctr with "
            + "hmac-sha2-256 and an ed25519 or ecdsa host key"),
        beyondLibSSH2: "use any of the algorithms that the host offers")
    case LIBSSH2_ERROR_BANNER_RECV, LIBSSH2_ERROR_SOCKET_DISCONNECT, LIBSSH2_ERROR_SOCKET_RECV,
      LIBSSH2_ERROR_SOCKET_SEND:
      return unreachable(
        "the connection was closed before the login (\(reason)); an sshd does this when too many "
          + "log in at once (MaxStartups)" + target.portOrigin)
    default:
      return unreachable("the SSH handshake failed (\(code)): \(reason)")
    }
  }

  private func presentedKey() throws(SSHFailure) -> HostKey {
    var length = 0
    var type: Int32 = 0
    guard let raw = libssh2_session_hostkey(session, &length, &type), length > 0,
      let key = HostKey(
        blob: Array(UnsafeRawBufferPointer(start: UnsafeRawPointer(raw), count: length)))
    else { throw unreachable("the host presented no host key") }
    return key
  }

  private func verify(
    _ key: HostKey, _ known: KnownHostKeys, _ knownHosts: KnownHosts
  ) throws(SSHFailure) {
    var verdict = known.verdict(on: key)
    if verdict == .unknown && target.options.acceptNewHostKeys {
      do {
        verdict = try knownHosts.record(key, for: target, by: deadline)
      } catch {
        throw SSHFailure(error)
      }
    }
    let errors = HostKeyErrors(
      target: target, described: "\(key.shortType) \(presentedFingerprint())")
    switch verdict {
    case .known: return
    case .unknown: throw SSHFailure(errors.unknown)
    case .revoked: throw SSHFailure(errors.revoked)
    case .changed:
      // If libssh2 can't verify the recorded key or authority, OpenSSH may still find a match.
      guard let reason = reasonNotToTrust(known, key) else { throw SSHFailure(errors.changed) }
      throw SSHFailure(errors.unverifiable(reason), beyondLibSSH2: reason)
    }
  }

  private func reasonNotToTrust(_ known: KnownHostKeys, _ presented: HostKey) -> String? {
    if !known.authorities.isEmpty { return "verify the host against its certificate authority" }
    let types = Set(LibSSH2.algorithms(LIBSSH2_METHOD_HOSTKEY, of: session))
    let beyond = known.keys.filter { $0.type == "ssh-rsa" || !types.contains($0.type) }
    guard !known.types.contains(presented.type), let key = beyond.first else { return nil }
    return "verify the \(key.shortType) key recorded for the host"
  }

  private func presentedFingerprint() -> String {
    guard let hash = libssh2_hostkey_hash(session, LIBSSH2_HOSTKEY_HASH_SHA256) else {
      return "no fingerprint"
    }
    return fingerprint(
      sha256: Array(UnsafeRawBufferPointer(start: UnsafeRawPointer(hash), count: 32)))
  }
}

extension SSHConnection {
  /// Logs in with the first key that the host takes, then with what the operator types.
  func logIn(with loginKeys: inout LoginKeys) throws(SSHFailure) {
    if let reason = loginKeys.certificateReason {
      throw SSHFailure(
        .refused(
          "\(target.place): \(reason)", remedy: "use --transport openssh"), beyondLibSSH2: reason)
    }
    let passwords = PasswordLogin(self)
    // The list costs a round trip, so ask first only if there is a choice.
    var methods = passwords == nil ? nil : try loginMethods()
    while methods?.contains("publickey") ?? true, let candidate = loginKeys.next() {
      let code: Int32
      switch candidate {
      case .file(let file, let text): code = try offer(text, of: file)
      case .agent(let key): code = try offer(key, by: loginKeys.agent)
      }
      if code == 0 { return }
      // A host that goes down in the middle of a login has refused nothing.
      if hasEnded, !LibSSH2.hasSentDisconnect(session) {
        throw unreachable("the connection ended while logging in with \(candidate.described)")
      }
      loginKeys.tried.append(candidate.described)
      if LibSSH2.hasSentDisconnect(session) {
        loginKeys.notes.append("the host disconnected after too many keys (MaxAuthTries)")
        throw loginKeys.failure
      }
      // This is how libssh2 reports that the key was right, but a second factor is required.
      if code == LIBSSH2_ERROR_PUBLICKEY_UNVERIFIED { methods = try loginMethods() }
    }
    if methods == nil { methods = try loginMethods() }
    let others = (methods ?? []).filter { $0 != "publickey" }
    if isLoggedIn { return }
    if try passwords?.logIn(by: others) == true { return }
    if !others.isEmpty {
      loginKeys.notes.append(
        "it also offers \(others.joined(separator: ", "))"
          + (passwords == nil ? "; a password can only be typed at a terminal" : ""))
    }
    throw loginKeys.failure
  }

  /// The methods that can continue the login: none if it is complete, nil if the host has disconnected.
  private func loginMethods() throws(SSHFailure) -> [String]? {
    var list: UnsafeMutablePointer<CChar>?
    _ = try drive("listing authentication methods") {
      list = libssh2_userauth_list(session, target.user, UInt32(target.user.utf8.count))
      return list == nil && !isLoggedIn ? libssh2_session_last_errno(session) : 0
    }
    return isLoggedIn ? [] : list.map { String(cString: $0).split(separator: ",").map(String.init) }
  }

  private func offer(_ text: [UInt8], of file: PrivateKeyFile) throws(SSHFailure) -> Int32 {
    try drive("logging in with \(file.path)") {
      text.withUnsafeBufferPointer { buffer in
        buffer.withMemoryRebound(to: CChar.self) { characters in
          // An empty passphrase, not nil: with nil OpenSSL asks for one on the terminal.
          libssh2_userauth_publickey_frommemory(
            session, target.user, target.user.utf8.count, nil, 0, characters.baseAddress,
            characters.count, "")
        }
      }
    }
  }

  private func offer(_ key: SSHAgent.Key, by agent: SSHAgent?) throws(SSHFailure) -> Int32 {
    guard let agent else { return LIBSSH2_ERROR_AGENT_PROTOCOL }
    let signer = Signer(agent: agent, key: key.publicKey)
    // libssh2 keeps this pointer from the first call to the last.
    let context = UnsafeMutablePointer<UnsafeMutableRawPointer?>.allocate(capacity: 1)
    context.initialize(to: Unmanaged.passUnretained(signer).toOpaque())
    defer { context.deallocate() }
    return try withExtendedLifetime(signer) { () throws(SSHFailure) -> Int32 in
      try drive("logging in with the agent's key \(key.comment)") {
        libssh2_userauth_publickey(
          session, target.user, key.publicKey.blob, key.publicKey.blob.count, signWithAgent,
          context)
      }
    }
  }
}

/// What the callback for a signature needs.
private final class Signer {
  let agent: SSHAgent
  let key: HostKey

  init(agent: SSHAgent, key: HostKey) {
    self.agent = agent
    self.key = key
  }
}

/// Called by libssh2 with the bytes to sign; the signature is freed by libssh2.
private let signWithAgent:
  @convention(c) (
    OpaquePointer?, UnsafeMutablePointer<UnsafeMutablePointer<UInt8>?>?,
    UnsafeMutablePointer<Int>?, UnsafePointer<UInt8>?, Int,
    UnsafeMutablePointer<UnsafeMutableRawPointer?>?
  ) -> Int32 = { _, signature, signatureLength, data, length, context in
    guard let signature, let signatureLength, let data, let raw = context?.pointee else {
      return -1
    }
    let signer = Unmanaged<Signer>.fromOpaque(raw).takeUnretainedValue()
    let bytes = Array(UnsafeBufferPointer(start: data, count: length))
    guard let signed = try? signer.agent.sign(bytes, with: signer.key),
      let copy = malloc(max(signed.count, 1))
    else { return -1 }
    copy.copyMemory(from: signed, byteCount: signed.count)
    signature.pointee = copy.assumingMemoryBound(to: UInt8.self)
    signatureLength.pointee = signed.count
    return 0
  }
