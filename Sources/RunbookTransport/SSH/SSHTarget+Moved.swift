import RunbookCore
import RunbookEngine
import RunbookSystem

extension SSHTarget {
  /// Refuses if the host's name leads elsewhere than when this process looked it up. `ssh` reads its configuration
  /// anew for each connection, which may be hours later. Blocks the calling thread.
  func requireUnmoved(_ host: Host) throws(TransportError) {
    guard host.place != nil,
      configuration.destination != nil
        || !UniformConfiguration.isUniform(configurationFile: options.configurationFile)
    else { return }
    var arguments: [String] = ["-G"]
    if let file = options.configurationFile { arguments += ["-F", file] }
    if let user = host.user { arguments += ["-l", user] }
    if let port = host.port { arguments += ["-p", String(port)] }
    arguments += configuration.destination ?? ["--", host.address]
    // If this fails, connecting will say why.
    guard let answer = try? Program.run("ssh", arguments, by: Deadline(after: .seconds(5))),
      answer.exitStatus == 0
    else { return }
    let now = SSHTarget(
      host: host, configuration: OpenSSHConfiguration(lines: answer.lines), options: options)
    if now.way == way { return }
    throw .refused(
      "the SSH configuration of \(host.name) has changed since it led to \(address) port \(port)",
      remedy: SSHPlaces.remedy)
  }

  private var way: [String?] {
    [address.lowercased(), String(port), configuration["proxyjump"], configuration["proxycommand"]]
  }
}
