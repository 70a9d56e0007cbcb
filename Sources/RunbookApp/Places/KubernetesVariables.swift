import RunbookCore
import RunbookSystem
import RunbookTransport

/// The environment variables with which Ansible's plugin chooses a cluster. kubectl itself ignores them.
struct KubernetesVariables {
  private let command: ContainerCommand
  private let place: HostPlace?

  init(_ command: ContainerCommand, _ place: HostPlace?) {
    (self.command, self.place) = (command, place)
  }

  /// Refuses if one of them means another place than kubectl's. As in Ansible, the inventory comes first.
  func requireAgreement() throws(CommandError) {
    let kubeconfig =
      Terminal.environment("KUBECONFIG") ?? (Terminal.environment("HOME") ?? "") + "/.kube/config"
    let settings: [(variable: String, option: String, used: String?)] = [
      ("K8S_AUTH_KUBECONFIG", "kubeconfig", kubeconfig),
      ("K8S_AUTH_CONTEXT", "context", place?.context),
      ("K8S_AUTH_NAMESPACE", "namespace", place?.namespace),
      ("K8S_AUTH_HOST", "context", place?.endpoint),
      ("K8S_AUTH_SERVER", "context", place?.endpoint),
    ]
    for (variable, option, used) in settings where command.option(option) == nil {
      guard let value = Terminal.environment(variable), !value.isEmpty, value != used else {
        continue
      }
      throw .usage(
        "\(variable) is \(CredentialMask()(value)), but kubectl would use \(used ?? "something else")",
        help: "set `ansible_kubectl_\(option)` in the inventory, or:  unset \(variable)")
    }
  }
}
