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
  @OptionGroup(title: HelpSection.common) var given: InputOptions
  @OptionGroup(title: HelpSection.common) var limit: LimitOption
  @OptionGroup(title: HelpSection.common) var environment: EnvironmentOption
  @OptionGroup(title: HelpSection.steps) var steps: StepOptions
  @OptionGroup var override: OverrideOption
  @OptionGroup(title: HelpSection.login) var givenHosts: HostOptions
  @OptionGroup var place: RunbookOptions
  /// For `reprise serve`: the guest may not override safeguards.
  @Flag(help: .private) var keepApprovals: Bool = false

  var hosts: HostOptions { environment.completing(givenHosts) }

  /// - Parameter isRecorded: the caller needs the provenance even without an environment.
  func compile(isRecorded: Bool) throws(CommandError) -> (placed: EnvironmentOption.Placed, provenance: Provenance?) {
    let placed = try environment.load(name, in: place.directory, given)
    let provenance = isRecorded || placed.environment != nil ? Provenance(of: placed.loaded) : nil
    try placed.environment?.admit(placed.loaded.plan, from: provenance)
    return (placed, provenance)
  }

  /// Binds the runbook to its hosts and inputs, and prints any warnings.
  ///
  /// - Throws: mistakes in the runbook, the inventory or the inputs.
  func bind(
    _ placed: EnvironmentOption.Placed, _ style: Style, onlyAllowed: Bool = false
  ) throws(CommandError) -> Binding {
    let loaded = placed.loaded
    var (binding, warnings) = try RunbookDirectory.bind(
      loaded, inventory: placed.inventory, inputs: placed.inputs, limit: limit.words,
      onlyAllowed: onlyAllowed)
    let (own, files) = try given.read(for: loaded.plan.inputs)
    (binding.environmentInputs, binding.inputFiles) = (Set(placed.inputs.keys).subtracting(own.keys).sorted().unlessEmpty, files)
    if !warnings.isEmpty {
      Output.error.write(DiagnosticRenderer.render(warnings, color: style.isColored) + "\n")
    }
    let limited = try binding.narrowed(to: steps.selection, loaded.plan)
    guard limited.isNarrowed else { return limited }
    let state = RunState(plan: loaded.plan, binding: limited)
    if keepApprovals, let skipped = LimitedApprovals(state).firstAtRisk {
      throw .usage(
        "with this limit, `\(skipped.change)` could run without the approval of `\(skipped.guard)`",
        help: "include the hosts that this question depends on, or start without a limit")
    }
    Output.error.write(LimitText.warning(state).rendered(style))
    return limited
  }

  /// The safeguards that a run overrides from its start.
  ///
  /// - Parameter typed: the command line, for the commands that a refusal prints.
  /// - Throws: if the limit runs into one that is not among them.
  func overrides(for plan: Plan, _ binding: Binding, typed: [String]) throws(CommandError) -> Set<Safeguard> {
    let overrides = try override.safeguards(of: "run")
    guard binding.isNarrowed else { return overrides }
    let state = RunState(plan: plan, binding: binding)
    func way(past safeguard: Safeguard) -> String {
      keepApprovals ? " needs the role `force`" : ", add `--override \(safeguard.rawValue)`"
    }
    if !overrides.contains(.skippedGuard), let skipped = HostlessSteps(state).foreseen {
      throw .usageWithWays(
        "with this limit, `\(skipped.change)` would run without " + Words.list(skipped.steps.map { "`\($0)`" }, most: 12)
          + (LimitText.omittedGuards(state).map { ", and " + $0 } ?? ""),
        help: "include a host of that step. To do without it" + way(past: .skippedGuard),
        ways: keepApprovals || Person.isServedWithoutCaller ? [] : LimitRefusal(state: state, steps: skipped.steps, limit: try limit.words, typed: typed).ways)
    }
    if !overrides.contains(.skippedGuard), let lack = LimitText.omittedGuards(state) {
      throw .usage(lack, help: "select the guard too. To do without it" + way(past: .skippedGuard))
    }
    if !overrides.contains(.shortList), let reader = state.firstReaderOfShortList {
      throw .usage(
        "with this limit, `$\(reader.list)` would lack hosts, and `\(reader.step)` reads it",
        help: "if its code expects that, give the output the default \"\". To go on this time" + way(past: .shortList))
    }
    return overrides
  }
}
