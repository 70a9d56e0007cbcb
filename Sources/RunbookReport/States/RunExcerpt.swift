import RunbookCore

/// The part of a run that a `RunPicture` shows.
struct RunExcerpt {
  /// A `for` loop of which only one item is included.
  struct FoldedLoop {
    var number: Int
    var count: Int
    var failures: Int
    var startedAt: Timestamp?
  }

  private(set) var tasks: StateTable<TaskState> = .init()
  private(set) var steps: [Instance: StepState] = [:]
  private(set) var leftOutScopes: Set<Instance> = []
  private(set) var iterations: [Instance: [Iteration]] = [:]
  /// By node.
  var loops: [Int: FoldedLoop] = [:]

  init() {}

  /// The whole run.
  init(_ state: RunState) {
    tasks = state.tasks
    steps = state.steps
    leftOutScopes = state.leftOutScopes
    iterations = state.iterations
  }

  mutating func add(_ place: Instance, of state: RunState) {
    steps[place] = state.steps[place]
    iterations[place] = state.iterations[place]
    if state.leftOutScopes.contains(place) { leftOutScopes.insert(place) }
    for host in steps[place]?.hosts ?? [] {
      let id = TaskID(place.path, on: host, batch: place.batch)
      if let task = state.tasks[id] { tasks.insert(task) }
    }
  }

  /// Whether a loop has started and found nothing to iterate over.
  func isEmptyLoop(_ node: PlanIndex.Node) -> Bool {
    guard node.loop != nil else { return false }
    let started = iterations.filter { $0.key.path == node.name }
    return !started.isEmpty && started.values.allSatisfy(\.isEmpty)
  }
}
