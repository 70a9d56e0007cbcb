import Synchronization

@testable import RunbookCore
@testable import RunbookRehearsal

/// Executes the scripts of a `RunbookModel` for a simulated fleet, and logs them. A class, because the
/// fleet and the venue share it.
final class SimulatedMachines: Sendable {
  private struct State {
    var log: [Observation] = []
    var leader = RunbookModel.head
    /// The number of executions of each step's action.
    var counts: [Substring: Int] = [:]
    var tokens = 0
  }

  private let state = Mutex(State())
  /// Slow actions are reported as ended while they run.
  private let reportsEarly: Bool

  init(reportsEarly: Bool) { self.reportsEarly = reportsEarly }

  func elect(_ leader: String) { state.withLock { $0.leader = leader } }
  func log(_ observation: Observation) { state.withLock { $0.log.append(observation) } }

  func takeLog() -> [Observation] {
    state.withLock { state in
      defer { state.log = [] }
      return state.log
    }
  }

  func run(_ call: SimulatedFleet.Call) -> SimulatedFleet.Result {
    // The only other script takes and releases locks, which nobody else wants.
    guard call.values["reprise_locks"] == nil else { return SimulatedFleet.Result() }
    let words = call.script.split(separator: " ")
    guard words[0] == "tell" else { return act(words, call) }
    let value = words[2] == "leader" ? state.withLock { $0.leader } : call.machine
    log(.told(step: Int(words[1]) ?? 0, value: value))
    return SimulatedFleet.Result(output: value)
  }

  private func act(_ words: [Substring], _ call: SimulatedFleet.Call) -> SimulatedFleet.Result {
    let (isUndo, isSlow) = (words[0] == "undo", words[4] == "1")
    let (token, status) = state.withLock { state in
      state.tokens += 1
      if !isUndo { state.counts[words[1], default: 0] += 1 }
      return (String(state.tokens), !isUndo && state.counts[words[1]] == Int(words[3]) ? 1 : 0)
    }
    var fields = [
      "token": token, "step": String(words[1]), "version": String(words[2]),
      "machine": call.machine,
      "status": String(status),
    ]
    let mentioned = words.dropFirst(5).map { String($0.dropFirst().prefix { $0 != "=" }) }
    for name in mentioned + ["host", "item", "db"] { fields[name] = call.values[name] ?? "" }
    log(.began(Execution(isUndo: isUndo, fields)))
    if isSlow, reportsEarly { return SimulatedFleet.Result(status: status) }
    return SimulatedFleet.Result(status: status, looks: isSlow ? 2 : 0) { [self] in
      log(.ended(token: token))
    }
  }
}

extension SimulatedFleet.Call {
  fileprivate var machine: String { String(host.prefix { $0 != " " }) }
}
