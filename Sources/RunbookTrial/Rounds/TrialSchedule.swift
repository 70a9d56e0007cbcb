import RunbookCore

/// The rounds that follow the whole run. Each costs up to a whole run, so a long runbook is sampled.
struct TrialSchedule {
  /// The steps that deserve a round, each in the first batch in which its action ran.
  let candidates: [Instance]
  let rounds: [Progression.Interruption]

  init(_ whole: Round.Outcome, _ index: PlanIndex, steps: Int, kills: Int) {
    var seen: Set<StepPath> = []
    candidates = whole.done.filter { instance in
      guard seen.insert(instance.path).inserted, let step = index.step(instance.path) else {
        return false
      }
      // The whole run has shown all that a stop after the last action would.
      let isShown = instance == whole.done.last && !whole.isMixed
      return step.rerunIfInterrupted || step.canBeUndone && !isShown
    }
    rounds =
      Self.spread(steps, over: candidates).map(Progression.Interruption.after)
      + Self.spread(kills, over: Array(0..<whole.actions)).map { .kill($0 + 1) }
  }

  private static func spread<Element>(_ count: Int, over all: [Element]) -> [Element] {
    all.count <= count ? all : (0..<max(0, count)).map { all[$0 * all.count / count] }
  }
}
