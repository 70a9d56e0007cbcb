@testable import Harness

/// An sshd of a test as people know it: what they type after `ssh`, and where that leads.
struct NamedHost {
  let name: String
  var address = "127.0.0.1"
  let server: LoopbackSSHD

  var knownHostsLine: String {
    get throws { try server.knownHostsLine("ed25519", name: "[\(address)]:\(server.port)") }
  }

  /// A table of them. What a host is for stands at the beginning of its name.
  static func inventory(_ hosts: [NamedHost]) -> String {
    let rows = hosts.map { host in
      "\(host.name)\t\(host.address)\t\(host.server.port)\t\(host.name.prefix { $0 != "-" })\n"
    }
    return "NAME\tADDRESS\tPORT\tROLE\n" + rows.joined()
  }
}
