import Glibc
import RunbookCore
import RunbookSystem

/// Finds the configuration and the variables that Ansible would only see from the root of its project.
struct AnsibleProject {
  private static let mostLevels: Int = 32
  /// The directories above the inventory, nearest first. None if the current directory is the root of a project.
  private let directories: [String]
  /// The directory whose variables Ansible reads with the inventory in any case.
  private let own: String

  init(inventory: String) {
    let above: String = Path.absolute(Path.directory(of: Path.whole(inventory)))
    own = TextFile.isFile(inventory) ? above : Path.absolute(inventory)
    let all: [String] = sequence(first: above) { $0 == "/" ? nil : Path.absolute($0 + "/..") }
      .prefix(Self.mostLevels).prefix(while: Self.isTrusted)
    directories = TextFile.exists("ansible.cfg") ? [] : all
  }

  /// The project's `ansible.cfg`, unless Ansible finds it by itself.
  var configuration: String? { configured.map { Path.join($0, "ansible.cfg") } }

  /// Assignments for Ansible's environment.
  var settings: [String] {
    guard Terminal.environment("ANSIBLE_CONFIG") == nil, let configuration else { return [] }
    return ["ANSIBLE_CONFIG=" + configuration]
  }

  /// Options for `ansible-inventory`.
  var options: [String] {
    let root: String? =
      configured
      ?? directories.first {
        $0 != own && !Set(TextFile.names(in: $0)).isDisjoint(with: ["group_vars", "host_vars"])
      }
    return root.map { ["--playbook-dir", $0] } ?? []
  }

  private var configured: String? {
    directories.first { TextFile.exists(Path.join($0, "ansible.cfg")) }
  }

  /// A configuration can run code. So, as Ansible does, the search avoids a directory to which everybody can write.
  private static func isTrusted(_ directory: String) -> Bool {
    var status: stat = stat()
    return stat(directory, &status) == 0 && status.st_mode & S_IWOTH == 0
  }
}
