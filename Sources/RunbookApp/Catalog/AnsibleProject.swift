import Glibc
import RunbookCore
import RunbookSystem

/// Finds the configuration and the variables that Ansible would only see from the root of its project.
struct AnsibleProject {
  private static let mostLevels: Int = 32
  /// The current directory, the inventory's, and those above each, nearest first.
  private let directories: [String]

  init(inventory: String) {
    directories = [".", Path.directory(of: Path.whole(inventory))].flatMap { start in
      sequence(first: Path.absolute(start)) { $0 == "/" ? nil : Path.absolute($0 + "/..") }
        .prefix(Self.mostLevels).prefix(while: Self.isTrusted)
    }
  }

  /// Assignments for Ansible's environment.
  var settings: [String] {
    guard Terminal.environment("ANSIBLE_CONFIG") == nil, let root = nearest(with: ["ansible.cfg"])
    else { return [] }
    return ["ANSIBLE_CONFIG=" + Path.join(root, "ansible.cfg")]
  }

  /// Options for `ansible-inventory`.
  var options: [String] {
    nearest(with: ["ansible.cfg", "group_vars", "host_vars"]).map { ["--playbook-dir", $0] } ?? []
  }

  private func nearest(with names: [String]) -> String? {
    directories.first { directory in names.contains { TextFile.exists(Path.join(directory, $0)) } }
  }

  /// A configuration can run code. So, as Ansible does, the search avoids a directory to which everybody can write.
  private static func isTrusted(_ directory: String) -> Bool {
    var status: stat = stat()
    return stat(directory, &status) == 0 && status.st_mode & S_IWOTH == 0
  }
}
