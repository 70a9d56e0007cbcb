import RunbookCore
import RunbookSystem

/// The user, port and key that Ansible's configuration gives to a host whose variables name none.
struct AnsibleLogin {
  private var settings: [Substring: String] = [:]

  /// - Parameter environment: assignments for Ansible's environment.
  /// - Returns: nil if Ansible can't tell.
  init?(environment: [String]) {
    let command: [String] = environment + ["ansible-config", "dump", "--only-changed"]
    guard let program = try? Program.run("env", command, seconds: Limits.inventorySeconds),
      program.exitStatus == 0
    else { return nil }
    for line in String(decoding: program.output, as: UTF8.self).split(separator: "\n") {
      guard let match = line.wholeMatch(of: /(DEFAULT_\w+)\(.*?\) = (.+)/) else { continue }
      settings[match.1] = String(match.2)
    }
  }

  func completing(_ host: Host) -> Host {
    guard host.route == nil else { return host }
    var host: Host = host
    host.user = host.user ?? settings["DEFAULT_REMOTE_USER"]
    host.port = host.port ?? settings["DEFAULT_REMOTE_PORT"].flatMap(UInt16.init).map(Int.init)
    host.identityFile = host.identityFile ?? settings["DEFAULT_PRIVATE_KEY_FILE"]
    return host
  }
}
