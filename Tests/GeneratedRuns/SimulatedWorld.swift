import RunbookTestSupport
import Synchronization

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// What the hosts of a generated run hold, and what was done to them: the truth that the engine has
/// to find out.
package final class SimulatedWorld: Sendable {
  package static let hosts = ["db1", "db2", "db3"]

  /// A host that lies, or a rollback that does nothing: tests plant them to see that they are found.
  package enum Fault: Sendable {
    /// Actions say that they succeeded and leave no mark.
    case doesNothing
    case undoesNothing
    /// A rollback removes a file that was there before.
    case losesOldFiles
    /// Nobody remembers that a change is still to be applied.
    case forgetsChanges
    /// Every action fails once the run was resumed.
    case failsAfterResume
    /// Nobody keeps the run's locks.
    case forgetsLocks
    /// They are not given back.
    case keepsLocks
    /// Two runs get the same lock.
    case sharesLocks
  }

  /// A step's change of a file that a phase, or the step itself, has to apply.
  fileprivate struct Change: Hashable {
    var step: String
    var applier: String
  }

  package struct State: Sendable {
    /// The marks of each host.
    fileprivate(set) var marks: [String: Set<String>] = [:]
    fileprivate var disks: [String: SimulatedDisk] = [:]
    fileprivate var unapplied: [String: Set<Change>] = [:]
    fileprivate var tries: [String: Int] = [:]
    /// Hosts on which this run has the lock, and those on which another one has it.
    fileprivate(set) var locked: Set<String> = []
    fileprivate var lockedByAnother: Set<String> = []
    /// Steps and hosts whose failed rollback somebody has seen, and whose cause they have fixed.
    fileprivate(set) var mended: Set<[String?]> = []
    fileprivate var isResumed = false
    /// For each host, the steps that came before a point of no return that has started.
    fileprivate var protected: [String: Set<String>] = [:]
    fileprivate(set) var started: Set<AttemptKey> = []
    /// How often a script that only reads was started again for one attempt.
    fileprivate(set) var restarts: [AttemptKey: Int] = [:]
    /// Those that ran only a step's pending `apply`, without its action.
    fileprivate(set) var onlyApplied: Set<AttemptKey> = []
    /// What was wrong at the moment at which it happened.
    fileprivate(set) var violations: [Violation] = []
  }

  private let state = Mutex(State())
  private let runbook: GeneratedRunbook
  private let needs: [String: GeneratedRunbook.Needs]
  private let appliers: [String: Set<String>]
  private let wantsLock: Bool
  private let pointsOfNoReturn: Set<String>
  private let fault: Fault?

  package init(_ runbook: GeneratedRunbook, fault: Fault? = nil) {
    self.runbook = runbook
    needs = runbook.needs()
    appliers = runbook.appliers
    wantsLock = runbook.hasLock
    pointsOfNoReturn = Set(runbook.steps.filter { $0.isKept && $0.isPointOfNoReturn }.map(\.name))
    self.fault = fault
  }

  package var now: State { state.withLock { $0 } }
  package func resume() { state.withLock { $0.isResumed = true } }

  /// A stubborn rollback fails until this is called. A failure that a power cut hid is not fixed by anyone.
  package func mend(_ id: TaskID) {
    state.withLock { _ = $0.mended.insert([id.step, id.host ?? "local"]) }
  }

  /// Another run gives back what it has, and takes the lock of those hosts on which it is free.
  package func compete(for hosts: Set<String>) {
    state.withLock { $0.lockedByAnother = hosts.subtracting($0.locked) }
  }

  /// What an action prints; each of its attempts prints the same.
  package static func output(_ name: String, _ host: String) -> String {
    "\(name) on \(host)\nsays so\n"
  }

  static func mark(_ step: String, item: String?) -> String {
    item == "first" ? step + "-first" : step
  }

  /// Sees an action start.
  ///
  /// - Parameter blocked: the steps whose preceding reboot has failed so far.
  package func witness(_ call: SimulatedFleet.Call, isIntended: Bool, blocked: Set<String> = []) {
    let needs = blocked.isEmpty ? needs : runbook.needs(blocked: blocked)
    state.withLock { state in
      func report(_ oracle: Violation.Oracle, _ text: String) {
        state.violations.append(Violation(oracle, "\(call.title) on \(call.host) \(text)"))
      }
      if !isIntended { report(.writeAhead, "started before its intent was committed") }
      if call.function == ":" { state.onlyApplied.insert(call.key) }
      if !state.started.insert(call.key).inserted {
        state.restarts[call.key, default: 0] += 1
        if !call.isRepeatable { report(.startedTwice, "started twice for one attempt, \(call.key)") }
      }
      if wantsLock, call.host != "local" {
        if !state.locked.contains(call.host) { report(.locks, "started without the run's lock") }
        if state.lockedByAnother.contains(call.host) {
          report(.locks, "started while another run had the lock")
        }
      }
      guard call.goesForward else {
        if state.protected[call.host]?.contains(call.name) == true {
          report(.rollback, "passed a point of no return")
        }
        return
      }
      var needed = needs[call.name] ?? GeneratedRunbook.Needs()
      if call.values["pass"] == "last" { needed.here.insert(Self.mark(call.name, item: "first")) }
      if pointsOfNoReturn.contains(call.name) {
        state.protected[call.host, default: []].formUnion(needed.here)
        for host in Self.hosts + ["local"] {
          state.protected[host, default: []].formUnion(needed.everywhere)
        }
      }
      for phase in needed.allOrNone where !phase.isDisjoint(with: state.marks[call.host] ?? []) {
        needed.here.formUnion(phase)
      }
      let lacks =
        needed.here.subtracting(state.marks[call.host] ?? [])
        .union(
          needed.everywhere.filter { name in !state.marks.values.contains { $0.contains(name) } })
      if !lacks.isEmpty {
        report(.order, "started before \(lacks.sorted().joined(separator: ", "))")
      }
    }
  }

  package func behave(_ call: SimulatedFleet.Call, _ before: Int) -> SimulatedFleet.Result {
    switch call.function {
    case nil: run(call, before)
    case "reprise_lock": SimulatedFleet.Result(status: lock(call.host) ? 0 : 1)
    case "reprise_unlock":
      state.withLock {
        if fault != .keepsLocks { $0.locked.remove(call.host) }
        return SimulatedFleet.Result()
      }
    // Nobody else works on these files.
    case "reprise_compare_write", "reprise_recheck_write", "reprise_recheck_retry": SimulatedFleet.Result()
    case "reprise_upload_wanted":
      SimulatedFleet.Result(
        status: state.withLock {
          $0.disks[call.host, default: SimulatedDisk()].files[call.path] == call.order ? 1 : 0
        })
    default: changeFile(call)
    }
  }

  private func lock(_ host: String) -> Bool {
    state.withLock {
      if $0.lockedByAnother.contains(host), fault != .sharesLocks { return false }
      if fault != .forgetsLocks { $0.locked.insert(host) }
      return true
    }
  }

  /// Code of the runbook.
  private func run(_ call: SimulatedFleet.Call, _ before: Int) -> SimulatedFleet.Result {
    let order = Order(call.script)
    let (name, host) = (Self.mark(order.name, item: call.values["pass"]), call.host)
    let output = Self.output(order.name, host)
    switch order.verb {
    case "has":
      let isThere = now.isDone(name, host, isUndone: false)
      return SimulatedFleet.Result(status: isThere ? 0 : 1)
    case "tell": return SimulatedFleet.Result(output: output)
    case "drop":
      let fails = order.failures > 0 && !now.isMended(call)
      return SimulatedFleet.Result(status: fails ? 1 : 0, output: output) { [self] in
        if !fails, fault != .undoesNothing {
          state.withLock { _ = $0.marks[host]?.remove(name) }
        }
      }
    case "make", "spoil":
      let fails = order.isHopeless(on: host) || before < order.failures || isBroken
      return SimulatedFleet.Result(status: fails ? 1 : 0, output: output, looks: order.slowness) {
        [self] in
        if !fails, fault != .doesNothing {
          state.withLock { _ = $0.marks[host, default: []].insert(name) }
        }
      }
    default: return SimulatedFleet.Result()
    }
  }

  private var isBroken: Bool { fault == .failsAfterResume && state.withLock { $0.isResumed } }
}

