import RunbookCore
import RunbookEngine

/// Turns what `ssh` said into an error with a remedy.
struct OpenSSHFailure {
  var target: SSHTarget
  var lines: [String]
  /// The time was up before `ssh` had ended.
  var isLate: Bool

  static func isDebug(_ line: String) -> Bool {
    line.hasPrefix("debug1:") || line.hasPrefix("debug2:") || line.hasPrefix("debug3:")
      || line.hasPrefix("OpenSSH_")
  }

  var error: TransportError {
    if let proxyFailure { return proxyFailure }
    if says("REMOTE HOST IDENTIFICATION HAS CHANGED") { return hostKey.changed }
    if says("REVOKED HOST KEY DETECTED") || says("marked as revoked") { return hostKey.revoked }
    if says("Host key verification failed") { return hostKey.unknown }
    if isLoginRefused { return refused }
    if isLate {
      let limit = target.options.connectTimeout.components.seconds
      return .unreachable("\(target.place): ssh timed out while connecting (\(limit) s)\(detail)")
    }
    let hasNoBanner = says("kex_exchange_identification: ") || says("banner exchange: ")
    let origin = hasNoBanner ? target.portOrigin : ""
    return .unreachable("\(target.place): ssh could not connect\(detail)\(origin)")
  }

  /// Whether the host itself, and not a proxy, has refused all that was offered.
  var isLoginRefused: Bool {
    proxyFailure == nil && (says("Permission denied (") || says("Too many authentication failures"))
  }

  /// Whether the server has accepted a key, and then asked for something that is typed.
  var wantsPasswordAfterKey: Bool {
    let methods = after("debug1: Authentications that can continue: ").last ?? ""
    return says("with partial success") && (methods.contains("password") || methods.contains("keyboard-interactive"))
  }

  /// The `ssh` to a jump host, or a ProxyCommand, writes to the same messages. Until the target host has sent
  /// its version, a failure is the proxy's.
  private var proxyFailure: TransportError? {
    guard let proxy = target.proxy, !says("debug1: Remote protocol version") else { return nil }
    let reasons = lines.filter { line in
      !Self.isDebug(line) && !Self.consequences.contains { line.hasPrefix($0) }
    }
    if let line = reasons.first(where: { $0.contains("open failed: ") }) {
      return .unreachable("\(target.place): \(proxy.name) can't reach it: \(line)")
    }
    let why = isLate ? "timed out" : reasons.last ?? "it exited without a message"
    let reason = "\(target.place): via \(proxy.name): \(why)"
    let remedy = "\(proxy.trial) must work first"
    let isRefused = ["Host key verification failed", "Permission denied (", "Too many auth"]
      .contains { why.contains($0) }
    return isRefused ? .refused(reason, remedy: remedy) : .unreachable("\(reason); \(remedy)")
  }

  /// Messages that ssh prints whenever the proxy has exited; they don't give the cause.
  private static let consequences = [
    "kex_exchange_identification: ", "Connection closed by UNKNOWN ",
  ]

  private func says(_ words: String) -> Bool { lines.contains { $0.contains(words) } }

  private var detail: String {
    lines.last { !Self.isDebug($0) }.map { ": \($0)" } ?? ""
  }

  private var hostKey: HostKeyErrors {
    // "debug1: Server host key: ssh-ed25519 SHA256:…"
    let words = after("debug1: Server host key: ").last?.split(separator: " ") ?? []
    let type = words.first.map { HostKey(type: String($0), blob: []).shortType }
    let described = [type, words.dropFirst().first.map(String.init)].compactMap { $0 }
    return HostKeyErrors(
      target: target,
      described: described.isEmpty ? "no fingerprint" : described.joined(separator: " "))
  }

  private var refused: TransportError {
    let offered = after("debug1: Offering public key: ") + after("debug1: Trying private key: ")
    let encrypted = target.identityFiles.filter { path in
      if case .encrypted = PrivateKeyFile(path: path)?.content { true } else { false }
    }
    var reason = "\(target.place) refused the login\(detail)"
    if !offered.isEmpty { reason += "; tried " + offered.joined(separator: ", ") }
    for path in encrypted { reason += "; \(path) is encrypted and may be locked" }
    if target.prompter == nil,
      detail.contains("password") || detail.contains("keyboard-interactive")
    {
      reason += "; a password can only be typed at a terminal"
    }
    let unlock =
      encrypted.isEmpty
      ? "" : "unlock the encrypted key for this session: eval $(ssh-agent); ssh-add FILE, or "
    return .refused(
      reason,
      remedy: unlock + "add the public key to ~\(target.user)/.ssh/authorized_keys on "
        + "\(target.address), or pass the right key with --identity KEY")
  }

  private func after(_ prefix: String) -> [String] {
    lines.compactMap { $0.hasPrefix(prefix) ? String($0.dropFirst(prefix.count)) : nil }
  }
}
