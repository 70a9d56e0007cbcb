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
    if let point = offer.barrier {
      return [Line("The run can't rewind: it has crossed the point of no return at \(point.path).")]
    }
    guard let rewinding = offer.rewinding else { return [] }
    let plan = rewinding.plan
    let starts = plan.stretch.starts.map {
      name(of: $0.path) + state.place([TaskID($0.path, batch: $0.batch)])
    }
    let again = plan.repeated.filter { !rewinding.kept.contains($0) && !state.isLeftBehind($0) }
    let reached: [TaskID] = plan.undone.filter { !state.isLeftBehind($0) }
    let undone: [TaskID] = reached.filter { state.tasks[$0]?.isBackupGone != true }
    let lost: [String] = names(reached.filter { state.tasks[$0]?.isBackupGone == true })
      .map { "\($0): \(RollbackPreview.lostBackup.english)" }
    if offer.isAutomatic {
      let repeats = again.isEmpty ? "" : ", and repeats " + Words.list(names(again), most: 8)
      return [
        Line("Nothing needs undoing, so the run goes back to \(Words.list(starts))\(repeats).")
      ]
    }
    let stays = ReportPage.grouped(plan.irreversible.filter(Set(again).contains), by: \.step).map {
      ids in
      let step = state.index.step(ids[0].step)
      return "\(ids[0].step)\(state.place(ids)) (\(step?.reasonForNoRollback ?? "")); it runs again"
        + (step?.unless.isEmpty == false ? " if its `unless` lets it" : "")
        + (rewinding.mayKeep ? ", unless you --accept it" : "")
    }
    let mixed = undone.compactMap { MixedRollback(of: $0, in: state) }.withoutRepeats
    let old = undone.map(\.step).withoutRepeats.filter(rewinding.oldRollbacks.contains)
    return [Line("A rewind goes back to \(Words.list(starts)):")]
      + rows("can't undo", lost + stays, .attention)
      + rows("asks first", mixed.map(\.text), .attention)
      + rows(
        "old code", old.map { "\($0) is undone with its old rollback, not the edited one" },
        .attention)
      + rows("first runs", names(state.reinstatements(toUndo: undone)))
      + rows("undoes", names(undone))
      + rows("repeats", names(again)) + rows("keeps", names(rewinding.kept))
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

  /// One complete command for each way that is open; the rewind is the last.
  ///
  /// - Parameters:
  ///   - given: the other options of the command, to be repeated: ` --input version=v3`.
  ///   - mark: identifies the edit.
  package func choices(given: String, mark: String) -> [Line] {
    func command(_ words: [String], _ rerun: [String], _ accepted: [String], _ mark: String)
      -> String
    {
      let all = words + rerun.flatMap { ["--rerun", $0] } + accepted.flatMap { ["--accept", $0] }
      let options = all.map { " " + Commands.quoted($0) }.joined()
      return commands.resume(state.runID, options + given + " --yes --seen " + mark)
    }
    var lines: [Line] = []
    if offer.isAutomatic || offer.rewinding == nil && offer.keeping?.accepted.isEmpty == true {
      return Line("Nothing was changed. To continue with the edited runbook:  ")
        .ending(with: command(["--adopt"], offer.keeping?.rerun ?? [], [], mark))
    }
    if let keeping = offer.keeping {
      lines += Line("To keep what is finished as it ran, and use the edit only for the rest:  ")
        .ending(with: command(["--adopt"], keeping.rerun, keeping.accepted, mark))
    }
    if let rewinding = offer.rewinding {
      let mark = offer.rewindMark(editMark: mark)
      // No edit can mend these, so the rewind may fail in the same way again.
      let failed = given.contains(" --skip-rollback ") ? [] : state.skippableRollbacks
      let stuck = failed.filter { state.tasks[$0]?.isUndoneBadly == true }
        .map(\.step).withoutRepeats.filter(rewinding.oldRollbacks.contains)
      if !stuck.isEmpty {
        let words = offer.rewindWords + stuck.flatMap { ["--skip-rollback", $0] }
        lines += Line(
          "To rewind without the old rollback of \(Words.list(stuck)), which has failed:  "
        )
        .ending(with: command(words, rewinding.rerun, rewinding.accepted, mark))
      }
      lines += Line(stuck.isEmpty ? "To rewind:  " : "To try that rollback again:  ")
        .ending(with: command(offer.rewindWords, rewinding.rerun, rewinding.accepted, mark))
    }
    return [Line("Nothing was changed.")] + lines
  }

  /// A block without a name is known by its first words.
  private func name(of path: String) -> String {
    guard path.hasSuffix(")"), let node = state.index.node(named: path) else { return path }
    return "`\(state.index.shortName(of: node))`"
  }

  /// Each step once, with its hosts and items.
  private func names(_ ids: [TaskID]) -> [String] {
    ReportPage.grouped(ids, by: \.step).map { $0[0].step + state.place($0) }
  }

  private func rows(_ label: String, _ texts: [String], _ tone: Tone = .strong) -> [Line] {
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
