import RunbookCore
import RunbookEngine
import Synchronization

/// Hosts in memory that behave as the supervisor does, with accidents drawn by seed.
///
/// What an action did stays when its engine dies: that is what the tests count.
package final class SimulatedFleet: Transport {
  /// What a script does on a host: its exit status and what it prints.
  package struct Result: Sendable {
    package var status: Int
    package var output: String
    /// How many looks it takes until it has ended; 0: at once.
    package var looks: Int
    /// What it changes, when it ends: not where it is cancelled or the power fails before.
    package var effect: (@Sendable () -> Void)?
    /// The power of its host fails before its exit status is written down.
    package var isCutShort = false
    /// It exits with 0 when it is cancelled.
    package var catchesCancel: Bool = false

    package init(
      status: Int = 0, output: String = "", looks: Int = 0,
      effect: (@Sendable () -> Void)? = nil
    ) {
      self.status = status
      self.output = output
      self.looks = looks
      self.effect = effect
    }
  }

  /// A script that a host runs: an action, or a question.
  package struct Call: Sendable {
    package var key: AttemptKey
    package var host: String
    package var script: String
    /// What is asked; nil for an action.
    package var probe: Exchange.Probe?
    /// The variables that it reads.
    package var values: [String: String]
    /// What was brought for it.
    package var input: [UInt8]?
    /// Nil is the account of the connection.
    package var user: String?
    /// Those that the script mentions.
    var secrets: [String: [UInt8]] = [:]

    package func value(of name: String) -> String? {
      secrets[name].map { String(decoding: $0, as: UTF8.self) } ?? values[name]
    }
  }

  /// Faults that tests plant in the hosts themselves.
  package enum Fault: Sendable {
    /// They know nothing of what they did when somebody connects again.
    case forgetsClaims
    /// They seem to be the same after a power cut.
    case hidesPowerCuts
    /// The directory of the run seems to be the same after it was removed.
    case hidesLostDirectories
  }

  package struct Accidents: Sendable {
    /// Of a hundred frames, how many meet a connection that breaks before or after them.
    package var dropsInHundred = 0
    /// Of a hundred breaks, how many are a power cut of the host.
    package var powerCutsInHundred = 0
    /// Of a hundred breaks, how many hosts lose the run's directory meanwhile.
    package var lostDirectoriesInHundred = 0
    /// An action ends while the answer to a look is on its way: the announcement, which travels on
    /// a stream of its own, arrives first.
    package var endsDuringLooks = false
    /// Answers did not reach the full disk of a host: of its log there is only a torn record.
    package var tearsLogs = false
    /// Looks bring less than they say there is.
    package var hidesOutput = false
    /// Of a hundred frames before which a connection breaks, how many arrive all the same, later.
    package var lateInHundred = 0
    /// Of a hundred frames after which a connection breaks, how many arrive a second time, later.
    package var doubledInHundred = 0
    /// Hosts shut down in order instead of losing power: running actions end by TERM, and that is recorded.
    package var signalsBeforeReboot: Bool = false
    /// This host also reports that the running actions of all other hosts have failed.
    package var hostileHost: String?
  }

  struct Execution {
    var exchange: Exchange
    /// The item that comes next.
    var next = 0
    var isSatisfied = false
    var isClaimed = false
    var looksLeft = 0
    var status: Int?
    var effect: (@Sendable () -> Void)?
    var wasCancelled = false
    var catchesCancel: Bool = false
    /// Nil while its action runs, and for good where the power failed.
    var end: ExchangeEnd?
    var output: [UInt8] = []
    var answers: [ProbeAnswer] = []
    var bootID: String
  }

  struct SimulatedHost {
    var boot = 1
    var directory = 0
    var fence = 0
    var executions: [String: Execution] = [:]
    var claims: Set<String> = []
    /// The bytes of uploads, by their attempt.
    var brought: [AttemptKey: [UInt8]] = [:]
    /// Frames that are still on their way, with the epoch of their link.
    var late: [(epoch: Int, frame: HostFrame)] = []
  }

  struct State {
    var hosts: [String: SimulatedHost] = [:]
    var started: [String: Int] = [:]
    var choices: Choices
    var accidents: Accidents
    var unreachable: Set<String> = []
    /// The addresses of machines that are gone for good: their open links break too.
    var lost: Set<String> = []
    var freeBytes: [String: Int] = [:]
    var cleanedUp: Set<String> = []
    /// Hosts whose power fails with the frame at hand.
    var cutsDue: Set<String> = []
    /// Questions whose wrapper is still to be killed.
    var questionsToKill = 0
    var looks = 0
    /// The engine was killed: nothing that it still sends leaves its machine.
    var engineIsDead = false
    /// Attempts whose action ran when the power of their host failed.
    var cutShort: Set<AttemptKey> = []
    var powerCuts = 0
    /// Attempts that were claimed in a directory that was lost.
    var forgotten: Set<AttemptKey> = []
    var lostDirectories: Set<String> = []
    var fault: Fault?
  }

  let state: Mutex<State>
  let behave: @Sendable (_ call: Call, _ startedBefore: Int) -> Result
  /// Told of each action before it starts.
  let witness: @Sendable (Call) -> Void
  /// The name of the simulated host that a row of the inventory leads to.
  private let naming: @Sendable (Host) -> String

  init(
    seed: UInt64 = 1, accidents: Accidents = Accidents(), fault: Fault? = nil,
    naming: @escaping @Sendable (Host) -> String = { $0.name },
    answer: @escaping @Sendable (Call, Int) -> Result,
    witness: @escaping @Sendable (Call) -> Void = { _ in }
  ) {
    state = Mutex(State(choices: Choices(seed: seed), accidents: accidents, fault: fault))
    self.witness = witness
    self.naming = naming
    behave = answer
  }

  /// Hosts as others left them.
  init(_ state: State, answer: @escaping @Sendable (Call, Int) -> Result) {
    self.state = Mutex(state)
    witness = { _ in }
    naming = { $0.name }
    behave = answer
  }

  convenience init(
    seed: UInt64 = 1, accidents: Accidents = Accidents(),
    behave: @escaping @Sendable (_ host: String, _ script: String, _ startedBefore: Int) -> Result =
      { _, _, _ in Result() }
  ) {
    self.init(seed: seed, accidents: accidents, answer: { behave($0.host, $0.script, $1) })
  }

  /// How often each action was started, by `SCRIPT@HOST`.
  package var started: [String: Int] { state.withLock { $0.started } }
  package var cleanedUp: Set<String> { state.withLock { $0.cleanedUp } }

  /// How often hosts were looked at.
  package var looks: Int { state.withLock { $0.looks } }

  package var cutShort: Set<AttemptKey> { state.withLock { $0.cutShort } }
  package var powerCuts: Int { state.withLock { $0.powerCuts } }
  package var forgotten: Set<AttemptKey> { state.withLock { $0.forgotten } }
  package var lostDirectories: Set<String> { state.withLock { $0.lostDirectories } }

  /// As `kill -9` does to the engine: what it still sends is lost, what runs on hosts goes on.
  package func setEngineDead(_ isDead: Bool) { state.withLock { $0.engineIsDead = isDead } }

  package func killWrappers(ofQuestions count: Int) {
    state.withLock { $0.questionsToKill = count }
  }

  package func setAccidents(_ accidents: Accidents) { state.withLock { $0.accidents = accidents } }

  package func setReachable(_ host: String, _ isReachable: Bool) {
    state.withLock {
      if isReachable { $0.unreachable.remove(host) } else { $0.unreachable.insert(host) }
    }
  }

  /// The machine never answers again, not even on an open link.
  package func lose(address: String) { state.withLock { _ = $0.lost.insert(address) } }

  package func setFree(_ bytes: Int, on host: String) {
    state.withLock { $0.freeBytes[host] = bytes }
  }

  /// Cuts the power: what ran is gone, what was claimed stays claimed.
  package func powerCut(_ host: String) { state.withLock { $0.powerCut(host) } }

  /// Removes the run's directory on a host to which nobody is connected.
  package func loseDirectory(of host: String) { state.withLock { $0.loseDirectory(of: host) } }

  package func connect(
    to destination: Destination, handshake: Handshake,
    receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    let name = destination.host.map(naming) ?? "local"
    let address = destination.host?.address ?? ""
    var failure: TransportError?
    let facts = state.withLock { state -> HostFacts? in
      if state.unreachable.contains(name) || state.lost.contains(address) {
        failure = .unreachable("no route to \(name)")
        return nil
      }
      var host = state.hosts[name] ?? SimulatedHost()
      // What an earlier engine sent may arrive before its successor's greeting, or after it.
      let early = state.choices.chance(1, in: 2)
      if early { SimulatedLink.deliverLate(to: &host, name, &state, self) }
      if handshake.epoch < host.fence {
        failure = .stale(knownEpoch: host.fence)
        return nil
      }
      host.fence = handshake.epoch
      if !early { SimulatedLink.deliverLate(to: &host, name, &state, self) }
      if host.directory == 0 { host.directory = 1 }
      if state.fault == .forgetsClaims { (host.claims, host.executions) = ([], [:]) }
      state.hosts[name] = host
      return HostFacts(
        bootID: "boot\(host.boot)", directoryID: "directory\(host.directory)",
        freeBytes: state.freeBytes[name] ?? 1 << 30, claims: host.claims.sorted())
    }
    if let failure { throw failure }
    guard let facts else { throw .unreachable("no facts") }
    return (
      SimulatedLink(
        fleet: self, host: name, address: address, fence: handshake.epoch, receive: receive), facts
    )
  }

  /// The host has all of the bytes, or none where the connection breaks.
  package func bring(_ uploadData: UploadData, to destination: Destination)
    async throws(UploadProblem)
  {
    let isCut = state.withLock { state in
      state.engineIsDead || state.choices.chance(state.accidents.dropsInHundred, in: 100)
    }
    if isCut { throw .interrupted("the connection broke") }
    do throws(LocalFileProblem) {
      let bytes = try await uploadData.read(0, uploadData.size)
      let name = destination.host.map(naming) ?? "local"
      state.withLock { $0.hosts[name]?.brought[uploadData.key] = bytes }
    } catch {
      throw .local(error)
    }
    _ = uploadData.progress(uploadData.size)
  }

  package func shutDown() async {}
}

