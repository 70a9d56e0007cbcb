import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `--adopt`, `--rewind`, `--rewind-to` and `--original`.
extension ResumeCommand {
  /// How far the operator has come with the choice of a version.
  enum Stage {
    /// The options say all that the operator has said.
    case typed
    /// The command has named no version, although there are two. `--yes` does not choose.
    case undecided
    /// The operator has just seen the differences, and has picked this from a list.
    case chosen
  }

  var hasNewValues: Bool { !given.inputs.isEmpty || given.inventory != nil }
  /// The page and the API ask their guests before they start this command.
  var isUnattended: Bool { Person.isStandby || Person.isServedWithoutCaller }
  var readsRunbook: Bool { edits.adopt || edits.rewind }
  var corrects: Bool { readsRunbook || edits.rewindTo != nil }

  /// The options given so far, apart from decisions, to repeat in a suggested command.
  var otherOptions: String { otherOptions(adopting: true) }

  func otherOptions(adopting: Bool) -> String {
    var words = decided.skipRollback.flatMap { ["--skip-rollback", $0] }
    if adopting { words += given.inputs.flatMap { ["--input", $0] } }
    words += answers.words.flatMap { ["--answer", $0] }
    words += override.given.flatMap { ["--override", $0] }
    if adopting, let inventory = given.inventory { words += ["--inventory", inventory] }
    return words.map { " " + Commands.quoted($0) }.joined() + Commands.limit(limit.given)
      + Commands.without(without.hosts)
  }

  @MainActor func pendingEdit(of run: RunSummary, in store: any RunStore) async throws
    -> PendingEdit?
  {
    guard !readsRunbook, !hasNewValues, run.owner == nil, !run.isOver,
      edits.original || !isUnattended
    else { return nil }
    return await PendingEdit(of: try await store.state(of: run.id), in: store)
  }

  /// Another answer to an `ask` is a correction, which goes back to that question. `--yes` alone does not choose it. An
  /// answer that the run has already is passed over. Nil if the command has neither.
  @MainActor func changingAnswer(of run: RunSummary, in store: any RunStore) async throws
    -> ResumeCommand?
  {
    guard !edits.adopt, edits.rewindTo == nil, !answers.words.isEmpty, decided.rerun.isEmpty,
      run.owner == nil, !run.isOver
    else { return nil }
    let state: RunState = try await store.state(of: run.id)
    guard state.corrections.rewind == nil else { return nil }
    var (changed, repeated): ([StepPath], [String]) = ([], [])
    for (word, answer) in zip(answers.words, answers.presets) {
      guard let step = answer.answeredStep(in: state), let asked = step.askedValue else { continue }
      try asked.check(answer: answer.text)
      let old: Value? = state.outputs[OutputSlot(step: step.path, name: asked.name, host: nil)]
      if (try? asked.parse(answer: answer.text)) == old {
        repeated.append(word)
      } else {
        changed.append(step.path)
      }
    }
    var command: ResumeCommand = self
    if let first = state.index.steps.first(where: { changed.contains($0.path) }) {
      (command.edits.rewindTo, command.consent.confirmsAll) = (
        first.path, edits.rewind && consent.confirmsAll
      )
      return command
    }
    // A rewind may ask again.
    if repeated.isEmpty || edits.rewind || hasNewValues { return nil }
    command.answers.words.removeAll(where: repeated.contains)
    return command
  }

  /// The same command, reading the files as they are now.
  func reviewing(_ id: String) -> ResumeCommand {
    var command = self
    (command.run, command.edits.adopt, command.edits.rewind) = (
      id, edits.rewindTo == nil, edits.rewindTo != nil
    )
    return command
  }

  /// For a run whose operator has chosen the original earlier.
  @MainActor func mentionEdit(of run: String, _ manner: WatchedRun.Manner) {
    let line = Line(
      "Run \(run) continues with the original, as chosen. To review the edit again:  ")
    Output.error.write(
      line.ending(with: manner.commands.resume(run, " --adopt")).rendered(common.errorStyle))
  }
}
