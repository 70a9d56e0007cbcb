import RunbookApp
import RunbookCore

extension DraftedRunbook {
  /// A draft that does what a run of `exec` did.
  init(_ name: String, repeating run: RunState, known: KnownHosts) throws(CommandError) {
    guard let command = run.binding.command else {
      throw .usage(
        "run \(run.runID) already has a runbook: \(run.identity.name)",
        help: "--from-run takes a run of `reprise exec`")
    }
    guard run.binding.inputs[AdHocCommand.inputSeal] == nil else {
      throw .usage(
        "run \(run.runID) read piped input, which is not stored",
        help: "in a runbook, give the command its input with `write`, `upload` or a `secret`")
    }
    let (declarations, group) = Self.hosts(of: command, run, known)
    self.init(
      name, hosts: (Self.inventory(of: run) + declarations, group), known: known,
      shell: TypedShell(before: [], directory: nil, last: nil))
    self.command = command
    let code = secrets.hide(in: command.code)
    let words = TypedCommand(code)
    steps = [
      Step(
        name: names.step(words.name), kind: words.isReadOnly ? .looks : .changes, command: code,
        user: command.user, isTest: true)
    ]
    if code.has(anyOf: ";|\n") {
      steps[0].notes = ["Unlike `exec`, a step stops at the first command that fails."]
    }
  }

  /// A group stays a group, so that the runbook follows the inventory. Any other pattern becomes its hosts.
  private static func hosts(of command: AdHocCommand, _ run: RunState, _ known: KnownHosts)
    -> KnownHosts.Selection
  {
    let hosts = (run.binding.groups[CommandRunbook.group] ?? []).compactMap(run.host)
    let isListed = hosts.allSatisfy {
      $0.columns["groups"]?.words.contains(command.hosts) == true
    }
    if known.groups.contains(command.hosts), !isListed { return ([], command.hosts) }
    let selection =
      command.hosts == "all"
      ? "where \(run.plan.inventory?.nameColumn ?? "name") != \"\""
      : isListed
        ? "where \(command.hosts.literal) in groups"
        : "is " + hosts.map(\.name.literal).joined(separator: ", ")
    return (["hosts chosen " + selection], "chosen")
  }

  private static func inventory(of run: RunState) -> [String] {
    guard let path = run.description?.inventory else { return [] }
    let site = run.plan.inventory
    let columns = [
      ("name", site?.nameColumn), ("address", site?.addressColumn), ("user", site?.userColumn),
      ("port", site?.portColumn),
    ]
    .compactMap { role, column in column.map { "\(role) \($0.literal)" } }
    return [
      "inventory \(path.literal)"
        + (columns.isEmpty ? "" : " { \(columns.joined(separator: " ")) }")
    ]
  }
}
