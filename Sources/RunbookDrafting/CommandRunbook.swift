import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport

/// The runbook that `reprise exec` generates, bound to its hosts.
///
/// The command is an input, so that no character of it is read as the runbook language.
package struct CommandRunbook {
  static let group: String = AdHocCommand.group

  package let loaded: RunbookDirectory.Loaded
  package let binding: Binding
  package let warnings: [Diagnostic]

  /// - Parameters:
  ///   - words: the command's host pattern, split at its commas.
  ///   - needsInventory: false if, where there is none, the words are the hosts' addresses.
  package init(
    _ command: AdHocCommand, on words: [String], in directory: RunbookDirectory,
    inventory given: String?, environment: Environment? = nil, input: PipedInput? = nil,
    needsInventory: Bool = true
  ) throws(CommandError) {
    try environment?.refuse(inventory: given)
    let path = given ?? environment?.inventory
    let sample = try directory.load(generated: Self.text(command, hosts: ["none"]), as: "exec")
    let (declared, problems) = try RunbookDirectory.inventory(
      of: sample.plan, sources: sample.sources, override: path, runsAnsible: true)
    if problems.contains(where: \.isError) { throw .mistakes(problems) }
    guard let inventory = declared ?? (needsInventory ? nil : Inventory(addresses: words)) else {
      throw .usage(
        "there is no inventory to find `\(command.hosts)` in",
        help: (needsInventory ? "" : "list the hosts as in `root@db-1,db-2:2222`, ")
          + "pass --inventory FILE, or declare one in runbooks/site.runbook")
    }
    let hosts = try HostLimit.hosts(
      declared == nil ? ["all"] : words, in: HostCatalog(inventory),
      site: SiteHosts(directory, inventory, inputs: environment?.inputs ?? [:]),
      isLimit: false)
    var loaded = try directory.load(
      generated: Self.text(command, hosts: hosts, seal: input?.seal()), as: "exec")
    loaded.plan = environment?.applied(to: loaded.plan) ?? loaded.plan
    let shared = environment?.inputs(of: loaded.plan) ?? [:]
    let (bound, found) = Binder.bind(
      loaded.plan, inventory: inventory,
      inputs: shared.merging([AdHocCommand.variable: command.code]) { $1 }, sources: loaded.sources)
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
      hosts: hosts, groups: [Self.group: names], inputs: [AdHocCommand.variable: .string(code)])
    bound.command = command
    (binding, warnings) = (bound, [])
  }

  /// Those that the command runs on.
  package var hosts: [Host] { (binding.groups[Self.group] ?? []).compactMap(binding.host) }

  /// Without batches, a host that fails or is down holds up no other.
  ///
  /// - Parameter seal: that of the piped input, if there is one.
  private static func text(
    _ command: AdHocCommand, hosts: [String], title given: String? = nil, seal: String? = nil
  ) -> String {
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
          \(seal == nil ? "exec " + shell : piping)
        ```
        no rollback "a command has none"
        \(command.user.map { "as " + $0.literal } ?? "")
        \(command.timeout.map { "timeout " + $0 } ?? "")
      }
      """
    return """
      // \(columns.joined(separator: " "))
      runbook exec \(title.literal) {
      input exec_command: string\(seal.map(declarations) ?? "")
      hosts \(group) is \(hosts.map(\.literal).joined(separator: ", "))
      \(command.batchSize.map { "rolling \(group) by \($0) {\n\(step)\n}" } ?? "on failure continue\n" + step)
      }

      """
  }

  /// The command stays out of the shell's arguments, where `pgrep -f` and `pkill -f` would find it.
  private static let shell: String = #"/bin/sh -uc 'eval "$exec_command"'"#

  /// Tries `base64` first: without it, the command would run on an empty input.
  private static let piping: String = [
    "set +e", #": "$\#(AdHocCommand.inputSeal)""#, "base64 -d < /dev/null || exit",
    #"set -- "${exec_input#\#(PipedInput.prefix)}""#, "unset exec_input",
    #"printf %s "$1" | base64 -d 2> /dev/null | \#(shell)"#,
  ].joined(separator: "; ")

  private static func declarations(forSeal seal: String) -> String {
    """

    input \(AdHocCommand.inputSeal) = \(seal.literal)
    secret exec_input from env \(PipedInput.variable.literal)
    """
  }
}
