/// Tells which iterations of a run's loops have nothing left to do, by asking the scheduler on a copy of the state.
struct FinishedIterations {
  private var pass: SchedulingPass
  private var known: [Instance: Bool] = [:]

  init(_ state: RunState) {
    pass = SchedulingPass(state: state, now: state.lastEventAt ?? Timestamp(milliseconds: 0))
  }

  /// Whether the innermost iteration around the place has finished; false outside loops.
  mutating func contain(_ place: Instance) -> Bool {
    guard let loop = pass.state.loops(around: place).last else { return false }
    return hasFinished(Instance(loop.name, batch: place.batch))
  }

  mutating func hasFinished(_ iteration: Instance) -> Bool {
    guard let loop = pass.state.index.node(named: iteration.path).map({ pass.state.index[$0] })
    else { return false }
    if let isFinished = known[iteration] { return isFinished }
    var blocks = BlockScheduler()
    let isFinished = loop.children.allSatisfy {
      blocks.run($0, batch: iteration.batch, mayStart: false, goesOn: false, &pass) == .ended
    }
    known[iteration] = isFinished
    return isFinished
  }
}
