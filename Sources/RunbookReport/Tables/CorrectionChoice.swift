import RunbookCore

/// One way to take a correction. The screen prints it as a command, the terminal lists it, and the page makes it an option
/// of a form. Its sentence names every guard that it passes, and every change that it repeats without undoing it.
package struct CorrectionChoice: Sendable {
  package let rewinds: Bool
  package let rerun: [String]
  package let accepted: [String]
  /// The rollbacks to skip.
  package let skipped: [String]
  /// The hosts to leave behind.
  package let without: [String]
  /// What `--seen` must say.
  package let mark: String
  /// `rewind, and keep backup as it ran`
  package let text: String
  private let flags: [String]

  /// The options of `resume` that make the choice, without `--yes` and `--seen`.
  package var arguments: [String] {
    flags + skipped.flatMap { ["--skip-rollback", $0] } + rerun.flatMap { ["--rerun", $0] }
      + accepted.flatMap { ["--accept", $0] } + without.flatMap { ["--without", $0] }
  }

  /// The ways that are open, the one that is most likely right first. That is the rewind, unless it would do no more
  /// than the other.
  ///
  /// - Parameters:
  ///   - mark: identifies the edit.
  ///   - isSkipping: the operator has already named a rollback to skip.
  package static func all(
    of offer: CorrectionOffer, mark: String, isSkipping: Bool = false,
    words: ReportWords = ReportWords(.en)
  ) -> [CorrectionChoice] {
    let maker = Maker(offer: offer, mark: mark, words: words)
    if offer.isAutomatic {
      return [maker.keeping(CorrectionOffer.Keeping(rerun: [], accepted: [], mixed: []))]
    }
    let keeping: [CorrectionChoice] = offer.keeping.map { [maker.keeping($0)] } ?? []
    guard let rewinding = offer.rewinding else { return keeping }
    let (spared, failed) = (rewinding.spared, rewinding.failures.map(\.step).withoutRepeats)
    // No edit can mend these, so the rewind may fail in the same way again.
    let stuck: [StepPath] = (isSkipping ? [] : offer.state.skippableRollbacks)
      .filter { offer.state.tasks[$0]?.isUndoneBadly == true }
      .map(\.step).withoutRepeats.filter(rewinding.oldRollbacks.contains)
    let thorough = maker.rewinding(rewinding, sparing: [], skipping: [], undoing: failed + stuck)
    let undoesOnlyFailures: Bool =
      rewinding.plan.dropsNoResult && Set(rewinding.plan.undone).isSubset(of: rewinding.failures)
    // To skip such a rollback would put a half-changed host back into service, where the run leaves it for good.
    let unmended: [TaskID] = rewinding.plan.undone.filter {
      offer.state.tasks[$0]?.hasFailed == true
        && offer.state.index.step($0.step)?.hasIdleRollback == true
    }
    let hasFailedOnRemovedHost: Bool = (rewinding.failures + unmended).contains { id in
      (id.host.map { [$0] } ?? offer.state.batchHosts(of: id) ?? []).contains {
        offer.keeping?.without.contains($0) == true
      }
    }
    if undoesOnlyFailures || hasFailedOnRemovedHost, !keeping.isEmpty {
      return keeping + [thorough]
    }
    let cautious: [CorrectionChoice] =
      (spared + failed + stuck).isEmpty
      ? [] : [maker.rewinding(rewinding, sparing: spared, skipping: failed + stuck, undoing: [])]
    let mixed: [CorrectionChoice] =
      rewinding.unaffected.isEmpty || rewinding.unaffected == spared
      ? []
      : [
        maker.rewinding(
          rewinding, sparing: rewinding.unaffected, skipping: failed + stuck, undoing: [])
      ]
    let sheltering: [CorrectionChoice] =
      Set(rewinding.sheltered).isSubset(of: spared)
      ? []
      : [
        maker.rewinding(
          rewinding, sparing: rewinding.sheltered, skipping: failed + stuck, undoing: [])
      ]
    let rewinds: [CorrectionChoice] = sheltering + cautious + mixed + [thorough]
    return offer.keeping?.isExact == true ? keeping + rewinds : rewinds + keeping
  }

  /// The sentence of the choice that is always there. A run stores no copy of a file that it uploads.
  package static func original(for offer: CorrectionOffer?, _ words: ReportWords = ReportWords(.en))
    -> String
  {
    let changed: [String] = offer?.changedFiles.map(\.path).withoutRepeats ?? []
    let due: Set<String> =
      changed.isEmpty
      ? []
      : offer.map { $0.state.uploadedPaths(from: $0.state.description?.directory ?? ".") } ?? []
    let needed: String = Words.list(changed.filter(due.contains))
    return words("go on with the original", "continuer avec la version d'origine")
      + (needed.isEmpty
        ? ""
        : words(
          ", once you have put back the old \(needed)", ", après avoir remis l'ancien \(needed)"))
  }

  private struct Maker {
    let offer: CorrectionOffer
    let mark: String
    let words: ReportWords
    var state: RunState { offer.state }

    func rewinding(
      _ way: CorrectionOffer.Rewinding, sparing spared: [StepPath], skipping skipped: [StepPath],
      undoing undone: [StepPath]
    ) -> CorrectionChoice {
      let again: [StepPath] = way.plan.irreversible.filter {
        !way.kept.contains($0) && !spared.contains($0.step)
      }
      .map(\.step)
      let failed: [StepPath] = way.failures.map(\.step)
      let discarded: [StepPath] = way.plan.possibleBackups.filter { !way.kept.contains($0) }.map(
        \.step
      )
      .filter { !spared.contains($0) && !again.contains($0) }
      return CorrectionChoice(
        rewinds: true,
        rerun: way.rerun.filter { !spared.contains($0) } + undone.filter(failed.contains),
        accepted: way.accepted + spared, skipped: skipped, without: [],
        mark: offer.rewindMark(editMark: mark),
        text: sentence(
          words("rewind", "revenir en arrière"),
          keep(way.kept.map(\.step) + spared),
          clause(discarded, "discard the result of ", "", "abandonner le résultat de ", most: 8),
          clause(skipped, "leave what ", " may have changed", "laisser les effets éventuels de "),
          clause(
            undone.filter(failed.contains), "run the rollback of the failed ", "",
            "défaire, malgré son échec, "),
          clause(
            undone.filter { !failed.contains($0) }, "try the old rollback of ", " again",
            "réessayer de défaire "),
          secondTime(again)),
        flags: offer.rewindWords)
    }

    func keeping(_ way: CorrectionOffer.Keeping) -> CorrectionChoice {
      let named: [TaskName] = way.rerun.map { TaskName($0) }
      let finished: [StepPath] = state.tasks { task in
        task.hasSucceeded && named.contains { $0.fits(task.id) }
      }
      .map(\.id.step)
      let changes: [StepPath] = finished.filter { state.index.step($0)?.changesHost == true }
      // A step may be repeated in its last batch, and stay in the others.
      let repeated: [String] = ReportPage.grouped(way.repeated, by: \.step).map { ids in
        ids[0].step + ((way.stays + way.guardsPassed).contains(ids[0].step) ? state.place(ids) : "")
      }
      func rest(_ steps: [StepPath]) -> [String] {
        steps.map { step in
          way.repeated.contains { $0.step == step } ? step + words(" elsewhere", " ailleurs") : step
        }
      }
      let isPlain: Bool = way.stays.isEmpty && way.guardsPassed.isEmpty
      return CorrectionChoice(
        rewinds: false, rerun: way.rerun, accepted: way.accepted, skipped: [], without: way.without,
        mark: mark,
        text: sentence(
          isPlain
            ? words("continue with the correction", "continuer avec la correction")
            : words("undo nothing", "ne rien défaire"),
          clause(way.without, "leave ", " behind and drained", "abandonner, hors service, "),
          keep(rest(way.stays)),
          clause(
            way.unwanted, "finish ", " although its condition is now false",
            "terminer, malgré sa condition devenue fausse, "),
          clause(repeated, "repeat ", "", "refaire "),
          clause(
            rest(way.guardsPassed), "pass ", " without a new check", "passer sans nouveau contrôle "
          ),
          secondTime(changes + way.actingAgain.map(\.step))),
        flags: ["--adopt"])
    }

    private func keep(_ steps: [StepPath]) -> String? {
      clause(
        steps, "keep ", Set(steps).count == 1 ? " as it ran" : " as they ran",
        "garder le résultat de ", most: 8)
    }

    private func secondTime(_ steps: [StepPath]) -> String? {
      clause(steps, "run ", " a second time", "exécuter une seconde fois ")
    }

    private func clause(
      _ steps: [StepPath], _ start: String, _ end: String, _ french: String, most: Int = .max
    )
      -> String?
    {
      let names: [StepPath] = steps.withoutRepeats
      return names.isEmpty
        ? nil
        : words(start + Words.list(names, most: most) + end, french + names.joined(separator: ", "))
    }

    private func sentence(_ parts: String?...) -> String {
      var all: [String] = parts.compactMap(\.self)
      if all.count > 1 { all[all.count - 1] = words("and ", "et ") + all[all.count - 1] }
      return all.joined(separator: ", ")
    }
  }
}
