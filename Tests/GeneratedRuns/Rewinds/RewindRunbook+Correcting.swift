@testable import RunbookRehearsal

extension RewindRunbook {
  private enum Correction: CaseIterable {
    case input, value, name, check, condition, phaseCondition, shell, list
    case addedChore, addedBlock, removal, order, addedHost, column, refusedValue
    case batchSizes, stepNames, phaseName, part, payload, removedHost
  }

  /// The next version, and what the operator has changed.
  func corrected(_ choices: inout Choices) -> (runbook: RewindRunbook, what: String) {
    let before = files()
    while true {
      var next = self
      let correction = choices.pick(
        from: Correction.allCases + [.input, .input, .input, .input, .input]
          + [.refusedValue, .refusedValue, .payload, .payload, .payload, .payload])
      next.make(correction, &choices)
      guard next != self, next.isCoherent, !next.blocks.isEmpty else { continue }
      if next.inputs == inputs ? next.files() != before : next.givenInputs != givenInputs {
        return (next, "\(correction)")
      }
    }
  }

  private mutating func make(_ correction: Correction, _ choices: inout Choices) {
    let index = Int.random(in: blocks.indices, using: &choices)
    let position = Int.random(in: blocks[index].chores.indices, using: &choices)
    let chore = blocks[index].chores[position]
    let letter = choices.pick("a", "b", "b", "c")
    switch correction {
    case .input: inputs[choices.pick("version", "version", "tag")] = letter
    case .value:
      let other = word(position, index, for: chore, &choices)
      blocks[index].chores[position].value = choices.pick(.literal(letter), other)
    case .name: blocks[index].chores[position].name = .literal(letter)
    case .check: blocks[index].chores[position].check = choices.pick(0, 1, 2, 3)
    case .condition:
      let other = condition(position, index, isLocal: chore.isLocal, &choices)
      blocks[index].chores[position].condition = choices.pick(nil, other)
    case .phaseCondition:
      let other = condition(0, index, isLocal: true, &choices)
      blocks[index].condition = choices.pick(nil, other)
    case .shell: chosen = choices.pick(.literal(letter), .input("version"), .input("tag"))
    case .list where blocks[index].items == .input:
      inputs["names"] = choices.pick("x", "y,x", "x,z", "x,y,z")
    case .list:
      if blocks[index].items != nil { blocks[index].items = items(in: index, &choices) }
    case .addedChore: insertChore(at: position + choices.pick(0, 1), in: index, &choices)
    case .addedBlock: insertBlock(at: index + choices.pick(0, 1), &choices)
    case .removal where blocks[index].chores.count == 1: blocks.remove(at: index)
    case .removal: blocks[index].chores.remove(at: position)
    case .order where position > 0: blocks[index].chores.swapAt(position - 1, position)
    case .order: blocks.swapAt(max(0, index - 1), index)
    case .refusedValue:
      guard let guarding = chores.first(where: { $0.kind == .require }) else { break }
      inputs[guarding.value == .input("version") ? "version" : "tag"] = guarding.forbidden
    case .addedHost: if zones.count < 4 { zones.append(choices.pick("a", "b")) }
    case .removedHost:
      if zones.count > 2, !limit.contains("db\(zones.count)") { zones.removeLast() }
    case .batchSizes: blocks[index].batchSizes = choices.pick([1], [2], [1, 2])
    case .stepNames: blocks[index].chores[position].isRenamed.toggle()
    case .phaseName: blocks[index].isRenamed.toggle()
    case .part: blocks[index].chores[position].isInPart.toggle()
    case .payload: if chores.contains(where: { $0.kind == .upload }) { payload = letter }
    case .column: zones[choices.pick(0, 1)] = letter
    }
  }
}
