import RunbookCore
import RunbookEngine
import RunbookReport

/// The errors about a host key, and their remedies.
struct HostKeyErrors {
  var target: SSHTarget
  /// The kind of the key and its fingerprint, `ED25519 SHA256:…`.
  var described: String

  private var file: String { target.userKnownHostsFiles.first ?? "~/.ssh/known_hosts" }
  var unknown: TransportError {
    .hostKeyUnknown(
      fingerprint: described,
      remedy: "compare it with what `ssh-keygen -lf \(keyFile)` prints on the host; "
        + "--accept-new-host-keys then records it in \(file)")
  }

  /// The file on the host that holds the key it presented.
  private var keyFile: String {
    let type = described.prefix { $0 != " " }.lowercased()
    return "/etc/ssh/ssh_host_\(["ed25519", "rsa", "ecdsa"].contains(type) ? type : "*")_key.pub"
  }

  var changed: TransportError {
    .hostKeyChanged(
      fingerprint: described,
      remedy: "this may be a man-in-the-middle attack. If the host was reinstalled, verify the "
        + "fingerprint on its console, then `ssh-keygen -R \(Commands.quoted(target.knownHostsName)) "
        + "-f \(Commands.quoted(file))` "
        + "and pass --accept-new-host-keys once")
  }

  /// The host is known only by a key or certificate authority that libssh2 can't verify.
  func unverifiable(_ reason: String) -> TransportError {
    .refused(
      "\(target.place) can't be authenticated: libssh2 can't \(reason)",
      remedy: "use --transport openssh")
  }

  var revoked: TransportError {
    .hostKeyChanged(
      fingerprint: described,
      remedy: "this key is marked @revoked in the known hosts: do not connect. Give "
        + "\(target.address) a new host key, or remove the mark if it is wrong")
  }
}
