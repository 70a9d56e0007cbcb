import Synchronization

/// What a step of an `EffectRunbook` may have, or stand in. Without any, it makes an object that is named after the
/// input, on all hosts, and its rollback removes that.
package enum EffectForm: CaseIterable, Sendable {
  case printedOutput, fetchedOutput, value, file, looks, confirms, asks, reboots, reconnects
  case defaultOutput, secretOutput, lastingOutput, freshOutput, agreedOutput
  case local, onAny, onLeader, onFiltered, onOneHost, delegated, inPart, readsLeader
  case when, require, unless, unlessExpression
  case check, within, holdsFor, lastingCheck, expressionCheck, ownOutputCheck
  case retry, backsOff, timeout, rerunIfInterrupted, asUser, stepRollsBack, stepContinues
  case atEnd, noRollback, noReturn, partialRollback, rollbackCheck, cleansUp, undoneByBlock
  case anytime
  case orFailure, twoDelegates, delegatedToEngine
  case stepApply, applyNeedsRoot
  case failsHalfway, failsAtOnce, slow, catchesCancel
  case rolling, batchSizes, parallelBatches, mayFail, mayFailShare, items, loopContinues
  case parallel, after, firstOf, rollsBack, continues, phaseApply, phaseWhen
  case dispensable, runRollsBack, runContinues, lock, yieldingLock

  package static let ofRunbooks: Set<Self> = [
    .dispensable, .runRollsBack, .runContinues, .lock, .yieldingLock,
  ]
  static let ofBlocks: Set<Self> = [
    .rolling, .batchSizes, .parallelBatches, .mayFail, .mayFailShare, .items, .loopContinues,
    .parallel, .after,
    .firstOf, .rollsBack, .continues, .phaseApply, .phaseWhen,
  ]
  static let ofSteps = Set(allCases).subtracting(ofRunbooks).subtracting(ofBlocks)
  /// Each varies the one form that it needs.
  static let variants: [Self] = [.orFailure, .twoDelegates, .delegatedToEngine]
  /// The steps that leave nothing on their hosts.
  static let idle: Set<Self> = [.looks, .confirms, .asks, .reboots, .reconnects]

  /// Those of one set would be written in the same place.
  private static let alternatives: [Set<Self>] =
    [
      idle.union([.printedOutput, .fetchedOutput, .value, .file]),
      [.local, .onLeader, .onFiltered],
      [.local, .onAny], [.local, .onOneHost], [.local, .delegated], [.failsHalfway, .failsAtOnce],
      [.mayFail, .mayFailShare], [.twoDelegates, .delegatedToEngine],
    ]
    + idle.union([
      .printedOutput, .fetchedOutput, .value, .file, .atEnd, .noRollback, .noReturn,
      .partialRollback, .rollbackCheck, .anytime,
    ])
    .map { (form: Self) -> Set<Self> in [form, .undoneByBlock] }
    + idle.union([.file, .noRollback, .noReturn]).map { (form: Self) -> Set<Self> in
      [form, .anytime]
    }

  /// The forms without which it means nothing.
  var needs: Set<Self> {
    switch self {
    case .stepApply, .phaseApply, .applyNeedsRoot: [.file]
    case .lastingOutput, .freshOutput, .agreedOutput, .cleansUp: [.looks]
    case .defaultOutput, .secretOutput, .ownOutputCheck: [.fetchedOutput]
    case .batchSizes, .parallelBatches, .mayFail, .mayFailShare: [.rolling]
    case .asks: [.local]
    case .orFailure: [.atEnd]
    case .twoDelegates, .delegatedToEngine: [.delegated]
    case .loopContinues: [.items]
    case .after: [.parallel]
    case .catchesCancel: [.slow]
    case .backsOff: [.retry]
    case .yieldingLock: [.lock]
    default: []
    }
  }

  static func completed(_ forms: some Collection<Self>) -> Set<Self> {
    Set(forms).union(forms.flatMap(\.needs))
  }

  private static let verdicts = Mutex<[Set<Self>: Bool]>([:])

  /// Whether the compiler accepts the smallest runbook with both.
  package func isLegal(with other: Self) -> Bool {
    let forms = Self.completed([self, other])
    if let known = Self.verdicts.withLock({ $0[forms] }) { return known }
    let isLegal =
      Self.alternatives.allSatisfy { $0.intersection(forms).count < 2 }
      && (try? EffectRunbook(forms).compile()) != nil
    Self.verdicts.withLock { $0[forms] = isLegal }
    return isLegal
  }
}
