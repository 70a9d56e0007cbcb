import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// The arguments that `run` and `plan` share: the runbook, its inputs, and how to reach its hosts.
struct ChosenRunbook: ParsableArguments {
  @Argument(help: "A runbook name, or a path ending in .runbook.")
  var name: String
  @OptionGroup var given: InputOptions
  @OptionGroup var limit: LimitOption
  @OptionGroup var hosts: HostOptions
  @OptionGroup var place: RunbookOptions
  /// For `reprise serve`: the guest may not override safeguards.
  @Flag(help: .private) var keepApprovals: Bool = false

  /// Compiles the runbook, binds it to its hosts and inputs, and prints any warnings.
  ///
  /// - Throws: mistakes in the runbook, the inventory or the inputs.
  func load(
    _ style: Style, onlyAllowed: Bool = false
  ) throws(CommandError) -> (loaded: RunbookDirectory.Loaded, binding: Binding) {
    let (directory, path) = try RunbookDirectory.find(name, in: place.directory)
    let loaded = try directory.load(path)
    let (binding, warnings) = try RunbookDirectory.bind(
      loaded, inventory: given.inventory, inputs: try given.values(),
      onlyAllowed: onlyAllowed)
    if !warnings.isEmpty {
      Output.error.write(DiagnosticRenderer.render(warnings, color: style.isColored) + "\n")
    }
    let limited = try binding.limited(to: limit.words, loaded.plan)
    if keepApprovals, let skipped = LimitedApprovals(loaded.plan, limited).firstSkipped {
      throw .usage(
        "with this limit, `\(skipped.change)` could run without the approval of `\(skipped.question)`",
        help: "include the hosts that this question depends on, or start without a limit")
    }
    return (loaded, limited)
  }
}
