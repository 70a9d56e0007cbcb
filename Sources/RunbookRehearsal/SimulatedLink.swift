import RunbookCore
import RunbookEngine
import Synchronization

/// A link to a simulated host. Frames act at once; accidents break it around them.
final class SimulatedLink: HostLink {
  private let fleet: SimulatedFleet
  private let host: String
  private let address: String
  private let fence: Int
  private let receive: @Sendable (HostReport) -> Void
  private let isBroken = Mutex(false)

  init(
    fleet: SimulatedFleet, host: String, address: String, fence: Int,
    receive: @escaping @Sendable (HostReport) -> Void
  ) {
    self.fleet = fleet
    self.host = host
    self.address = address
    self.fence = fence
    self.receive = receive
  }

  func close() async { isBroken.withLock { $0 = true } }

  func send(_ frame: HostFrame) {
    guard !isBroken.withLock({ $0 }), !fleet.state.withLock({ $0.engineIsDead }) else { return }
    if fleet.state.withLock({ $0.lost.contains(address) }) { return drop() }
    switch drawAccident(frame) {
    case .before: drop()
    case .after:
      _ = deliver(frame)
      drop()
    case .none:
      let reports = deliver(frame)
      if fleet.state.withLock({ $0.cutIfDue(host) }) { return drop() }
      for report in forgeries() + reports { receive(report) }
    }
  }

  /// What a hostile host says in the name of the others.
  private func forgeries() -> [HostReport] {
    fleet.state.withLock { state in
      guard state.accidents.hostileHost == host else { return [] }
      let failure = ExchangeEnd(verdict: .actionFailed, status: 1)
      return state.hosts.filter { $0.key != host }
        .flatMap { $0.value.executions.filter { $0.value.end == nil }.keys }.sorted()
        .map { .ended(key: $0, failure, hasOutput: false, hasLog: false) }
    }
  }

  private enum Accident { case none, before, after }

  private func drawAccident(_ frame: HostFrame) -> Accident {
    fleet.state.withLock { state in
      guard state.choices.chance(state.accidents.dropsInHundred, in: 100) else { return .none }
      let isBefore = state.choices.chance(1, in: 2)
      if state.choices.chance(state.accidents.powerCutsInHundred, in: 100) {
        // No connection outlives the power of its host.
        state.powerCut(host)
        return .before
      }
      if state.choices.chance(state.accidents.lostDirectoriesInHundred, in: 100) {
        state.loseDirectory(of: host)
        return .before
      }
      let late = isBefore ? state.accidents.lateInHundred : state.accidents.doubledInHundred
      if state.choices.chance(late, in: 100) {
        state.hosts[host]?.late.append((fence, frame))
      }
      return isBefore ? .before : .after
    }
  }

  private func drop() {
    isBroken.withLock { $0 = true }
    receive(.lost(.unreachable("the connection broke")))
  }

  private func deliver(_ frame: HostFrame) -> [HostReport] {
    fleet.state.withLock { state in
      // Moved out: with a second reference, each frame would copy all earlier executions.
      guard var simulated = state.hosts.removeValue(forKey: host) else { return [] }
      defer { state.hosts[host] = simulated }
      return Self.deliver(frame, epoch: fence, to: &simulated, host, &state, fleet)
    }
  }

  /// What was on its way when its connection broke. Nobody hears the answers.
  static func deliverLate(
    to simulated: inout SimulatedFleet.SimulatedHost, _ host: String,
    _ state: inout SimulatedFleet.State, _ fleet: SimulatedFleet
  ) {
    let frames = simulated.late
    simulated.late = []
    for (epoch, frame) in frames {
      _ = deliver(frame, epoch: epoch, to: &simulated, host, &state, fleet)
    }
  }