extension SimulatedFleet.State {
  /// Cuts the power of a host where the frame at hand was to do so.
  mutating func cutIfDue(_ name: String) -> Bool {
    guard cutsDue.remove(name) != nil else { return false }
    powerCut(name)
    return true
  }

  mutating func powerCut(_ name: String) {
    guard var host = hosts[name] else { return }
    powerCuts += 1
    // A connection does not outlive the host.
    host.late = []
    if fault != .hidesPowerCuts { host.boot += 1 }
    // Whoever had not ended never will.
    for (key, execution) in host.executions where execution.end == nil {
      host.executions[key]?.looksLeft = 0
      if accidents.signalsBeforeReboot, execution.looksLeft > 0 {
        host.executions[key]?.end = ExchangeEnd(
          verdict: .actionFailed, status: 128 + 15, outputSize: execution.output.count,
          logSize: execution.answers.count)
      }
      if execution.isClaimed { cutShort.insert(key) } else { host.executions[key] = nil }
    }
    hosts[name] = host
  }
  /// Nobody there knows any more what was started; what runs goes on to its end.
  mutating func loseDirectory(of name: String) {
    guard var host = hosts[name] else { return }
    lostDirectories.insert(name)
    for (key, execution) in host.executions where execution.isClaimed {
      forgotten.insert(key)
      if execution.looksLeft > 0 { execution.effect?() }
    }
    if fault != .hidesLostDirectories { host.directory += 1 }
    (host.claims, host.executions, host.brought, host.late) = ([], [:], [:], [])
    host.fence = 0
    hosts[name] = host
  }
}
