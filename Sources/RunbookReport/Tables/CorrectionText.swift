import RunbookCore

/// What a rewind would undo and repeat, and the commands between which an operator chooses.
package struct CorrectionText {
  private let offer: CorrectionOffer
  private let commands: Commands
  private var state: RunState { offer.state }

  package init(_ offer: CorrectionOffer, commands: Commands) {
    self.offer = offer
    self.commands = commands
  }

  /// Follows the lines of `DifferenceText`.
  package var lines: [Line] { changedFiles + effects + retries + mixing }

  package var changedFiles: [Line] {
    ReportPage.grouped(offer.changedFiles, by: \.path).map { files in
      var line = Line(files[0].path, .strong)
      line.append(" has changed since \(Words.list(names(files.flatMap(\.tasks)))) uploaded it.")
      return line
    }
  }

  private var effects: [Line] {
    let words = ReportWords(.en)
    return (headline(words).map { [Line($0)] } ?? [])
      + sections(words).flatMap { rows($0.label, $0.texts, $0.isWarning ? .attention : .strong) }
  }

  /// How far a rewind goes back; nil if none is needed.
  package func headline(_ words: ReportWords) -> String? {
    if let point = offer.barrier {
      return words(
        "The run can't rewind: it has crossed the point of no return at \(point.path).",
        "Pas de retour en arrière : le point de non-retour \(point.path) est franchi.")
    }
    guard let rewinding = offer.rewinding else { return nil }
    let starts = Words.list(
      rewinding.plan.stretch.starts.map {
        state.index.displayName(of: $0.path) + state.place([TaskID($0.path, batch: $0.batch)])
      })
    guard offer.isAutomatic else {
      return words("A rewind goes back to \(starts):", "Un retour en arrière remonte à \(starts) :")
    }
    let again = names(repeated(by: rewinding).filter { !rewinding.dropped.contains($0) })
    let repeats = again.isEmpty ? "" : ", and repeats " + Words.list(again, most: 8)
    return words(
      "Nothing needs undoing, so the run goes back to \(starts)\(repeats).",
      "Il n'y a rien à défaire : l'exécution reprend à \(starts).")
  }

  /// What a rewind does with each step, the worst first.
  package func sections(_ words: ReportWords) -> [(label: String, texts: [String], isWarning: Bool)]
  {
    guard let rewinding = offer.rewinding, offer.barrier == nil, !offer.isAutomatic else {
      return []
    }
    let (plan, again) = (rewinding.plan, repeated(by: rewinding))
    let kept: [TaskID] = rewinding.kept + again.filter { rewinding.sheltered.contains($0.step) }
    let left: Set<TaskID> = Set(rewinding.failures + rewinding.skipped + state.spared(with: kept))
    let reached: [TaskID] = plan.undone.filter { !state.isLeftBehind($0) && !left.contains($0) }
    let undone: [TaskID] = reached.filter { state.tasks[$0]?.isBackupGone != true }
    let lost: [String] = names(reached.filter { state.tasks[$0]?.isBackupGone == true })
      .map { "\($0): \(words(RollbackPreview.lostBackup))" }
    let stays = ReportPage.grouped(plan.irreversible.filter(Set(again).contains), by: \.step).map {
      "\($0[0].step)\(state.place($0)) (\(state.index.step($0[0].step)?.reasonForNoRollback ?? ""))"
    }
    let failed = ReportPage.grouped(rewinding.failures, by: \.step).flatMap { ids in
      [
        "\(ids[0].step)\(state.place(ids))"
          + words(
            ": its rollback may destroy what was there before",
            " : la défaire peut détruire l'existant")
      ]
        + RollbackCode(of: ids[0], in: state).lines.map { "  " + $0 }
    }
    let mixed = undone.compactMap { MixedRollback(of: $0, in: state) }.withoutRepeats
    let old = undone.map(\.step).withoutRepeats.filter(rewinding.oldRollbacks.contains).map {
      words(
        "\($0) is undone with its old rollback, not the edited one",
        "\($0) est défaite avec son ancien code")
    }
    let all: [(label: String, texts: [String], isWarning: Bool)] = [
      (words("can't undo", "irréversible"), lost + stays, true),
      (words("has failed", "a échoué"), failed, true),
      (words("asks first", "demande d'abord"), mixed.map(\.text), true),
      (words("old code", "ancien code"), old, true),
      (words("first runs", "exécute d'abord"), names(state.reinstatements(toUndo: undone)), false),
      (words("leaves", "laisse"), names(rewinding.skipped), true),
      (words("undoes", "défait"), names(undone), false),
      (
        words("repeats", "refait"),
        repeats(
          again.filter {
            !(rewinding.spared + rewinding.sheltered).contains($0.step)
              && !rewinding.dropped.contains($0)
          },
          words),
        false
      ),
      (words("keeps", "garde"), names(kept), false),
    ]
    return all.filter { !$0.texts.isEmpty }
  }

  /// An edit may give the steps other hosts and items, or take another way.
  private func repeats(_ ids: [TaskID], _ words: ReportWords) -> [String] {
    guard offer.rewindWords.contains("--rewind"), !ids.isEmpty else { return names(ids) }
    let steps: String = words.list(ids.map(\.step).withoutRepeats, most: 12)
    return [steps + words(", as the new version says", ", selon la nouvelle version")]
  }

  private func repeated(by rewinding: CorrectionOffer.Rewinding) -> [TaskID] {
    rewinding.plan.repeated.filter { !rewinding.kept.contains($0) && !state.isLeftBehind($0) }
  }

  /// What keeping would mean for the steps that have failed after their action.
  private var retries: [Line] {
    guard let keeping = offer.keeping else { return [] }
    let lead = offer.rewinding == nil ? "The run " : "Without a rewind, the run "
    return [
      ("repeats the action of ", keeping.actingAgain),
      ("repeats only the checks of ", keeping.rechecked),
    ]
    .filter { !$1.isEmpty }.map { Line(lead + $0 + Words.list(names($1), most: 8) + ".") }
  }

  /// What keeping would mean for a later rollback.
  package var mixing: [Line] {
    guard let mixed = offer.keeping?.mixed, !mixed.isEmpty else { return [] }
    return [
      Line("If you keep what is finished, a later rollback will need a decision:", .attention)
    ]
      + mixed.prefix(8).map { Line("  " + $0.text) }
  }

  /// One complete command for each choice.
  ///
  /// - Parameter given: the other options of the command, to be repeated: ` --input version=v3`.
  package func lines(of choices: [CorrectionChoice], given: String) -> [Line] {
    choices.flatMap { choice in
      let options = choice.arguments.map { " " + Commands.quoted($0) }.joined()
      return Line("To \(choice.text):  ")
        .ending(
          with: commands.resume(state.runID, options + given + " --yes --seen " + choice.mark))
    }
  }

  /// Each step once, with its hosts and items.
  private func names(_ ids: [TaskID]) -> [String] {
    ReportPage.grouped(ids, by: \.step).map { $0[0].step + state.place($0) }
  }

  private func rows(_ label: String, _ texts: [String], _ tone: Tone) -> [Line] {
    let most = 12
    let shown =
      texts.count > most
      ? texts.prefix(most - 1) + ["and \(texts.count - most + 1) more steps"] : texts[...]
    return shown.enumerated().map { position, text in
      var line = Line("  " + (position == 0 ? label : ""))
      line.pad(to: 14)
      line.append(text, tone)
      return line
    }
  }
}
