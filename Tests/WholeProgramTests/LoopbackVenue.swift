import Foundation
import GeneratedRuns
import RunbookApp
import RunbookCore

@testable import Harness

/// The built program and one real sshd for each machine of a `ChangeTrial`. The scripts append what they
/// do to one log. A class, because it owns a directory.
final class LoopbackVenue: Venue {
  let setting: Setting
  private let servers: [LoopbackSSHD]
  private let directory: String
  private var linesRead = 0
  private var lost: Set<Int> = []

  init(_ servers: [LoopbackSSHD]) throws {
    self.servers = servers
    directory = try LoopbackSSHD.makeDirectory()
    let ports = servers.map(\.port)
    setting = Setting(shell: Self.shell(in: directory, ports: ports), lock: directory) { machine in
      if case .remote(let number) = machine { ports[number - 1] } else { 0 }
    }
    try write("known_hosts", servers.map { try $0.knownHostsLine("ed25519") }.joined())
    try write("log", "")
    try apply(.elect("h1"))
  }

  /// A script knows its machine by the port of the sshd that started it.
  private static func shell(in directory: String, ports: [Int]) -> String {
    """
    log='\(directory)/log'
    machine() {
      case ${SSH_CONNECTION:-} in
        \(ports.enumerated().map { "*' \($1)') echo m\($0 + 1) ;;" }.joined(separator: " "))
        *) echo local ;;
      esac
    }
    leader() { cat '\(directory)/leader'; }
    tell() {
      value=$("$2")
      echo "tell;step=$1;value=$value" >> "$log"
      echo "$value"
    }
    work() {
      line="$1;token=$$;step=$2;version=$3;machine=$(machine)" status=0 slow=$5
      count=$(grep -c "^$1;token=[0-9]*;step=$2;" "$log" || true)
      if [ $((count + 1)) = "$4" ]; then status=1; fi
      shift 5
      for name in host item db; do line="$line;$name=$(printenv "$name" || true)"; done
      for pair in "$@"; do line="$line;$pair"; done
      echo "$line;status=$status" >> "$log"
      if [ "$slow" = 1 ]; then sleep 0.1; fi
      echo "end;token=$$" >> "$log"
      return "$status"
    }
    act() { work act "$@"; }
    undo() { work undo "$@"; }
    """
  }

  /// Starts the lost servers again, and removes the directory and any lock that the run has left.
  func restore() async throws {
    for number in lost { try await servers[number - 1].start() }
    let files = FileManager.default
    for name in try files.contentsOfDirectory(atPath: "/var/tmp")
    where name.hasPrefix("reprise-lock-") {
      let text = try? String(contentsOfFile: "/var/tmp/\(name)", encoding: .utf8)
      if text?.contains(directory) == true { try files.removeItem(atPath: "/var/tmp/\(name)") }
    }
    try files.removeItem(atPath: directory)
  }

  func state() async throws -> RunState {
    let store = try await StateLocation.openStore("\(directory)/state")
    return try await store.state(of: store.find(nil).id)
  }

  func eventCount() async throws -> Int {
    guard FileManager.default.fileExists(atPath: "\(directory)/state") else { return 0 }
    return try await StateLocation.openStore("\(directory)/state").find(nil).eventCount
  }

  /// Has no terminal, so it answers no question while it runs, and the world changes after it.
  func perform(_ command: Command) async throws -> Reply {
    for (name, text) in command.sources?.model.files(setting) ?? [:] { try write(name, text) }
    var arguments = command.arguments
    arguments += ["--identity", servers[0].identity, "--known-hosts", "\(directory)/known_hosts"]
    arguments += ["--reconnect-for", "100ms"]
    if command.verb == .run { arguments += ["--runbooks", directory] }
    if command.verb == .rollback { arguments.append("--yes") }
    let result = try await reprise(arguments, crashAfter: lastEvent(of: command))
    if let (_, change) = command.change { try apply(change) }
    let text = "exit \(result.status)\n" + result.text + result.errorText
    if [64, 65].contains(result.status) { return .refused(text) }
    guard [0, 1, 69, 73, 75, 128 + Int(SIGKILL)].contains(result.status) else {
      throw TestFailure("reprise \(command): \(text)")
    }
    if let outcome = try await state().outcome { return .ended(outcome) }
    try await waitForScripts()
    return .stopped(text)
  }

  func approve(_ view: QuestionView) async throws {
    try await reprise(["approve", RunbookModel.name, view.question.path, "--seen", view.mark])
  }

  func apply(_ change: WorldChange) throws {
    switch change {
    case .elect(let leader): try write("leader", leader)
    case .lose(.local): throw TestFailure("the engine's machine can't be lost")
    case .lose(.remote(let number)):
      servers[number - 1].stop()
      lost.insert(number)
    }
  }

  func observations() throws -> [Observation] {
    let lines = try String(contentsOfFile: "\(directory)/log", encoding: .utf8)
      .split(separator: "\n")
    defer { linesRead = lines.count }
    return lines.dropFirst(linesRead).compactMap(Observation.init(line:))
  }

  /// The number of the event after which the engine is to kill itself.
  private func lastEvent(of command: Command) async throws -> Int? {
    guard let more = command.killedAfter else { return nil }
    let state = command.verb == .run ? nil : try await state()
    let opening = try? command.opening(in: state, at: Timestamp(milliseconds: 0))
    return try await eventCount() + (opening?.facts.count ?? 0) + more
  }

  /// A script that a killed engine has sent must be in the log before the operator's next command is.
  private func waitForScripts() async throws {
    let marks = ["XDG_STATE_HOME=\(directory)"] + servers.map { "HOME=\($0.home)" }
    let isQuiet = await waitUntil(.seconds(20)) {
      !ProcessTable.parents().keys.contains { pid in
        let text = try? String(contentsOfFile: "/proc/\(pid)/environ", encoding: .utf8)
        return text?.split(separator: "\0").contains { marks.contains(String($0)) } ?? false
      }
    }
    if !isQuiet { throw TestFailure("a script or a supervisor outlives its engine") }
  }

  @discardableResult
  private func reprise(_ arguments: [String], crashAfter event: Int? = nil) async throws
    -> RepriseProcess.Result
  {
    var environment = ["XDG_STATE_HOME": directory, "SSH_CONNECTION": ""]
    environment["REPRISE_CRASH_AFTER_EVENT"] = event.map(String.init)
    let all = arguments + ["--state", "\(directory)/state"]
    return try await RepriseProcess(all, in: directory, environment: environment).wait()
  }

  private func write(_ name: String, _ text: String) throws {
    try text.write(toFile: "\(directory)/\(name)", atomically: true, encoding: .utf8)
  }
}
