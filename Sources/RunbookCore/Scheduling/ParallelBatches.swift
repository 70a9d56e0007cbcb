/// Runs the batches of a `rolling … in parallel`. Each goes through the block at its own pace, and the next one
/// starts when a place is free.
struct ParallelBatches {
  /// The positions of the batches that are not over.
  struct Window: Sendable {
    var underway: [Int] = []
    var waiting: ArraySlice<Int> = []
    var hasFailure: Bool = false
  }

  let loop: LoopScheduler
  let width: BatchSize

  func run(mayStart: Bool, _ pass: inout SchedulingPass, body: LoopScheduler.Body) -> Advancement {
    var window: Window = pass.state.cache.windows[loop.instance] ?? survey(&pass, body)
    let generation: Int = pass.state.cache.generation
    let isFree: Bool = mayStart && !pass.gate.isHeld
    var results: Set<Advancement> = []
    func advance(_ position: Int, _ pass: inout SchedulingPass) {
      let progress: Advancement = body(loop.instance.iteration(at: position), mayStart, &pass)
      results.insert(progress)
      if progress == .failed { window.hasFailure = true }
      // While starts are held back, a failed batch may still have tasks to run.
      if progress != .ended, progress != .failed || !isFree { window.underway.append(position) }
    }
    let begun: [Int] = window.underway
    window.underway = []
    for position in begun { advance(position, &pass) }
    let iterations: [Iteration] = pass.state.iterations[loop.instance] ?? []
    let places: Int =
      pass.state.counts([width], of: iterations.count, environment: loop.loop.environment).first
      ?? 1
    // The first this many batches underway are known not to be failing.
    var sound: Int = 0
    while isFree, window.underway.count < max(1, places), let position = window.waiting.first {
      sound += window.underway[sound...].prefix { !isFailing($0, pass.state) }.count
      if window.hasFailure || sound < window.underway.count, exceedsThreshold(&pass) { break }
      if pass.endsTurnEarly() {
        results.insert(.active)
        break
      }
      window.waiting.removeFirst()
      let batch: [Int] = loop.instance.iteration(at: position).batch
      if Participation(
        of: iterations[position], batch: batch, rolling: loop.node.id, in: &pass.state) == .excluded
      {
        continue
      }
      advance(position, &pass)
    }
    // A task that was reopened meanwhile may belong to a batch that counts as over.
    if generation == pass.state.cache.generation {
      pass.state.cache.windows[loop.instance] = window
    }
    if results.contains(.active) { return .active }
    if results.contains(.idle)
      || !window.waiting.isEmpty && !(window.hasFailure && exceedsThreshold(&pass))
    {
      return .idle
    }
    return window.hasFailure ? .failed : .ended
  }

  /// Finds out where the batches stand. One that a resume retries waits for a place, like a new one.
  private func survey(_ pass: inout SchedulingPass, _ body: LoopScheduler.Body) -> Window {
    var window: Window = Window()
    for (position, iteration) in (pass.state.iterations[loop.instance] ?? []).enumerated() {
      let scope: Instance = loop.instance.iteration(at: position)
      if Participation(of: iteration, batch: scope.batch, rolling: loop.node.id, in: &pass.state)
        == .excluded
      {
        continue
      }
      switch body(scope, false, &pass) {
      case .ended: break
      case .active, .failed: window.underway.append(position)
      case .idle:
        let hasBegun: Bool = loop.node.children.contains {
          pass.state.hasBegun($0, batch: scope.batch)
        }
        if hasBegun, !loop.hasFailed(scope, pass.state) {
          window.underway.append(position)
        } else {
          window.waiting.append(position)
        }
      }
    }
    return window
  }

  /// Whether something has failed in a batch that is still finishing, or being rolled back.
  private func isFailing(_ position: Int, _ state: RunState) -> Bool {
    let scope: Instance = loop.instance.iteration(at: position)
    return state.rollbacks[scope] == .underway
      || state.tasks(in: loop.node.id, scope).contains { state.tasks[$0]?.hasFailed == true }
  }

  /// Whether the failures so far keep further batches from starting.
  private func exceedsThreshold(_ pass: inout SchedulingPass) -> Bool {
    let mayFail: Int = pass.state.mayFail(in: loop.instance) ?? 0
    return mayFail == 0 || pass.state.excludedHosts(of: loop.instance).count > mayFail
  }
}
