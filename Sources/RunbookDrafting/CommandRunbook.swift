import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport

/// The runbook that `reprise exec` generates, bound to its hosts.
///
/// The command is an input, so that no character of it is read as the runbook language.
package struct CommandRunbook {
  static let group: String = "exec_hosts"

  package let loaded: RunbookDirectory.Loaded
  package let binding: Binding
  package let warnings: [Diagnostic]

  /// - Parameter words: the command's host pattern, split at its commas.
  package init(
    _ command: AdHocCommand, on words: [String], in directory: RunbookDirectory,
    inventory given: String?, environment: Environment? = nil
  ) throws(CommandError) {
    try environment?.refuse(inventory: given)
    let path = given ?? environment?.inventory
    let sample = try directory.load(generated: Self.text(command, hosts: ["none"]), as: "exec")
    let (inventory, problems) = try RunbookDirectory.inventory(
      of: sample.plan, sources: sample.sources, override: path, runsAnsible: true)
    if problems.contains(where: \.isError) { throw .mistakes(problems) }
    guard let inventory else {
      throw .usage(
        "there is no inventory to find `\(command.hosts)` in",
        help: "pass --inventory FILE, or declare one in runbooks/site.runbook")
    }
    let hosts = try HostLimit.hosts(
      words, in: HostCatalog(inventory),
      site: SiteHosts(directory, inventory, inputs: environment?.inputs ?? [:]),
      isLimit: false)
    var loaded = try directory.load(generated: Self.text(command, hosts: hosts), as: "exec")
    loaded.plan = environment?.applied(to: loaded.plan) ?? loaded.plan
    let shared = environment?.inputs(of: loaded.plan) ?? [:]
    let (bound, found) = Binder.bind(
      loaded.plan, inventory: inventory,
      inputs: shared.merging(["exec_command": command.code]) { $1 }, sources: loaded.sources)
    guard var bound else { throw .mistakes(found) }
    bound.groups[Self.group] = hosts
    bound.command = command
    bound.environmentInputs = shared.keys.sorted().unlessEmpty
    (self.loaded, binding, warnings) = (loaded, bound, problems + found)
  }

  /// A command of Reprise's own, for hosts that are known. The site's locks don't apply.
  package init(_ code: String, titled title: String, on hosts: [Host]) throws(CommandError) {
    let names = hosts.map(\.name)
    let command = AdHocCommand(
      hosts: names.joined(separator: ","), code: code, batchSize: nil, user: nil, timeout: nil)
    loaded = try RunbookDirectory.load(
      alone: Self.text(command, hosts: names, title: title), as: "exec")
    var bound = Binding(
      hosts: hosts, groups: [Self.group: names], inputs: ["exec_command": .string(code)])
    bound.command = command
    (binding, warnings) = (bound, [])
  }

  /// Those that the command runs on.
  package var hosts: [Host] { (binding.groups[Self.group] ?? []).compactMap(binding.host) }

  /// Without batches, a host that fails or is down holds up no other.
  private static func text(_ command: AdHocCommand, hosts: [String], title given: String? = nil)
    -> String
  {
    var secrets = TypedSecrets()
    let title =
      given
      ?? Printable.words(
        of: Printable.text(secrets.hide(in: String(command.code.lines[0].prefix(500)))), width: 60)
    // A variable of an Ansible inventory is kept only if the runbook's text names it.
    let columns = QuotedCode(command.code).variables.filter { $0.hasPrefix("host_") }.withoutRepeats
    let step = """
      step command on \(group) {
        run ```
          #!/bin/sh
          exec /bin/sh -uc "$exec_command"
        ```
        no rollback "a command has none"
        \(command.user.map { "as " + $0.literal } ?? "")
        \(command.timeout.map { "timeout " + $0 } ?? "")
      }
      """
    return """
      // \(columns.joined(separator: " "))
      runbook exec \(title.literal) {
      input exec_command: string
      hosts \(group) is \(hosts.map(\.literal).joined(separator: ", "))
      \(command.batchSize.map { "rolling \(group) by \($0) {\n\(step)\n}" } ?? "on failure continue\n" + step)
      }

      """
  }
}
