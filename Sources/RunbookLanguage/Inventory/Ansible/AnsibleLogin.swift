import RunbookPlan

/// A host's user, port and SSH options, with the precedence of Ansible's ssh plugin.
struct AnsibleLogin {
  private(set) var user: String?
  private(set) var port: String?
  private(set) var options: [String] = []
  /// The variable that can't be applied, and why.
  private(set) var problem: (variable: String, reason: String)?

  /// Replaces Ansible's variables, in an inventory that needs them for Ansible.
  static let replacement: String = "reprise_ssh_args"

  init(_ variables: AnsibleVariables, address: String, user: String?, port: String?) {
    let isReplaced =
      variables.columns[Self.replacement] != nil || variables.obstacles[Self.replacement] != nil
    read(isReplaced ? Self.replacement : "ansible_ssh_args", variables, address)
    self.user = self.user ?? user
    self.port = self.port ?? port
    if isReplaced { return }
    read("ansible_ssh_common_args", variables, address)
    read("ansible_ssh_extra_args", variables, address)
  }

  private mutating func read(_ variable: String, _ variables: AnsibleVariables, _ address: String) {
    if let obstacle = variables.obstacles[variable] {
      problem = (variable, "is " + obstacle.rawValue)
      return
    }
    guard let text = variables.columns[variable] else { return }
    do {
      for (name, value) in try SSHArguments(text).options {
        switch name {
        case "user": user = user ?? value
        case "port": port = port ?? value
        default: options.append("\(name)=\(value)")
        }
        // `ssh` puts the address into the proxy's shell command.
        if name.hasPrefix("proxy"), !SSHArguments.isPlain(address) {
          problem = (variable, "names a proxy, but the host's address has special characters")
        }
      }
    } catch {
      problem = (variable, error.reason)
    }
  }
}