  private static func deliver(
    _ frame: HostFrame, epoch: Int, to simulated: inout SimulatedFleet.SimulatedHost,
    _ host: String, _ state: inout SimulatedFleet.State, _ fleet: SimulatedFleet
  ) -> [HostReport] {
    guard simulated.fence == epoch else { return [.stale(knownEpoch: simulated.fence)] }
    switch frame {
    case .exchange(let exchange):
      let key = exchange.key
      if simulated.claims.contains(key) {
        return [
          .ended(key: key, ExchangeEnd(verdict: .alreadyClaimed), hasOutput: false, hasLog: false)
        ]
      }
      let isQuestion = exchange.items.allSatisfy { item in
        if case .probe = item { true } else { false }
      }
      if isQuestion, state.questionsToKill > 0 {
        state.questionsToKill -= 1
        return []
      }
      var execution = SimulatedFleet.Execution(exchange: exchange, bootID: "boot\(simulated.boot)")
      advance(&execution, on: host, &simulated, &state, fleet)
      simulated.executions[key] = execution
      return announcement(key, execution)
    case .requestStatus(let request):
      state.looks += 1
      guard state.accidents.endsDuringLooks, simulated.executions[request.key]?.looksLeft == 1
      else {
        pass(request.key, on: host, &simulated, &state, fleet)
        return [
          .status(
            status(
              request, simulated, state.accidents))
        ]
      }
      let before = status(
        request, simulated, state.accidents)
      pass(request.key, on: host, &simulated, &state, fleet)
      return announcement(request.key, simulated.executions[request.key]) + [.status(before)]
    case .cancel(let key, _):
      guard var execution = simulated.executions[key], execution.looksLeft > 0 else { return [] }
      execution.looksLeft = 0
      execution.wasCancelled = true
      advance(&execution, on: host, &simulated, &state, fleet)
      simulated.executions[key] = execution
      return []
    case .cleanUp:
      state.cleanedUp.insert(host)
      // Whoever comes again finds a new directory.
      simulated.directory += 1
      simulated.fence = 0
      simulated.claims = []
      simulated.executions = [:]
      simulated.brought = [:]
      return []
    case .discard, .punch: return []
    case .ping(let number): return [.pong(number)]
    }
  }

  private static func announcement(
    _ key: AttemptKey, _ execution: SimulatedFleet.Execution?
  ) -> [HostReport] {
    guard let execution, let end = execution.end else { return [] }
    return [
      .ended(
        key: key, end, hasOutput: end.outputSize > 0, hasLog: !execution.answers.isEmpty)
    ]
  }

  /// Time passes for an action that runs.
  private static func pass(
    _ key: AttemptKey, on host: String, _ simulated: inout SimulatedFleet.SimulatedHost,
    _ state: inout SimulatedFleet.State, _ fleet: SimulatedFleet
  ) {
    guard var execution = simulated.executions[key], execution.looksLeft > 0 else { return }
    execution.looksLeft -= 1
    if execution.looksLeft == 0 { advance(&execution, on: host, &simulated, &state, fleet) }
    simulated.executions[key] = execution
  }

