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
    let places: Int = places(in: pass.state)
    // The first this many batches underway are known not to be failing.
    var sound: Int = 0
    while isFree, window.underway.count < places, let position = window.waiting.first {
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

  private func places(in state: RunState) -> Int {
    let count: Int = state.iterations[loop.instance]?.count ?? 0
    return max(1, state.counts([width], of: count, environment: loop.loop.environment).first ?? 1)
  }

  /// Finds out where the batches stand. One that a resume retries waits for a place, like a new one. So do finished
  /// ones to which a correction has added steps. Those with a temporary change in effect get the first places.
  private func survey(_ pass: inout SchedulingPass, _ body: LoopScheduler.Body) -> Window {
    var window: Window = Window()
    var free: Int = places(in: pass.state)
    var resting: [(position: Int, lastAttempt: Int)] = []
    var outOfService: [Int] = []
    let owed: Set<TaskID> = Set(pass.state.owedAtEnd)
    for (position, iteration) in (pass.state.iterations[loop.instance] ?? []).enumerated() {
      let scope: Instance = loop.instance.iteration(at: position)
      if Participation(of: iteration, batch: scope.batch, rolling: loop.node.id, in: &pass.state)
        == .excluded
      {
        continue
      }
      switch body(scope, false, &pass) {
      case .ended: break
      case .failed: window.underway.append(position)
      case .active:
        window.underway.append(position)
        free -= 1
      case .idle:
        let hasBegun: Bool = loop.node.children.contains {
          pass.state.hasBegun($0, batch: scope.batch)
        }
        let tasks: [TaskState] = pass.state.tasks(in: loop.node.id, scope).compactMap {
          pass.state.tasks[$0]
        }
        if !hasBegun || loop.hasFailed(scope, pass.state) {
          if tasks.contains(where: { owed.contains($0.id) }) {
            outOfService.append(position)
            free -= 1
          } else {
            window.waiting.append(position)
          }
        } else if tasks.contains(where: { $0.outcome == nil || owed.contains($0.id) }) {
          window.underway.append(position)
          free -= 1
        } else {
          resting.append((position, tasks.compactMap(\.attempts.last?.ordinal).max() ?? 0))
        }
      }
    }
    let latest: [Int] = resting.sorted { $0.lastAttempt > $1.lastAttempt }.map(\.position)
    window.underway = (window.underway + latest.prefix(max(0, free))).sorted()
    window.waiting = ArraySlice(
      outOfService + (window.waiting + latest.dropFirst(max(0, free))).sorted())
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
