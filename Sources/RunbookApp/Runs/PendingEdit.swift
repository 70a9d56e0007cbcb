import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// An edit of a run's runbook, inventory, file of inputs or uploaded files, which the run has not taken.
///
/// Whoever resumes or approves the run must choose a version first. A standby, a schedule and the server's own
/// continuation have nobody to ask, so they go on with the stored version, and do not look.
package struct PendingEdit: Sendable {
  /// Empty if only files have changed, or if there is a `problem`.
  package let difference: PlanDifference
  package let files: [UploadedFile]
  /// Why the edited version can't be used as it is.
  package private(set) var problem: CommandError?
  package let mark: String
  /// A person has seen this very edit, and has chosen the original.
  package let isPassedOver: Bool
  private let state: RunState
  private var edited: EditedRunbook?

  /// Nil if there is none. A file that is gone is no edit, since the run may have come from another machine.
  package init?(of given: RunState, in store: any RunStore) async {
    guard given.binding.command == nil, given.outcome != nil || given.cancelledBy == nil else {
      return nil
    }
    let state: RunState = given.corrected
    var known: String? = given.corrections.sources
    if known == nil, let source = try? await store.source(of: given.runID) {
      known = Mark.of(sources: source.sources)
    }
    let (reading, texts) = await blocking { [known] in Self.read(state, known: known) }
    var difference = PlanDifference(from: state.plan, state.binding, to: state.plan, state.binding)
    switch reading {
    case .success(let edited)?:
      self.edited = edited
      if edited.plan != state.plan || edited.binding != state.binding {
        difference = edited.review(state, rerun: [], accepted: []).difference
      }
    case .failure(let error)?: problem = error
    case nil: break
    }
    // A rewind that is underway is about to upload these again.
    let stretch: Stretch? = given.corrections.stretch(in: given.index)
    let files: [UploadedFile] = await RunCorrection.changedFiles(of: given).filter { file in
      !file.tasks.allSatisfy { stretch?.contains($0.instance) == true }
    }
    if difference.isEmpty, files.isEmpty, problem == nil { return nil }
    let mark: String = Mark.of(
      [problem.map { texts + $0.sentence(withHelp: false) } ?? String(describing: difference)]
        + files.map(\.present))
    (self.state, self.difference, self.files, self.mark) = (given, difference, files, mark)
    isPassedOver = given.corrections.editPassedOver == mark
  }

  /// Nil also if a person has chosen to do without this very edit.
  package init?(undecidedOf state: RunState, in store: any RunStore) async {
    await self.init(of: state, in: store)
    if isPassedOver { return nil }
  }

  /// If the runbook's files have their old texts, its stored plan stands, whatever this release would make of them.
  ///
  /// - Parameter known: the mark of those texts.
  private static func read(_ state: RunState, known: String?) -> (
    Result<EditedRunbook, CommandError>?, texts: String
  ) {
    let file: String = EditedRunbook.file(of: state)
    guard let compiled = try? RunbookDirectory(of: file).compile(file) else { return (nil, "") }
    var loaded = RunbookDirectory.Loaded(
      plan: state.plan, sources: compiled.sources, diagnostics: [])
    // Its path may be relative to the directory in which the run was started.
    loaded.plan.inventory = compiled.draft?.inventory ?? state.plan.inventory
    let texts: String = Mark.of(sources: loaded.texts)
    do throws(CommandError) {
      if texts != known { loaded = try EditedRunbook.loaded(for: state) }
      return (.success(try EditedRunbook(loaded, for: state, findsPlaces: false)), texts)
    } catch {
      return (texts == known && isOutOfReach(error, state) ? nil : .failure(error), texts)
    }
  }

  /// Whether the inventory or the configuration can't be read here, as opposed to having a mistake.
  private static func isOutOfReach(_ error: CommandError, _ state: RunState) -> Bool {
    switch error {
    case .unreadable: true
    case .mistakes(let diagnostics): diagnostics.contains { $0.code == .ansibleSource }
    default: state.identity.environment != nil && (try? Environment.of(state)) == nil
    }
  }

  /// `the runbook, its inventory or its inputs, and /srv/app.conf`
  package var subject: String {
    let settings: [String] =
      difference.isEmpty && problem == nil ? [] : ["the runbook, its inventory or its inputs"]
    return (settings + [Words.list(files.map(\.path).withoutRepeats)]).filter { !$0.isEmpty }
      .joined(separator: ", and ")
  }

  /// The run and its changed files, without the ways to take them.
  package var offer: CorrectionOffer {
    var offer: CorrectionOffer = CorrectionOffer(state)
    offer.changedFiles = files
    return offer
  }

  /// What has changed, without the choices.
  package func lines(_ commands: Commands) -> [Line] {
    let changed: [Line] = CorrectionText(offer, commands: commands).changedFiles
    if let problem {
      return [Line("The edited version can't be used: " + problem.sentence(withHelp: false))]
        + changed
    }
    guard let edited, !difference.isEmpty else { return changed }
    return DifferenceText(
      difference, of: state, to: edited.plan, edited.binding, commands: commands
    ).lines + changed
  }
}