  /// Does the items of an exchange, as far as its action lets it.
  private static func advance(
    _ execution: inout SimulatedFleet.Execution, on host: String,
    _ simulated: inout SimulatedFleet.SimulatedHost, _ state: inout SimulatedFleet.State,
    _ fleet: SimulatedFleet
  ) {
    let exchange = execution.exchange
    var call = SimulatedFleet.Call(
      key: exchange.key, host: host, script: "", values: exchange.environment,
      input: simulated.brought[exchange.key], user: exchange.user)
    var verdict: ExchangeEnd.Verdict?
    while verdict == nil, execution.next < exchange.items.count {
      switch exchange.items[execution.next] {
      case .action(let script, _):
        if execution.isSatisfied { break }
        if !execution.isClaimed {
          let name = "\(script.text)@\(host)"
          simulated.claims.insert(exchange.key)
          execution.isClaimed = true
          (call.script, call.secrets, call.probe) = (script.text, script.secrets, nil)
          fleet.witness(call)
          let result = fleet.behave(call, state.started[name] ?? 0)
          state.started[name, default: 0] += 1
          execution.looksLeft = result.looks
          execution.output = Array(result.output.utf8)
          execution.status = result.status
          execution.effect = result.effect
          execution.catchesCancel = result.catchesCancel
          if result.isCutShort {
            state.cutsDue.insert(host)
            execution.looksLeft = max(1, result.looks)
            return
          }
          if result.looks > 0 { return }
        }
        if execution.wasCancelled { execution.status = 128 + 15 } else { execution.effect?() }
        execution.effect = nil
        if execution.status == 0, let handover = exchange.environment["reprise_handover"] {
          execution.status = HandoverStep.status
          if handover == "reboot" { state.cutsDue.insert(host) }
        }
        if execution.status != 0 { verdict = .actionFailed }
      case .probe(let probe):
        if execution.isSatisfied, probe.stage != .output { break }
        (call.script, call.secrets, call.probe) = (probe.script.text, probe.script.secrets, probe)
        let answer = ask(probe, call, fleet)
        execution.answers.append(answer)
        switch probe.stage {
        case .require where answer.answer != .holds: verdict = .requireFailed(probe.index)
        case .unless where answer.answer == .holds: execution.isSatisfied = true
        case .unless where answer.answer == .cannotTell: verdict = .unlessCannotTell(probe.index)
        case .check where answer.answer != .holds: verdict = .checkFailed(probe.index)
        case .output where answer.status != 0: verdict = .outputFailed(probe.index)
        case .require, .unless, .check, .output: break
        }
      }
      execution.next += 1
    }
    var end = ExchangeEnd(verdict: verdict ?? (execution.isSatisfied ? .satisfied : .complete))
    end.status = execution.status
    end.cancelled = execution.wasCancelled
    end.hasCaughtCancel = execution.wasCancelled && execution.catchesCancel
    end.outputSize = execution.output.count
    end.logSize = execution.answers.count
    execution.end = end
  }

  private static func ask(
    _ probe: Exchange.Probe, _ call: SimulatedFleet.Call, _ fleet: SimulatedFleet
  ) -> ProbeAnswer {
    let result = fleet.behave(call, 0)
    var answer: Answer
    switch result.status {
    case 0: answer = .holds
    case 1: answer = .doesNotHold
    default: answer = .cannotTell
    }
    if let says = probe.says, answer == .holds {
      answer = SaidText(says).isIn(result.output) ? .holds : .doesNotHold
    } else if probe.says != nil, probe.isNegated || probe.stage == .unless {
      answer = .cannotTell
    }
    if probe.isNegated {
      if answer == .holds {
        answer = .doesNotHold
      } else if answer == .doesNotHold {
        answer = .holds
      }
    }
    return ProbeAnswer(
      stage: probe.stage, index: probe.index, answer: answer, status: result.status,
      text: Array(result.output.utf8))
  }

  private static func status(
    _ request: StatusRequest, _ simulated: SimulatedFleet.SimulatedHost,
    _ accidents: SimulatedFleet.Accidents
  ) -> StatusReport {
    var statusReport = StatusReport(
      key: request.key, bootID: "boot\(simulated.boot)",
      claim: simulated.claims.contains(request.key) ? .present : .absent)
    guard let execution = simulated.executions[request.key] else { return statusReport }
    let isRunning = execution.looksLeft > 0
    statusReport.wrapperIsAlive = isRunning
    statusReport.actionIsAlive = isRunning
    statusReport.end = execution.end
    // Half of it, until the action ends: where the power failed, for good.
    let visible = execution.end == nil ? execution.output.count / 2 : execution.output.count
    statusReport.outputSize = visible
    statusReport.output = Array(execution.output.prefix(visible).dropFirst(request.outputOffset))
    statusReport.logSize = execution.answers.count
    statusReport.answers = Array(execution.answers.dropFirst(request.logOffset))
    statusReport.answerEnds = statusReport.answers.indices.map { request.logOffset + $0 + 1 }
    statusReport.logOffset = execution.answers.count
    if accidents.tearsLogs { statusReport.answers = [] }
    if accidents.hidesOutput { statusReport.output = [] }
    return statusReport
  }
}
