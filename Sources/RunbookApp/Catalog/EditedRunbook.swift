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
  /// Inputs that the operator gave keep their values, and files of inputs are read again. The others get the current
  /// defaults.
  ///
  /// The `given` inputs, with the `files` that they come from, and the `inventory` override those of the run.
  package static func of(
    _ state: RunState, inputs given: [String: String], files: InputFiles? = nil, inventory: String?
  ) throws(CommandError) -> EditedRunbook {
    let state = state.corrected
    let loaded = try loaded(for: state)
    let provenance = Provenance(of: loaded)
    try Environment.of(state)?.admit(loaded.plan, from: provenance)
    var edited = try EditedRunbook(loaded, for: state, inputs: given, files: files, inventory: inventory, findsPlaces: true)
    edited.provenance = provenance
    return edited
  }

  /// - Parameter findsPlaces: asks SSH and container clients where the hosts with a new row are.
  init(
    _ loaded: RunbookDirectory.Loaded, for state: RunState, inputs given: [String: String] = [:],
    files givenFiles: InputFiles? = nil, inventory: String? = nil, findsPlaces: Bool
  ) throws(CommandError) {
    let environment = try Environment.of(state)
    try environment?.refuse(inventory: inventory)
    let inventory = inventory ?? environment?.inventory
    var (inputs, files) = try Self.ownInputs(of: state, for: loaded.plan)
    inputs.merge(given) { $1 }
    let added = givenFiles ?? InputFiles()
    files.paths = files.paths.filter { !added.paths.contains($0) } + added.paths
    files.names = files.names.filter { given[$0] == nil } + added.names
    let shared = (environment?.inputs(of: loaded.plan) ?? [:]).filter { inputs[$0.key] == nil }
    inputs.merge(shared) { $1 }
    var (binding, warnings) = try RunbookDirectory.bind(
      loaded, inventory: inventory ?? state.description?.inventory, inputs: inputs,
      limit: state.description?.limit ?? [], after: state.binding)
    binding = try HostPlaces.resolve(binding, after: state.binding, runsPrograms: findsPlaces)
    (binding.environmentInputs, binding.inputFiles) = (shared.keys.sorted().unlessEmpty, files.paths.isEmpty ? nil : files)
    self.binding = try binding.narrowed(to: state.binding.selection ?? StepSelection(), loaded.plan, after: state)
    (plan, sources, self.warnings) = (loaded.plan, loaded.texts, warnings)
    self.inventory = inventory.map(Path.whole)
  }

  /// What the operator has typed, over what their files say now. If a file is gone, all values stay as they were.
  private static func ownInputs(
    of state: RunState, for plan: Plan
  ) throws(CommandError) -> (values: [String: String], files: InputFiles) {
    var inputs: [String: String] = [:]
    for input in plan.inputs {
      guard let value = state.binding.inputs[input.name] else { continue }
      let old = state.plan.inputs.first { $0.name == input.name }
      if old.map(state.binding.isOwn) ?? true { inputs[input.name] = value.inputText }
    }
    guard var files = state.binding.inputFiles, files.paths.allSatisfy({ TextFile.isFile($0) }) else {
      return (inputs, state.binding.inputFiles ?? InputFiles())
    }
    let typed = inputs.filter { !files.names.contains($0.key) }
    var read: [String: String] = [:]
    for path in files.paths {
      read.merge(try InputFile(TextFile.read(path, isTyped: false).normalized).values(for: plan.inputs)) { $1 }
    }
    files.names = read.keys.filter { typed[$0] == nil }.sorted()
    return (read.merging(typed) { $1 }, files)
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
  static func file(of state: RunState) -> String {
    let known = state.plan.origin.file
    guard let directory = state.description?.directory,
      Path.absolute(Path.directory(of: known)) != directory
    else { return known }
    return Path.join(directory, Path.name(of: known))
  }
}