/// `write`, `upload`, what undoes them, and `apply`.
extension SimulatedWorld {
  /// Where an `apply` follows, the file changes at once and is applied at the end: either may be cut off.
  private func changeFile(_ call: SimulatedFleet.Call) -> SimulatedFleet.Result {
    let order = Order(call.order)
    let isBroken = isBroken
    return state.withLock { state in
      let output = Self.output(call.name, call.host)
      let isStubborn =
        call.function == "reprise_undo_write" && order.undoFailures > 0 && !state.isMended(call)
      let canChange =
        switch call.function {
        case "reprise_write", "reprise_upload": !isBroken && canWrite(call, order, &state)
        case "reprise_undo_write":
          state.disks[call.host, default: SimulatedDisk()].canUndo(call.values)
            && (call.applies || !isStubborn)
        default: true
        }
      guard canChange else { return SimulatedFleet.Result(status: 1, output: output) }
      guard call.applies else {
        return SimulatedFleet.Result(output: output, looks: order.slowness) { [self] in
          self.state.withLock { change(call, &$0) }
        }
      }
      change(call, &state)
      let isRejected = isStubborn || rejects(call, state)
      return SimulatedFleet.Result(
        status: isRejected ? 1 : 0, output: output, looks: max(1, order.slowness)
      ) { [self] in
        if !isRejected { self.state.withLock { apply(call, &$0) } }
      }
    }
  }

