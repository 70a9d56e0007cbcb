import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// The current version of a run's runbook file, with the hosts and inputs that the run would get.
package struct EditedRunbook: Sendable {
  package var plan: Plan
  package var binding: Binding
  package var sources: [String: String]
  /// The inventory given with `--adopt`, if any.
  package var inventory: String?
  package var warnings: [Diagnostic]
  var provenance: Provenance?

  /// Rereads the file that the run was started from.
  ///
  /// Inputs that the operator gave keep their values; the others get the current defaults.
  ///
  /// The `given` inputs and the `inventory` override those of the run.
  package static func of(
    _ state: RunState, inputs given: [String: String], inventory: String?, runsAnsible: Bool = true
  ) throws(CommandError) -> EditedRunbook {
    let state = state.corrected
    let (loaded, environment) = (try loaded(for: state), try Environment.of(state))
    // Only an adoption runs programs to look at an edit.
    let provenance = runsAnsible ? Provenance(of: loaded) : nil
    if runsAnsible { try environment?.admit(loaded.plan, from: provenance) }
    try environment?.refuse(inventory: inventory)
    let inventory = inventory ?? environment?.inventory
    var inputs: [String: String] = [:]
    for input in loaded.plan.inputs {
      guard let value = state.binding.inputs[input.name] else { continue }
      let old = state.plan.inputs.first { $0.name == input.name }
      if old.map(state.binding.isOwn) ?? true { inputs[input.name] = value.inputText }
    }
    inputs.merge(given) { $1 }
    let shared = (environment?.inputs(of: loaded.plan) ?? [:]).filter { inputs[$0.key] == nil }
    inputs.merge(shared) { $1 }
    var (binding, warnings) = try RunbookDirectory.bind(
      loaded, inventory: inventory ?? state.description?.inventory, inputs: inputs,
      limit: state.description?.limit ?? [], after: state.binding, runsAnsible: runsAnsible)
    binding = try HostPlaces.resolve(binding, after: state.binding, runsPrograms: runsAnsible)
    binding.environmentInputs = shared.keys.sorted().unlessEmpty
    return EditedRunbook(
      plan: loaded.plan,
      binding: try binding.narrowed(to: state.binding.selection ?? StepSelection(), loaded.plan, after: state),
      sources: loaded.texts,
      inventory: inventory.map(Path.whole),
      warnings: warnings, provenance: provenance)
  }

  var adoption: Adoption {
    var adoption = Adoption(
      plan: plan, binding: binding, sources: sources, inventory: inventory, by: Person.current.description)
    adoption.provenance = provenance
    return adoption
  }

  package func review(
    _ state: RunState, rerun: [TaskName], accepted: [TaskName], without: [String] = []
  ) -> AdoptionReview {
    var review = AdoptionReview(
      state, plan: plan, binding: binding, sources: sources, inventory: inventory, rerun: rerun,
      accepted: accepted, without: without, by: Person.current.description)
    review.note(provenance)
    return review
  }

  static func loaded(for state: RunState) throws(CommandError) -> RunbookDirectory.Loaded {
    guard state.binding.command == nil else {
      throw .usage("run \(state.runID) has no runbook to edit", help: "give the corrected command to a new `reprise exec`")
    }
    let file = file(of: state)
    var loaded = try RunbookDirectory(of: file).load(file)
    if let environment = try Environment.of(state) { loaded.plan = environment.applied(to: loaded.plan) }
    return loaded
  }

  /// The runbook's recorded path, if that still leads to the same file from here; otherwise its
  /// absolute path.
  private static func file(of state: RunState) -> String {
    let known = state.plan.origin.file
    guard let directory = state.description?.directory,
      Path.absolute(Path.directory(of: known)) != directory
    else { return known }
    return Path.join(directory, Path.name(of: known))
  }
}
