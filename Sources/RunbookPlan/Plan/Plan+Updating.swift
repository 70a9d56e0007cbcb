extension Plan {
  package mutating func updateSteps(_ change: (inout Step) -> Void) {
    body = body.map { $0.updatingSteps(change) }
  }
}

extension Statement {
  fileprivate func updatingSteps(_ change: (inout Step) -> Void) -> Statement {
    func update(_ body: inout [Statement]) { body = body.map { $0.updatingSteps(change) } }
    switch self {
    case .step(var step):
      change(&step)
      return .step(step)
    case .scope(var scope):
      update(&scope.body)
      return .scope(scope)
    case .parallel(var block):
      for position in block.branches.indices {
        block.branches[position].statement = block.branches[position].statement.updatingSteps(
          change)
      }
      return .parallel(block)
    case .rolling(var block):
      update(&block.body)
      return .rolling(block)
    case .forEach(var block):
      update(&block.body)
      return .forEach(block)
    case .firstOf(var block):
      for position in block.alternatives.indices { update(&block.alternatives[position].body) }
      return .firstOf(block)
    case .group: return self
    }
  }
}
