/// A field of a plan without which its steps would do something else.
package enum PlanFeature: String, Codable, Hashable, Sendable, CaseIterable {
  case directories
  case anyHost, ownOutputs, agreedOutputs, notSecretOutputs, questionTimeouts, rebootCommands
  case failureShares, parallelBatches
  case delegation
  case rollbackBlocks
  case parents
  /// Of a run rather than of its plan. An older version would ignore the windows, and take the wrong locks.
  case environments
  /// Of a binding. An older version would run every step, and use SSH for every host.
  case stepSelections, hostRoutes
  /// Of a binding. An older version would look for its containers in the current daemon or cluster.
  case containerPlaces
  /// Of a run. An older version would look for its claims and backups under its id alone.
  case taggedNames
}

extension Binding {
  package var features: [PlanFeature] {
    (selection == nil ? [] : [.stepSelections])
      + (hosts.contains { $0.route != nil } ? [.hostRoutes] : [])
      + (hosts.contains { $0.containerPlace != nil } ? [.containerPlaces] : [])
  }
}

extension Plan {
  package var features: [PlanFeature] {
    let used: Set<PlanFeature> = Set(
      body.flatMap(\.features) + (directories == nil ? [] : [.directories]))
    return PlanFeature.allCases.filter(used.contains)
  }
}

extension Statement {
  fileprivate var features: [PlanFeature] {
    switch self {
    case .step(let step): step.features
    case .scope(let scope): scope.body.flatMap(\.features)
    case .parallel(let block): block.branches.flatMap(\.statement.features)
    case .rolling(let block):
      block.body.flatMap(\.features) + (block.mayFailShare == nil ? [] : [.failureShares])
        + (block.width == nil ? [] : [.parallelBatches])
    case .forEach(let loop): loop.body.flatMap(\.features)
    case .firstOf(let block): block.alternatives.flatMap(\.body).flatMap(\.features)
    case .group: []
    }
  }
}

extension Step {
  fileprivate var features: [PlanFeature] {
    var used: [PlanFeature] = []
    if isOnAnyHost == true { used.append(.anyHost) }
    if outputsInRollback != nil || checks.contains(where: \.readsOwnOutputs) {
      used.append(.ownOutputs)
    }
    if delegate != nil { used.append(.delegation) }
    if rollbackBlock != nil { used.append(.rollbackBlocks) }
    if parentsMode != nil { used.append(.parents) }
    if hasAgreedOutputs { used.append(.agreedOutputs) }
    if outputs.contains(where: { $0.isNotSecret == true }) { used.append(.notSecretOutputs) }
    if question != nil, timeout != nil { used.append(.questionTimeouts) }
    if case .reboot(_, _?)? = action { used.append(.rebootCommands) }
    return used
  }
}
