/// Runs the iterations of one loop in order.
struct LoopScheduler {
  let node: PlanIndex.Node
  let loop: Loop
  let instance: Instance

  /// - Parameter body: advances the scope of one iteration.
  func run(
    mayStart: Bool, _ pass: inout SchedulingPass,
    body: (Instance, inout SchedulingPass) -> Advancement
  ) -> Advancement {
    if pass.state.steps[instance]?.failure != nil { return .failed }
    if pass.state.iterations[instance] == nil {
      guard mayStart, !pass.gate.isHeld else { return .idle }
      do {
        try recordIterations(&pass)
      } catch {
        pass.record(.stepFailed(instance, error.failure))
        return .failed
      }
    }
    let iterations = pass.state.iterations[instance] ?? []
    let mayFail = pass.state.amount(node.mayFail, environment: loop.environment) ?? 0
    var hasFailed = false
    // The cursor keeps the cost of a turn independent of the iterations that have ended.
    for position in iterations.indices.dropFirst(pass.state.cache.cursors[instance, default: 0]) {
      let scope = instance.iteration(at: position)
      if pass.state.isPassedOver(node.id, batch: scope.batch, of: iterations[position]) { continue }
      let progress = body(scope, &pass)
      if progress == .ended {
        if pass.state.cache.cursors[instance, default: 0] == position {
          pass.state.cache.cursors[instance] = position + 1
        }
        continue
      }
      guard progress == .failed, mayFail > 0, pass.state.droppedOut(of: instance).count <= mayFail
      else { return progress }
      hasFailed = true
    }
    return hasFailed ? .failed : .ended
  }

  /// Evaluates the loop's source once, so that every later owner sees the same iterations.
  private func recordIterations(_ pass: inout SchedulingPass) throws(Undecided) {
    switch loop.source {
    case .batches(let group, let size):
      let members = try GroupResolver.resolve(group, at: instance, &pass).get()
      let batches = pass.state.batches(of: members, size: size, environment: loop.environment)
      pass.record(.batchesFixed(instance, batches: batches))
    }
  }
}

extension RunState {
  /// Splits the hosts of a `rolling` into its batches.
  func batches(of members: [String], size: Amount, environment: Int) -> [[String]] {
    let count = max(1, amount(size, environment: environment) ?? 1)
    return stride(from: 0, to: members.count, by: count).map { Array(members[$0...].prefix(count)) }
  }
}
