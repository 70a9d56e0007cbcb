@testable import RunbookCore
@testable import RunbookRehearsal

/// Draws the edits of one run. It never gives a name, a number or a machine out twice.
struct Editor {
  /// The hosts that the run continues without. Under a new name, such a machine is a new host.
  var leftBehind: Set<Int> = []
  private var lastNumber = 10
  private var lastMachine: Int
  private let original: [RunbookModel.Member]

  init(_ model: RunbookModel) {
    original = model.members
    lastMachine = original.map(\.id).max() ?? 0
  }

  /// Changes the runbook, the inventory, the input, or several of them, and says what it did.
  mutating func edit(_ model: inout RunbookModel, _ choices: inout Choices) -> String {
    var edits: [String?] = []
    if choices.chance(3, in: 5) { edits.append(editRunbook(&model, &choices)) }
    if model.readsInput, choices.chance(1, in: 3) {
      model.input = model.input == "x" ? "y" : "x"
      edits.append("set tag to \(model.input)")
    }
    if edits.isEmpty || choices.chance(1, in: 5) { edits.append(editInventory(&model, &choices)) }
    return edits.compactMap { $0 }.joined(separator: ", ")
  }

  private enum RunbookEdit: CaseIterable {
    case add, remove, change, rename, wrap, unwrap, join, swap, retarget
  }

  private mutating func editRunbook(_ model: inout RunbookModel, _ choices: inout Choices)
    -> String?
  {
    lastNumber += 1
    let position = Int.random(in: model.steps.indices, using: &choices)
    let neighbour = min(max(position + choices.pick(-1, 1), 0), model.steps.count - 1)
    let step = model.steps[position]
    let edit = choices.pick(from: RunbookEdit.allCases)
    switch edit {
    case .add:
      let at = position + choices.pick(0, 1)
      model.steps.insert(model.drawStep(lastNumber, in: step.blocks, at: at, &choices), at: at)
      return "add s\(lastNumber)"
    case .remove: model.steps.remove(at: position)
    case .change: model.steps[position].version += 1
    case .rename: model.steps[position].name = "renamed\(lastNumber)"
    case .wrap:
      model.steps[position].blocks.append(
        model.drawBlock(lastNumber, inside: step.blocks, &choices))
    case .unwrap: _ = model.steps[position].blocks.popLast()
    case .join: model.steps[position].blocks = model.steps[neighbour].blocks
    case .swap: model.steps.swapAt(position, neighbour)
    case .retarget:
      guard step.undo != nil else { return nil }
      model.steps[position].place = step.place == .all() ? choices.pick(.local, .head) : .all()
    }
    return "\(edit) \(step.name)"
  }

  private enum InventoryEdit { case add, remove, restore, rename, replace, reverse }

  private mutating func editInventory(_ model: inout RunbookModel, _ choices: inout Choices)
    -> String?
  {
    let position = Int.random(in: model.members.indices, using: &choices)
    let member = model.members[position]
    switch choices.pick(.add, .add, .remove, .remove, .restore, .rename, .replace, .reverse)
      as InventoryEdit
    {
    case .add:
      guard let machine = newMachine() else { return nil }
      let new = RunbookModel.Member(id: lastMachine, name: "h\(lastMachine)", machine: machine)
      model.members.insert(new, at: choices.pick(0, model.members.count))
      return "add \(new.name)"
    case .remove:
      model.members.remove(at: position)
      return "remove \(member.name)"
    case .restore:
      let present = model.members.map(\.id)
      guard let gone = original.first(where: { !present.contains($0.id) }) else { return nil }
      model.members.append(gone)
      return "restore \(gone.name)"
    case .rename:
      model.members[position].name += "n"
      if leftBehind.contains(member.id) { model.members[position].id += 10 }
      return "rename \(member.name)"
    case .replace:
      guard let machine = newMachine() else { return nil }
      model.members[position].machine = machine
      return "move \(member.name) to \(machine)"
    case .reverse:
      model.members.reverse()
      return "reverse the inventory"
    }
  }

  private mutating func newMachine() -> Machine? {
    guard lastMachine < Machine.count else { return nil }
    lastMachine += 1
    return .remote(lastMachine)
  }
}
