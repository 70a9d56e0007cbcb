import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// All that an operator has corrected about a stopped run, and what they want done about it.
package struct RunCorrection: Sendable {
  /// Nil if the run keeps its runbook.
  package let edited: EditedRunbook?
  package let changedFiles: [UploadedFile]
  package let wish: CorrectionReview.Wish

  package init(edited: EditedRunbook?, changedFiles: [UploadedFile], wish: CorrectionReview.Wish) {
    (self.edited, self.changedFiles, self.wish) = (edited, changedFiles, wish)
  }

  /// The uploaded files whose content is different now. One that is gone is no correction.
  package static func changedFiles(of state: RunState) async -> [UploadedFile] {
    let uploaded = UploadedFile.all(in: state)
    let checksums = await LocalFileReading().checksums(of: Set(uploaded.map(\.path)))
    var changed: [UploadedFile] = []
    for file in uploaded where ![file.checksum, ""].contains(checksums[file.path] ?? "") {
      if let end = file.ownChangesEnd, await LocalFileReading().lastChange(of: file.path) <= end {
        continue
      }
      changed.append(file)
      changed[changed.count - 1].present = checksums[file.path] ?? ""
    }
    return changed
  }

  /// The files that the run would miss after its rewind. It must not undo anything for a version that then can't go on.
  package static func missingFiles(for review: CorrectionReview) -> [String] {
    guard let rewind = review.rewind else { return [] }
    let rewound = review.offer.state.assuming([.rewindStarted(rewind), .rewindEnded]).corrected
    return rewound.pathsOfNeededFiles.map(UploadedDirectory.path(named:)).filter {
      !TextFile.exists($0)
    }.sorted()
  }

  package func review(_ state: RunState) -> CorrectionReview {
    CorrectionReview(
      state, adopting: edited?.adoption, changedFiles: changedFiles, wish: wish,
      by: Person.current.description)
  }

  /// What differs, and what a rewind would do about it.
  ///
  /// - Parameter isConfirmed: the operator has agreed in advance, so a way that is not taken is of no interest.
  package func lines(_ review: CorrectionReview, _ commands: Commands, isConfirmed: Bool = false)
    -> [Line]
  {
    let offer = CorrectionText(review.offer, commands: commands)
    let isTaken = isConfirmed && review.isSettled && review.rewind == nil
    let effects =
      (isTaken ? offer.changedFiles + offer.mixing : offer.lines) + unseenReaders(review)
    guard let edited, !review.difference.isEmpty || effects.isEmpty else { return effects }
    let text = DifferenceText(
      review.difference, of: review.offer.state, to: edited.plan, edited.binding, commands: commands
    )
    let isChoice = !review.isSettled && review.offer.rewinding != nil
    guard review.rewind == nil, !isChoice, let adoption = review.adoption else {
      return text.lines + effects
    }
    return text.lines + text.repeated(adoption.repeated) + text.kept(adoption.keptValues) + effects
  }

  /// All inputs are in the environment of a script on a host, and nobody can tell here whether it reads them.
  package func unseenReaders(_ review: CorrectionReview) -> [Line] {
    let state = review.offer.state
    let inputs = (edited?.binding.inputs ?? [:]).filter { state.binding.inputs[$0] ?? $1 != $1 }
    if inputs.isEmpty { return [] }
    let differing = Set(review.difference.changed.map(\.step))
    let repeated = Set(review.offer.rewinding?.plan.repeated ?? [])
    let finished = Set(
      state.tasks { $0.hasSucceeded && $0.isTouched && !repeated.contains($0.id) }.map(\.id.step))
    let steps = state.index.steps.filter { step in
      finished.contains(step.path) && !differing.contains(step.path) && !step.changesFiles
        && step.action?.code?.runsScript == true
    }
    guard let first = steps.first else { return [] }
    let names = Words.list(inputs.keys.sorted().map { "$" + $0 }, most: 8)
    return [
      Line(
        "A script may have read the old \(names) in \(Words.list(steps.map(\.path), most: 8)).",
        .attention),
      Line("If so, add --rewind-to \(Commands.quoted(first.path))."),
    ]
  }

  /// Identifies the changes that a person has seen, for `--seen`.
  package func mark(of review: CorrectionReview) -> String {
    Mark.of(
      [String(describing: review.difference)] + (edited?.sources.values.sorted() ?? [])
        + (edited?.binding.hosts.map(\.account) ?? []) + changedFiles.map { $0.path + $0.present })
  }
}

extension CommandError {
  /// - Parameter given: the other options of the command, to be repeated.
  package static func cannotRewind(
    _ refusal: CorrectionReview.Refusal, _ state: RunState, _ commands: Commands, given: String
  ) -> CommandError {
    let run = state.runID
    return switch refusal {
    case .notReached(let name):
      .usage(
        "run \(run) has not reached `\(name)`, so it can't go back there",
        help: "`\(commands.show(run))` shows its steps")
    case .ambiguous(let name, let steps):
      .usage(
        "several steps of run \(run) are called `\(name)`",
        help: "specify one: " + Words.list(steps, most: 8))
    case .pointOfNoReturn(let step):
      .usage(
        "run \(run) has crossed the point of no return at \(step), and can't rewind past it",
        help: "keep what is finished: `\(commands.resume(run, " --adopt" + given))`")
    case .isRollingBack:
      .usage(
        "run \(run) is being rolled back as a whole, so it can't rewind",
        help: "finish that first: `\(commands.resume(run))`")
    }
  }
}
