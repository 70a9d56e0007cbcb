@testable import RunbookCore
@testable import RunbookRehearsal

/// A small runbook whose steps change their hosts, and whose guards, checks and outputs read what they have changed.
package struct EffectRunbook: Sendable {
  package struct Step: Sendable {
    package var id: Int
    /// Includes those of its block and of the runbook.
    package var forms: Set<EffectForm>
    /// The number of the one execution of its action that fails, and of its check; 0 for none.
    package var failure: (action: Int, check: Int) = (0, 0)
    var user: String?
    /// Makes a `confirm` show no value, and say this about who may answer.
    var approvers: String?

    var name: String { "s\(id)" }
    package var makesItsOwnName: Bool { has(.printedOutput) || has(.fetchedOutput) }
    var isApplied: Bool { has(.stepApply) || has(.phaseApply) }
    var isIdle: Bool { !forms.isDisjoint(with: EffectForm.idle) }
    /// The run decides which host it gets.
    var isChosen: Bool { has(.onLeader) || has(.onFiltered) || has(.onAny) && !has(.rolling) }
    package func has(_ form: EffectForm) -> Bool { forms.contains(form) }
  }

  /// The value of the input at which conditions skip their steps.
  static let skippingTag = "z"
  package static let hosts = ["db1", "db2"]
  package static let items = ["a", "b"]

  /// The steps of one block share its forms.
  package var blocks: [[Step]] = []
  var tag = "x"
  /// `--limit`
  var limit: String?
  /// How that host is written.
  var pattern: String?
  /// The ids of the steps that the operator leaves out, and the options that do so.
  var omitted: Set<Int> = []
  var selection = StepSelection()
  /// Statements before all blocks.
  var prelude: String?

  package var steps: [Step] { Array(blocks.joined()) }
  func step(_ id: Int) -> Step? { steps.first { $0.id == id } }
  func has(_ form: EffectForm) -> Bool { blocks.contains { $0.contains { $0.has(form) } } }

  /// The smallest runbook with these forms.
  package init(_ forms: Set<EffectForm>) {
    let forms = EffectForm.completed(forms)
    let step = Step(id: 2, forms: forms, user: forms.contains(.asUser) ? "nobody" : nil)
    let shared = forms.subtracting(EffectForm.ofSteps).union(
      forms.contains(.phaseApply) ? [.file] : [])
    let sibling = Step(id: 1, forms: shared, user: forms.contains(.phaseApply) ? step.user : nil)
    blocks = [forms.contains(.parallel) ? [sibling, step] : [step]]
  }

  package init(seed: UInt64, without excluded: Set<EffectForm> = []) {
    var drawing = Drawing(choices: Choices(scrambling: seed), excluded: excluded, seed: seed)
    // Forms that are legal in pairs may still not go together.
    repeat { blocks = drawing.blocks() } while (try? compile()) == nil
  }

  /// The first draw of the seed, which is its runbook if it compiles.
  package static func draft(seed: UInt64) -> EffectRunbook {
    var drawing = Drawing(choices: Choices(scrambling: seed), excluded: [], seed: seed)
    var runbook = EffectRunbook([])
    runbook.blocks = drawing.blocks()
    return runbook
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

private struct Drawing {
  var choices: Choices
  let excluded: Set<EffectForm>
  let seed: UInt64

  mutating func blocks() -> [[EffectRunbook.Step]] {
    let common = add(EffectForm.ofRunbooks, to: [], oneIn: 10)
    var blocks: [[EffectRunbook.Step]] = []
    for _ in 0..<choices.pick(1, 2, 2) {
      let around = add(EffectForm.ofBlocks, to: common, oneIn: 9)
      let count = EffectForm.completed(around).contains(.parallel) ? 2 : choices.pick(1, 1, 2)
      let first = blocks.joined().count + 1
      var block = (first..<first + count).map { step($0, in: around) }
      // A phase applies its files as the one user of its steps.
      if around.contains(.phaseApply), block.contains(where: { $0.user != nil }) {
        for position in block.indices { block[position].user = "nobody" }
      }
      blocks.append(block)
    }
    var choices = choices
    blocks = offering(
      .anytime, oneIn: 4, to: offering(.undoneByBlock, oneIn: 2, to: blocks, &choices), &choices)
    // The other seeds keep their runbooks, since tests name some of them.
    for form in EffectForm.variants where seed % 3 == 2 {
      blocks = offering(form, oneIn: form == .twoDelegates ? 2 : 1, to: blocks, &choices)
    }
    return blocks
  }

  /// Few steps can have such a form, so it is offered to each of them.
  private func offering(
    _ form: EffectForm, oneIn: Int, to blocks: [[EffectRunbook.Step]], _ choices: inout Choices
  )
    -> [[EffectRunbook.Step]]
  {
    blocks.map { block in
      block.map { step in
        var step = step
        if choices.chance(1, in: oneIn), !excluded.contains(form),
          step.forms.isSuperset(of: form.needs),
          step.forms.allSatisfy(form.isLegal)
        {
          step.forms.insert(form)
        }
        return step
      }
    }
  }

  private mutating func step(_ id: Int, in around: [EffectForm]) -> EffectRunbook.Step {
    // Most forms are about actions, so a step without one is rarer. A failure is what most of them are there for.
    let quiet = EffectForm.ofSteps.filter {
      !EffectForm.completed([$0]).isDisjoint(with: EffectForm.idle)
    }
    let frequent: Set<EffectForm> = [
      .file, .stepApply, .printedOutput, .failsHalfway, .unless, .check, .retry,
    ]
    var drawn = add(quiet, to: around, oneIn: 40)
    drawn = add(frequent, to: drawn, oneIn: 6)
    drawn = add(
      EffectForm.ofSteps.subtracting(quiet).subtracting(
        [.undoneByBlock, .anytime] + EffectForm.variants), to: drawn,
      oneIn: choices.pick(5, 8, 12))
    let forms = EffectForm.completed(drawn)
    let fails = forms.contains(.failsHalfway) || forms.contains(.failsAtOnce)
    return EffectRunbook.Step(
      id: id, forms: forms, failure: (fails ? choices.pick(1, 1, 2) : 0, choices.pick(0, 1, 1, 2)),
      user: forms.contains(.asUser) ? "nobody" : nil)
  }

  private mutating func add(_ forms: Set<EffectForm>, to given: [EffectForm], oneIn: Int)
    -> [EffectForm]
  {
    var drawn = given
    for form in EffectForm.allCases.filter(forms.contains).shuffled(using: &choices)
    where choices.chance(1, in: oneIn) && !excluded.contains(form) && drawn.allSatisfy(form.isLegal)
    {
      drawn.append(form)
    }
    return drawn
  }
}
