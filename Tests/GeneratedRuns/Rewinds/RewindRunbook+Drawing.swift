@testable import RunbookRehearsal

extension RewindRunbook {
  init(drawing choices: inout Choices) {
    rollsBack = choices.chance(1, in: 8)
    endsWithQuestion = rollsBack || choices.chance(1, in: 6)
    if choices.chance(1, in: 4) { zones.append("a") }
    if choices.chance(1, in: zones.count > 2 ? 4 : 16) {
      limit = hosts.shuffled(using: &choices).dropLast().sorted()
    }
    // Small runs are fast, and their stories are short.
    let mostTasks = choices.pick(10, 14, 14, 20, 40)
    repeat {
      blocks = []
      for index in 0..<choices.pick(1, 2, 2, 3, 3) { insertBlock(at: index, &choices) }
    } while taskCount > mostTasks
  }

  private var taskCount: Int {
    blocks.flatMap { block in
      block.chores.map { chore in
        chore.steps(scope: "", isPerHost: false, directory: "").count
          * (block.items == nil ? 1 : 2)
          * (chore.isLocal && block.batchesAtOnce == nil ? 1 : hosts.count)
      }
    }.reduce(0, +)
  }

  mutating func insertBlock(at index: Int, _ choices: inout Choices) {
    lastID += 1
    blocks.insert(Block(id: lastID), at: index)
    var block = blocks[index]
    block.batchesAtOnce = choices.pick(nil, nil, nil, nil, 1, 1, 2)
    block.batchSizes =
      hosts.count > 2 ? choices.pick([1], [2], [1, 2]) : choices.pick([1], [1], [2])
    if choices.chance(1, in: lists(before: index).isEmpty ? 5 : 2) {
      block.items = items(in: index, &choices)
    }
    if choices.chance(1, in: 4) { block.condition = condition(0, index, isLocal: true, &choices) }
    block.shape = choices.pick(
      .sequence, .sequence, .sequence, .sequence, .sequence, .parallel,
      .firstOf(condition(0, index, isLocal: true, &choices)))
    block.policy = choices.pick(.stop, .stop, .stop, .stop, .rollback, .continue)
    block.isRollingOutermost = choices.chance(1, in: 2)
    block.isPhaseOutermost = choices.chance(1, in: 2)
    blocks[index] = block
    for position in 0..<(block.shape == .parallel ? 2 : choices.pick(1, 2, 2)) {
      insertChore(at: position, in: index, &choices)
    }
  }

  mutating func insertChore(at position: Int, in index: Int, _ choices: inout Choices) {
    lastID += 1
    var chore = Chore(id: lastID, kind: kind(in: blocks[index], &choices))
    chore.isLocal =
      [.list, .confirm].contains(chore.kind)
      || chore.kind != .deploy && !chore.changesFile && choices.chance(1, in: 3)
    chore.isInPart = choices.chance(1, in: 6)
    chore.hasApply = choices.chance(1, in: 2)
    chore.value = word(position, index, for: chore, &choices)
    chore.check = choices.pick(0, 1)
    chore.forbidden = choices.pick("b", "c")
    if chore.kind == .deploy { chore.drain = choices.pick(.none, .own, .own, .delegated) }
    if chore.hasName {
      let name = word(position, index, for: chore, &choices)
      chore.name = name == .group ? chore.name : name
    }
    if [.put, .irreversible, .read].contains(chore.kind) {
      let sources = sources(before: position, in: index, isLocal: chore.isLocal)
      if !sources.isEmpty, choices.chance(2, in: 3) { chore.source = choices.pick(from: sources) }
      chore.hasUnless = choices.chance(1, in: 4)
    }
    if choices.chance(1, in: 5) {
      chore.condition = condition(position, index, isLocal: chore.isLocal, &choices)
    }
    blocks[index].chores.insert(chore, at: position)
  }

  private func kind(in block: Block, _ choices: inout Choices) -> Chore.Kind {
    let kind: Chore.Kind = choices.pick(
      .deploy, .deploy, .deploy, .migrate, .directory, .put, .put, .put, .irreversible, .point,
      .read, .read, .read, .list, .require, .require, .confirm, .write, .upload)
    // An alternative that fails past a point of no return can't succeed, with or without a correction.
    return kind == .point && block.fit != nil ? .put : kind
  }

  func word(_ position: Int, _ block: Int, for chore: Chore, _ choices: inout Choices)
    -> Chore.Word
  {
    let outputs = outputs(before: position, in: block, isLocal: chore.isLocal)
    if !outputs.isEmpty, choices.chance(1, in: 2) { return choices.pick(from: outputs) }
    if chore.kind == .put, choices.chance(1, in: 10) { return .group }
    if !chore.isLocal, choices.chance(1, in: 12) { return .zone }
    return choices.pick(.input("version"), .input("version"), .input("tag"), .shell, .literal("a"))
  }

  func condition(_ position: Int, _ block: Int, isLocal: Bool, _ choices: inout Choices)
    -> Chore.Condition
  {
    let outputs = outputs(before: position, in: block, isLocal: isLocal)
    let words = outputs + outputs + [.input("version"), .input("tag")] + (isLocal ? [] : [.zone])
    return .init(word: choices.pick(from: words), value: choices.pick("a", "b", "b"))
  }

  func items(in block: Int, _ choices: inout Choices) -> Block.Items {
    let lists = lists(before: block)
    if !lists.isEmpty, choices.chance(3, in: 4) { return .output(of: choices.pick(from: lists)) }
    return choices.pick(.input, .literal(choices.some(of: ["x", "y", "z"])), .literal(["x", "y"]))
  }
}
