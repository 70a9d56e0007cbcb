@testable import RunbookCore
@testable import RunbookLanguage
@testable import RunbookRehearsal

extension RunbookModel {
  package init(seed: UInt64) {
    var choices = Choices(scrambling: seed)
    members = (1...choices.pick(2, 3, 3)).map {
      Member(id: $0, name: "h\($0)", machine: .remote($0))
    }
    policy = choices.pick(.stop, .stop, .stop, .stop, .rollback, .continue)
    var blocks: [Block] = []
    for id in 1...choices.pick(2, 3, 4, 4, 5, 6) {
      if !blocks.isEmpty, choices.chance(1, in: 3) { blocks.removeLast() }
      if blocks.count < 2, choices.chance(id == 1 ? 1 : 2, in: 4) {
        blocks.append(drawBlock(id, inside: blocks, &choices))
      }
      steps.append(drawStep(id, in: blocks, at: steps.count, &choices))
    }
    hasLock = choices.chance(1, in: 6)
  }

  func drawBlock(_ id: Int, inside outer: [Block], _ choices: inout Choices) -> Block {
    let when = choices.chance(1, in: 4) ? drawCondition(after: steps[...], &choices) : nil
    var kinds: [Block.Kind] = [.phase(when: when)]
    if !outer.contains(where: \.isRolling) { kinds += [.rolling(by: 1), .rolling(by: 2)] }
    if !outer.contains(where: { $0.kind == .items }) { kinds += [.items, .items] }
    return Block(
      id: id, kind: choices.pick(from: kinds),
      policy: choices.pick(.stop, .stop, .stop, .stop, .rollback, .continue))
  }

  func drawStep(_ id: Int, in blocks: [Block], at position: Int, _ choices: inout Choices) -> Step {
    let earlier = steps[..<position]
    var step = Step(id: id, name: "s\(id)", blocks: blocks, work: .question)
    let head: Place = step.isInRolling ? .local : .head
    if choices.chance(1, in: 5) { step.condition = drawCondition(after: earlier, &choices) }
    if choices.chance(position == 0 ? 6 : 1, in: 9) {
      let isLasting = !step.isInLoop && choices.chance(2, in: 3)
      let mayBeSkipped =
        step.isInLoop || !step.conditions.isEmpty || policy == .continue
        || blocks.contains { $0.policy == .continue }
      step.work = .output(
        hasDefault: mayBeSkipped || choices.chance(1, in: 5), isLasting: isLasting)
      step.place =
        isLasting ? choices.pick(.local, .local, head) : choices.pick(.local, head, .all())
      return step
    }
    let lasting = earlier.filter(\.isLasting)
    if choices.chance(lasting.isEmpty ? 1 : 3, in: 10) {
      step.place = choices.pick(.local, .local, .local, .all(), head)
      step.reads = lasting.suffix(1).map(\.id)
      return step
    }
    step.work = .action(
      choices.pick(.never, .onRollback, .onRollback, .onRollback, .atEnd),
      failsAt: choices.pick(0, 0, 0, 0, 1, 2, 2, 3), isSlow: choices.chance(1, in: 3))
    let leaders = lasting.filter { !$0.hasDefault }.map { Place.leader(foundBy: $0.id) }
    step.place = choices.pick(
      from: [.local, .local, .all(), .all(), .all(), .all(zone: "west"), head] + leaders + leaders)
    step.reads = earlier.filter { writer in
      guard case .output = writer.work else { return false }
      if case .all = step.place {} else if case .all = writer.place { return false }
      return choices.chance(2, in: 3)
    }.map(\.id)
    step.readsInput = choices.chance(1, in: 4)
    return step
  }

  private func drawCondition(after earlier: ArraySlice<Step>, _ choices: inout Choices) -> Condition
  {
    guard let writer = earlier.last(where: \.isLasting), choices.chance(3, in: 4) else {
      return .input(is: choices.pick("x", "y"))
    }
    return .output(of: writer.id, is: choices.pick("h1", "h2"))
  }

  /// Models with one thing less.
  var smaller: [RunbookModel] {
    var models: [RunbookModel] = []
    func add(_ change: (inout RunbookModel) -> Void) {
      var model = self
      change(&model)
      if model != self, model.isWellFormed { models.append(model) }
    }
    for position in steps.indices { add { $0.steps.remove(at: position) } }
    for block in Set(steps.flatMap(\.blocks)).sorted(by: { $0.id < $1.id }) {
      add { for at in steps.indices { $0.steps[at].blocks.removeAll { $0 == block } } }
    }
    add { $0.members.removeLast() }
    add { $0.policy = .stop }
    add { $0.hasLock = false }
    for position in steps.indices {
      add { $0.steps[position].condition = nil }
      add { $0.steps[position].reads = [] }
      add { $0.steps[position].readsInput = false }
      guard case .action(let undo, let failsAt, let isSlow) = steps[position].work else { continue }
      add { $0.steps[position].work = .action(.never, failsAt: failsAt, isSlow: isSlow) }
      add { $0.steps[position].work = .action(undo, failsAt: 0, isSlow: isSlow) }
      add { $0.steps[position].work = .action(undo, failsAt: failsAt, isSlow: false) }
    }
    return models
  }
}
