/// How a host is reached, if not by SSH to its address.
package enum HostRoute: Codable, Hashable, Sendable, CustomStringConvertible {
  /// It is the engine's machine.
  case local
  /// The host's address is the name of a container or a pod.
  indirect case container(ContainerClient)

  /// `docker on app-1`. It differs between routes on which one name may be two containers.
  package var description: String {
    guard case .container(let client) = self else { return "local" }
    return
      ([client.program.rawValue] + client.options
      + (client.machine.map { ["on", $0.address] } ?? [])).joined(separator: " ")
  }
}

/// The program that starts a shell in a container.
package struct ContainerClient: Codable, Hashable, Sendable {
  package enum Program: String, Codable, Sendable {
    case docker, podman, kubectl
  }

  package let program: Program
  /// The inventory's options for it, each as `--name=value`.
  package let options: [String]
  /// Where it runs, over SSH; nil for the engine's machine.
  package var machine: Host?

  package init(_ program: Program, options: [String], on machine: Host?) {
    (self.program, self.options, self.machine) = (program, options, machine)
  }
}

extension Host {
  package var containerClient: ContainerClient? {
    if case .container(let client)? = route { client } else { nil }
  }
}