  private func canWrite(
    _ call: SimulatedFleet.Call, _ order: Order, _ state: inout State
  ) -> Bool {
    let tries = state.count(call)
    // Such a file is found out by what applies it, where something does.
    if tries < order.failures || order.isHopeless(on: call.host) && appliers[call.name] == nil {
      return false
    }
    return call.function == "reprise_write" || call.input == Array(call.order.utf8)
      || state.disks[call.host]?.files[call.path] == call.order
  }

  private func change(_ call: SimulatedFleet.Call, _ state: inout State) {
    var disk = state.disks[call.host] ?? SimulatedDisk()
    let isChanged: Bool
    switch call.function {
    case "reprise_write", "reprise_upload":
      if fault == .doesNothing { return }
      isChanged = disk.write(call.order, call.values)
      state.marks[call.host, default: []].insert(call.name)
    case "reprise_undo_write":
      if fault == .undoesNothing { return }
      isChanged = disk.undo(call.values)
      if fault == .losesOldFiles { disk.files[call.path] = nil }
      state.marks[call.host]?.remove(call.name)
    default: return
    }
    if fault == .forgetsChanges { disk.forgetDebts() }
    state.disks[call.host] = disk
    guard isChanged else { return }
    for applier in appliers[call.name] ?? [] {
      state.unapplied[call.host, default: []].insert(Change(step: call.name, applier: applier))
    }
  }

  /// What can't be applied is a file of that `apply` with the words of a hopeless step.
  private func rejects(_ call: SimulatedFleet.Call, _ state: State) -> Bool {
    let files = state.disks[call.host]?.files ?? [:]
    return (state.unapplied[call.host] ?? []).contains { change in
      change.applier == call.applier
        && files.values.contains {
          let order = Order($0)
          return order.name == change.step && order.isHopeless(on: call.host)
        }
    }
  }

  private func apply(_ call: SimulatedFleet.Call, _ state: inout State) {
    guard let mark = call.values["reprise_mark"],
      state.disks[call.host]?.owed.contains(mark) ?? false
    else { return }
    state.disks[call.host]?.settle(mark)
    state.unapplied[call.host] = state.unapplied[call.host]?.filter { $0.applier != call.applier }
  }
}

extension SimulatedWorld.State {
  fileprivate func isMended(_ call: SimulatedFleet.Call) -> Bool {
    mended.contains([call.values["reprise_step"], call.host])
  }

  /// How often that was done before.
  fileprivate mutating func count(_ call: SimulatedFleet.Call) -> Int {
    tries["\(call.title) on \(call.host)", default: 0] += 1
    return (tries["\(call.title) on \(call.host)"] ?? 1) - 1
  }

  /// Whether what a task was to do is done, or undone: what somebody sees who looks at its host.
  package func isDone(_ step: StepPath, _ host: String, isUndone: Bool) -> Bool {
    let names = step.split(separator: "/").map(String.init)
    let changes = unapplied[host] ?? []
    guard let name = names.last, name != "apply" else {
      return !changes.contains { $0.applier == names.dropLast().last }
    }
    let isThere = marks[host]?.contains(name) ?? false
    return isThere != isUndone && !changes.contains { $0.applier == name }
  }

  /// Changes that a run which is over should have applied and has not.
  package var notApplied: [String] {
    unapplied.flatMap { host, changes in changes.map { "\($0.step)@\(host) by \($0.applier)" } }
      .sorted()
  }

