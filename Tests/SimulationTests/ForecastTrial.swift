import RunbookTestSupport
import Synchronization

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// Plans a runbook and then runs it, on simulated hosts that hold marks.
///
/// The hosts understand `make M`, `drop M`, `has M`, `count M` (prints 0 or 1), `who M` (prints a
/// host that depends on the mark), `on HOST`, `echo WORD` and `false`. Each starts with the mark `a`.
struct ForecastTrial {
  private final class Marks: Sendable {
    let all = Mutex<Set<String>>(["a@db1", "a@db2", "b@db2"])
  }

  let forecast: Forecast
  let run: RunState
  let actionsWhilePlanning: Int

  /// - Parameter seed: decides how long each action takes.
  init(_ runbook: TestRunbook, seed: UInt64 = 0) async throws {
    let planned = Self.fleet(seed)
    forecast = try await Forecaster(
      runbook.plan, runbook.binding, name: "plan", directory: "/", startsThere: false,
      transport: planned, clock: FrozenClock(), secrets: nil
    ).forecast()
    actionsWhilePlanning = planned.state.withLock { $0.started.count }
    var simulation = Simulation(runbook.plan, binding: runbook.binding, fleet: Self.fleet(seed))
    simulation.options.confirmsAll = "test"
    _ = try await simulation.drive()
    run = await simulation.state
  }

  subscript(task: String) -> ForecastRow.Prediction? {
    forecast.items.first { $0.task.description == task }?.verdict
  }

  /// The certain statements of the forecast that the run has proved wrong.
  var contradictions: [String] {
    var wrong = forecast.items.filter { !isConfirmed($0) }.map { "\($0.task): \($0.verdict)" }
    if isAsAssumed, (forecast.stop == nil) != (run.outcome == .succeeded) {
      wrong.append("outcome")
    }
    let listed = Set(forecast.items.map(\.task.step))
    return wrong + run.tasks.keys.filter { !listed.contains($0.step) }.map { "\($0): not listed" }
  }

  /// Nothing failed but what the forecast said would fail. Otherwise the run may take another path.
  var isAsAssumed: Bool {
    let failed =
      run.tasks.values.filter(\.hasFailed).map(\.id)
      + run.steps.filter { $0.value.failure != nil }.keys.map { TaskID($0.path, batch: $0.batch) }
    return failed.allSatisfy { self[$0.description]?.isFailure ?? false }
  }

  private func isConfirmed(_ row: ForecastRow) -> Bool {
    let task = run.tasks[row.task]
    switch row.verdict {
    case .unknown: return true
    // Of several failures in parallel branches, the first may keep the others from starting.
    case .stops, .cannot, .noAnswer: return task?.outcome?.isGood != true
    case .leftOut: return !run.tasks.keys.contains { $0.instance == row.task.instance }
    case _ where task?.outcome == nil: return !isAsAssumed
    case .wouldRun: return task?.isTouched == true
    case .wouldAsk: return task?.confirmedBy != nil
    case .holds: return task?.outcome == .done
    case .satisfied: return task?.outcome == .satisfied
    }
  }

  private static func fleet(_ seed: UInt64) -> SimulatedFleet {
    let marks = Marks()
    return SimulatedFleet(
      answer: { call, _ in
        let words = call.script.split(whereSeparator: \.isWhitespace).map(String.init)
        let mark = "\(words.last ?? "")@\(call.host)"
        let isSet = marks.all.withLock { $0.contains(mark) }
        var choices = Choices(seed: call.key.utf8.reduce(seed) { $0 &* 31 &+ UInt64($1) })
        let looks = Int.random(in: 0...2, using: &choices)
        switch words.first {
        case "make": return .init(looks: looks) { _ = marks.all.withLock { $0.insert(mark) } }
        case "drop": return .init(looks: looks) { _ = marks.all.withLock { $0.remove(mark) } }
        case "has": return .init(status: isSet ? 0 : 1)
        case "count": return .init(output: isSet ? "1" : "0")
        case "who": return .init(output: isSet ? "db2" : "db1")
        case "on": return .init(status: call.host == words.last ? 0 : 1)
        case "echo": return .init(output: words[1])
        default: return .init(status: words == ["false"] ? 1 : 0)
        }
      }, witness: { _ in })
  }
}

/// A clock on which no probe times out.
struct FrozenClock: RunClock {
  func now() -> Timestamp { Timestamp(milliseconds: 0) }
  func sleep(until deadline: Timestamp) async { try? await Task.sleep(for: .seconds(3600)) }
}
