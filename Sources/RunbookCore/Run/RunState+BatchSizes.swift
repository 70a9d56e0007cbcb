extension RunState {
  /// The sizes as numbers, for a whole of `total`.
  func counts(_ sizes: [BatchSize], of total: Int, environment: Int) -> [Int] {
    sizes.flatMap { size -> [Int] in
      switch size {
      case .hosts(let count): [amount(count, environment: environment) ?? 1]
      case .percent(let share): [total * share / 100]
      case .given(let name):
        counts(
          value(of: name, environment: environment).flatMap(BatchSize.list) ?? [], of: total,
          environment: environment)
      }
    }
  }

  /// How many hosts may drop out of a `rolling` that has started; nil without `up to`.
  package func mayFail(in rolling: Instance) -> Int? {
    guard let node = index.node(named: rolling.path), let size = index[node].mayFail,
      let environment = index[node].loop?.environment
    else { return nil }
    let total: Int =
      if case .hosts = size { 0 } else {
        (iterations[rolling] ?? []).reduce(0) { $0 + ($1.hosts?.count ?? 0) }
      }
    return counts([size], of: total, environment: environment).first
  }
}
