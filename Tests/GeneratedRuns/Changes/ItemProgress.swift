/// How far each `for` loop has come, by the actions that have started in it.
struct ItemProgress {
  private struct Position: Hashable {
    var loop: Int?
    var item: String?
  }

  /// By loop, the hosts that have started its last item.
  private var advanced: [Int: Set<Int?>] = [:]
  private var begun: Set<Int> = []
  private var begunSteps: Set<Int> = []
  /// Loops that had begun before an adoption, which may add work to any item.
  private var edited: Set<Int> = []
  private var failures: Set<Position> = []
  /// A task may have failed without starting a script.
  private var hadOutage = false

  mutating func noteOutage() { hadOutage = true }

  mutating func noteAdoption(of model: RunbookModel) {
    // Two loops that are joined have begun if either has.
    begun.formUnion(begunSteps.compactMap { model.step($0)?.itemLoop?.id })
    edited.formUnion(begun)
    hadOutage = true
  }

  mutating func note(_ execution: Execution, _ step: RunbookModel.Step, _ owners: [Int?]) {
    let loop = step.itemLoop?.id
    if !execution.succeeds { failures.insert(Position(loop: loop, item: execution.item)) }
    guard let loop else { return }
    begun.insert(loop)
    begunSteps.insert(step.id)
    if execution.item == RunbookModel.items.last { advanced[loop, default: []].formUnion(owners) }
  }

  func isFinished(
    _ execution: Execution, _ step: RunbookModel.Step, _ owners: [Int?], in model: RunbookModel
  ) -> Bool {
    guard let loop = step.itemLoop?.id, execution.item != RunbookModel.items.last,
      !edited.contains(loop), let ahead = advanced[loop]
    else { return false }
    // Under `continue` the loop goes on from an item that is unfinished.
    let goesOn = (step.blocks.map(\.policy) + [model.policy]).contains(.continue)
    if goesOn,
      hadOutage || failures.contains(where: { $0.loop != loop || $0.item == execution.item })
    {
      return false
    }
    // A batch that was rolled back is tried again from its first item.
    if step.isInRolling, step.blocks.contains(where: { $0.policy == .rollback }),
      hadOutage || !failures.isEmpty
    {
      return false
    }
    return !step.isInRolling || !ahead.isDisjoint(with: owners)
  }
}
