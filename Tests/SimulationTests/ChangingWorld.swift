import RunbookTestSupport
import Synchronization

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// Simulated hosts that log every action, and whose answers a test changes between two engines.
final class ChangingWorld: Sendable {
  private struct Facts {
    var log: [String] = []
    var failing: Set<String> = []
    var answers: [String: String] = [:]
    var series: [String: [String]] = [:]
    var probes: [String] = []
  }

  private let facts = Mutex(Facts())

  /// Every action that started, as `SCRIPT@HOST`, with the values of its `$names`.
  var log: [String] { facts.withLock { $0.log } }

  /// Makes these actions and probes fail from now on, and all others succeed.
  func fail(_ scripts: String...) { fail(scripts) }

  func fail(_ scripts: [String]) { facts.withLock { $0.failing = Set(scripts) } }

  /// Sets what a probe prints: `SCRIPT` for all hosts, or `SCRIPT@HOST`.
  func answer(_ probe: String, _ text: String) { facts.withLock { $0.answers[probe] = text } }

  /// Makes a probe print these texts one after the other, and then the last one.
  func answer(_ probe: String, inTurn texts: [String]) {
    facts.withLock { $0.series[probe] = texts }
  }

  /// Every probe that ran, like `log`.
  var probes: [String] { facts.withLock { $0.probes } }

  /// An action whose script starts with `slow` ends only after some status requests.
  func simulate(_ body: String, hosts: Int = 3, limit: Set<String>? = nil) throws -> Simulation {
    let fleet = SimulatedFleet(answer: { call, _ in
      let words = call.script.split(separator: " ").map { word in
        word.hasPrefix("$") ? call.values[String(word.dropFirst())] ?? "" : String(word)
      }
      let script = words.joined(separator: " ")
      let name = "\(script)@\(call.host)"
      return self.facts.withLock {
        if call.probe == nil { $0.log.append(name) } else { $0.probes.append(name) }
        if $0.series[name]?.isEmpty == false { $0.answers[name] = $0.series[name]?.removeFirst() }
        return .init(
          status: $0.failing.contains(name) ? 1 : 0,
          output: $0.answers[name] ?? $0.answers[script] ?? "",
          looks: script.hasPrefix("slow") ? 5 : 0)
      }
    })
    let runbook = try TestRunbook(body, hosts: hosts)
    let binding = limit.map(runbook.binding.limited) ?? runbook.binding
    return Simulation(runbook.plan, binding: binding, fleet: fleet)
  }
}

extension ResumeOptions {
  init(
    without: [String] = [], approving: [StepPath] = [], review: AdoptionReview? = nil,
    overriding: Set<Safeguard> = []
  ) {
    self.init()
    overrides = overriding
    self.without = without
    approved = approving
    self.review = review
  }
}

extension Simulation {
  /// Kills the engine just after the first event that fits, on a run that `make` sets up afresh for each try.
  static func killed(
    _ make: () throws -> (ChangingWorld, Simulation), after isMeant: (Event) -> Bool
  ) async throws -> (ChangingWorld, Simulation) {
    for count in 1...500 {
      let (world, run) = try make()
      await run.journal.crash(at: count)
      _ = try await run.drive()
      await run.journal.crash(at: nil)
      if await run.journal.facts.map(\.event).contains(where: isMeant) { return (world, run) }
    }
    throw TestFailure("no such event")
  }

  func outcome(of name: String) async -> TaskOutcome? {
    await state.tasks { $0.id.name == name }.last?.outcome
  }

  /// Reviews an edit. The hosts all have one address unless `binding` changes that.
  func review(
    _ body: String, hosts: [String] = ["db1", "db2", "db3"], rerun: [String] = [],
    accept: [String] = [], without: [String] = [], binding: (inout Binding) -> Void = { _ in }
  ) async throws -> AdoptionReview {
    var edited = try TestRunbook(body, hostNames: hosts)
    binding(&edited.binding)
    return AdoptionReview(
      await state, plan: edited.plan, binding: edited.binding, sources: [:],
      rerun: rerun.map { TaskName($0) }, accepted: accept.map { TaskName($0) }, without: without,
      by: "test")
  }
}

extension ChangingWorld {
  /// A run that has stopped because db2 disappeared after its step `install` was started there.
  static func losingAHost(_ body: String) async throws -> (ChangingWorld, Simulation) {
    for count in 1...500 {
      let world = ChangingWorld()
      let run = try world.simulate(body)
      await run.journal.crash(at: count)
      _ = try await run.drive()
      await run.journal.crash(at: nil)
      let tasks = await run.state.tasks { $0.id.name == "install@db2" && $0.phase == .inFlight }
      if tasks.isEmpty { continue }
      run.fleet.setReachable("db2", false)
      _ = try await run.drive()
      return (world, run)
    }
    throw TestFailure("`install` never starts on db2")
  }
}
