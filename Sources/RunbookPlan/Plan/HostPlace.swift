/// What the surroundings made of a host's name when a run began: the current Docker context, kubeconfig or SSH alias.
package struct HostPlace: Codable, Hashable, Sendable, CustomStringConvertible {
  /// The daemon's socket, Podman's storage, the cluster's server, or the machine's address and port.
  package var endpoint: String
  /// The client's own name for it.
  package var context: String?
  package var namespace: String?
  /// The client's options that lead there, each as `--name=value`.
  package var options: [String]?
  /// The same for what has no option, each as `NAME=value`.
  package var variables: [String]?

  package init(endpoint: String) { self.endpoint = endpoint }

  /// `staging (https://10.0.0.1:6443), namespace shop`
  package var description: String {
    (context.map { "\($0) (\(endpoint))" } ?? endpoint)
      + (namespace.map { ", namespace " + $0 } ?? "")
  }
}

extension Host {
  /// Where its container is looked up. Nil for other hosts, and if the client could not tell.
  package var containerPlace: HostPlace? { containerClient == nil ? nil : place }

  /// What SSH connects to: the host itself, or the machine that runs its container's client.
  package var sshLogin: Host? {
    get { route == nil ? self : containerClient?.machine }
    set {
      if var client = containerClient {
        client.machine = newValue
        route = .container(client)
      } else if let newValue {
        self = newValue
      }
    }
  }
}

extension ContainerClient {
  /// The client without what has no bearing on its place.
  package var placeKey: ContainerClient {
    ContainerClient(
      program, options: options.filter { !$0.hasPrefix("--container=") },
      on: machine.map { Host(name: "", address: $0.account) })
  }
}
