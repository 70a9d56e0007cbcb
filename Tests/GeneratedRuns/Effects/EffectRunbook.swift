@testable import RunbookCore
@testable import RunbookRehearsal

/// A small runbook whose steps change `ModelledHosts`, and whose guards, checks and outputs read them.
package struct EffectRunbook: Sendable {
  /// What a step may have, or stand in.
  package enum Form: CaseIterable, Sendable {
    // Without one of these, the action makes an object that is named after the input.
    case printedOutput, fetchedOutput, file
    case unless, check, within, retry, rerunIfInterrupted, asUser, onAny, readsLeader
    case atEnd, noRollback, partialRollback, rollbackCheck
    case stepApply, phaseApply, applyNeedsRoot
    case failsHalfway, failsAtOnce, slow, catchesCancel
    case rolling, parallelBatches, items, parallel, firstOf, rollsBack, continues

    static let ofBlocks: Set<Form> = [
      .rolling, .parallelBatches, .items, .parallel, .firstOf, .rollsBack, .continues, .phaseApply,
    ]

    private static let rivals: [Set<Form>] = [
      [.printedOutput, .fetchedOutput, .file], [.atEnd, .noRollback],
      [.noRollback, .partialRollback],
      [.noRollback, .rollbackCheck], [.file, .partialRollback], [.file, .rollbackCheck],
      [.file, .catchesCancel],
      [.file, .rerunIfInterrupted],
      [.stepApply, .phaseApply], [.failsHalfway, .failsAtOnce], [.rollsBack, .continues],
      [.rolling, .parallelBatches], [.printedOutput, .unless], [.check, .within],
      [.phaseApply, .atEnd],
      [.phaseApply, .parallel], [.atEnd, .parallel], [.onAny, .rolling],
      [.onAny, .parallelBatches],
    ]

    /// The forms without which it means nothing.
    var needs: Set<Form> {
      switch self {
      case .stepApply, .phaseApply, .applyNeedsRoot: [.file]
      case .catchesCancel: [.slow]
      default: []
      }
    }

    package static func areLegal(together forms: Set<Form>) -> Bool {
      let all = forms.union(forms.flatMap(\.needs))
      return rivals.allSatisfy { $0.intersection(all).count < 2 }
    }
  }

  package struct Step: Sendable {
    var id: Int
    package var forms: Set<Form>
    /// The number of the one execution of its action that fails, and of its check; 0 for none.
    var failure: (action: Int, check: Int)
    var user: String?

    var name: String { "s\(id)" }
    var makesItsOwnName: Bool { has(.printedOutput) || has(.fetchedOutput) }
    var isApplied: Bool { has(.stepApply) || has(.phaseApply) }
    func has(_ form: Form) -> Bool { forms.contains(form) }
  }

  /// The steps of one block share its forms.
  package var blocks: [[Step]] = []
  var tag = "x"
  var isDispensable: Bool
  var rollsBack: Bool

  package var steps: [Step] { Array(blocks.joined()) }
  func step(_ id: Int) -> Step? { steps.first { $0.id == id } }

  package init(seed: UInt64) {
    var choices = Choices(scrambling: seed)
    isDispensable = choices.chance(1, in: 5)
    rollsBack = choices.chance(1, in: 8)
    for _ in 0..<choices.pick(1, 2, 2) {
      let around = Self.draw(among: Form.ofBlocks, to: [], oneIn: 6, &choices)
      let count = around.contains(.parallel) ? 2 : choices.pick(1, 1, 2)
      let first = steps.count + 1
      blocks.append(
        (first..<first + count).map { id in
          let own = Set(Form.allCases).subtracting(Form.ofBlocks)
          var forms = Self.draw(among: own, to: around, oneIn: 4, &choices)
          // A phase applies its files as the one user of its steps.
          if around.contains(.phaseApply), count > 1 { forms.remove(.asUser) }
          let fails = forms.contains(.failsHalfway) || forms.contains(.failsAtOnce)
          return Step(
            id: id, forms: forms,
            failure: (fails ? choices.pick(1, 1, 2) : 0, choices.pick(0, 1, 1, 2)),
            user: forms.contains(.asUser) ? "app" : nil)
        })
    }
  }

  private static func draw(
    among forms: Set<Form>, to given: Set<Form>, oneIn: Int, _ choices: inout Choices
  )
    -> Set<Form>
  {
    var drawn = given
    for form in Form.allCases.filter(forms.contains).shuffled(using: &choices)
    where choices.chance(1, in: oneIn) && Form.areLegal(together: drawn.union([form])) {
      drawn.formUnion(form.needs.union([form]))
    }
    return drawn
  }

  /// Changes the steps of the block that has this step, if they share the change, and otherwise that step.
  mutating func edit(_ id: Int, _ change: (inout Step) -> Void) {
    for block in blocks.indices where blocks[block].contains(where: { $0.id == id }) {
      for position in blocks[block].indices
      where blocks[block][position].id == id || blocks[block][position].has(.phaseApply) {
        change(&blocks[block][position])
      }
    }
  }
}