  /// What the run has left on each host: its marks, and files that are not as they were.
  package var traces: [String: Set<String>] {
    var traces = marks
    for (host, disk) in disks {
      for (path, content) in disk.files where SimulatedDisk.before[path] != content {
        traces[host, default: []].insert("\(path)=“\(content)”")
      }
      for path in SimulatedDisk.before.keys where disk.files[path] == nil {
        traces[host, default: []].insert("no \(path)")
      }
    }
    return traces.filter { !$0.value.isEmpty }
  }
}

/// Words of a runbook's code, or of a file that it writes: `make s1 2 0`.
private struct Order {
  var verb = ""
  var name = ""
  var slowness = 0
  var failures = 0
  var undoFailures = 0

  init(_ text: String) {
    let words = text.split(separator: " ").map(String.init)
    guard words.count > 1 else { return }
    (verb, name) = (words[0], words[1])
    let numbers = words.dropFirst(2).compactMap { Int($0) }
    guard numbers.count > 1 else { return }
    (slowness, failures, undoFailures) = (numbers[0], numbers[1], numbers.last ?? 0)
  }

  func isHopeless(on host: String) -> Bool { verb == "spoil" && host == SimulatedWorld.hosts[1] }
}

/// What the engine's own scripts do and to which file, read from their last lines and their values.
extension SimulatedFleet.Call {
  /// The last call of the script, and the one before where an `apply` follows.
  private var calls: [Substring] {
    let lines = script.suffix(100).split(separator: "\n")
    guard let last = lines.last, last.hasPrefix("reprise_") else { return [] }
    guard last == "reprise_apply", lines.count > 4 else { return [last] }
    // (reprise_write), the four lines of a function with the runbook's code, reprise_apply.
    return [lines[lines.count - 5].dropFirst().dropLast(), last]
  }

  /// Nil for code of the runbook.
  fileprivate var function: String? { calls.first.map(String.init) }
  fileprivate var applies: Bool { calls.count > 1 }

  private var steps: [Substring] { (values["reprise_step"] ?? "").split(separator: "/") }
  fileprivate var name: String { steps.last.map(String.init) ?? "" }
  /// The phase or the step whose `apply` it is.
  fileprivate var applier: String {
    (name == "apply" ? steps.dropLast().last : steps.last).map(String.init) ?? ""
  }
  fileprivate var path: String { values["reprise_path"] ?? "" }
  /// What the file is to hold.
  fileprivate var order: String { values["reprise_content"] ?? values["reprise_local"] ?? "" }

  fileprivate var goesForward: Bool {
    switch function {
    case "reprise_write"?, "reprise_upload"?: true
    case nil: !script.hasPrefix("drop")
    case _?: false
    }
  }
  fileprivate var title: String { function.map { "\($0) of \(name)" } ?? script }
}

/// The files that `upload` copies: each holds its own name.
package struct SimulatedFiles: LocalFiles {
  /// Simulated hosts have only empty files.
  package func download(_ source: RemoteFile, to path: String) -> FileDigest {
    FileDigest(size: 0, sha256: "")
  }

  package init() {}

  private func content(_ path: String) -> [UInt8] {
    Array((path.split(separator: "/").last ?? "").utf8)
  }

  package func digest(of path: String) async throws(LocalFileProblem) -> FileDigest {
    let content = content(path)
    return FileDigest(size: content.count, sha256: String(decoding: content, as: UTF8.self))
  }

  package func read(
    _ path: String, at offset: Int, count: Int
  ) async throws(LocalFileProblem) -> [UInt8] {
    Array(content(path).dropFirst(offset).prefix(count))
  }
}

/// A promise that a run broke.
package struct Violation: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Oracle: String, Sendable, CaseIterable {
    /// An action started again, and neither the runbook nor a person had said so.
    case startedTwice
    /// The run succeeded without something that belongs to it.
    case skipped
    /// A step started before one that it comes after had ended.
    case order
    /// The journal has other output than the action printed.
    case output
    /// The interrupted run ended otherwise than the same one without interruptions.
    case outcome
    /// It was in doubt about what can be known, or sure of what can't.
    case doubt
    /// Something of what was rolled back is still there.
    case rollback
    /// A file was changed, or put back, and what applies it did not run.
    case apply
    /// It was at work without its lock, or kept one that others wait for.
    case locks
    /// The driver's state is not the one that its events make.
    case state
    case writeAhead
    /// It neither ended nor asked anything that a person could answer.
    case endless
  }
  package var oracle: Oracle
  package var text: String

  package init(_ oracle: Oracle, _ text: String) {
    self.oracle = oracle
    self.text = text
  }

  package var description: String { "\(oracle.rawValue): \(text)" }
}
