import RunbookCore
import RunbookLanguage
import RunbookSystem

/// The user, port and key that Ansible's configuration gives to a host whose variables name none.
struct AnsibleLogin {
  private static let names: [String] = ["remote_user", "remote_port", "private_key_file"]
  private var settings: [Substring: String] = [:]

  /// - Parameter environment: assignments for Ansible's environment.
  /// - Returns: nil if Ansible can't tell.
  init?(of project: AnsibleProject, environment: [String]) {
    guard Self.mayBeConfigured(in: project) else { return }
    let command: [String] =
      project.settings + environment + ["ansible-config", "dump", "--only-changed"]
    guard let program = try? Program.run("env", command, seconds: Limits.inventorySeconds),
      program.exitStatus == 0
    else { return nil }
    for line in String(decoding: program.output, as: UTF8.self).split(separator: "\n") {
      guard let match = line.wholeMatch(of: /(DEFAULT_\w+)\(.*?\) = (.+)/) else { continue }
      settings[match.1] = String(match.2)
    }
  }

  func complete(_ inventory: inout Inventory) {
    inventory.applyAnsibleDefaults(
      user: settings["DEFAULT_REMOTE_USER"], port: settings["DEFAULT_REMOTE_PORT"],
      key: settings["DEFAULT_PRIVATE_KEY_FILE"])
  }

  /// Asking Ansible takes as long as reading the inventory, so it is asked only if a variable or a file mentions a setting.
  private static func mayBeConfigured(in project: AnsibleProject) -> Bool {
    let variables: [String] = (names + ["config"]).map { "ANSIBLE_" + $0.uppercased() }
    guard variables.allSatisfy({ Terminal.environment($0) == nil }),
      let home = Terminal.environment("HOME")
    else { return true }
    let paths: [String?] = [
      project.configuration, "ansible.cfg", home + "/.ansible.cfg", "/etc/ansible/ansible.cfg",
    ]
    return paths.compactMap(\.self).contains { path in
      let bytes: [UInt8] = (try? TextFile.bytes(of: path, mayWait: false)) ?? []
      return String(decoding: bytes, as: UTF8.self).lowercased().split(whereSeparator: \.isNewline)
        .contains { line in names.contains { line.drop(while: \.isWhitespace).hasPrefix($0) } }
    }
  }
}
