import Foundation
import GeneratedRuns
import RunbookCore

@testable import Harness

/// The built program and one real sshd for each machine of a `ChangeTrial`. The scripts append what they
/// do to one log. A class, because it remembers how far it has read.
final class LoopbackVenue: Venue {
  let setting: Setting
  let engine: LoopbackEngine
  private var linesRead = 0

  init(_ servers: [LoopbackSSHD]) throws {
    engine = try LoopbackEngine(servers)
    let directory = engine.directory
    let ports = servers.map(\.port)
    setting = Setting(shell: Self.shell(in: directory, ports: ports), lock: directory) { machine in
      if case .remote(let number) = machine { ports[number - 1] } else { 0 }
    }
    try engine.write("log", "")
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

  /// Has no terminal, so it answers no question while it runs, and the world changes after it.
  func perform(_ command: Command) async throws -> Reply {
    for (name, text) in command.sources?.model.files(setting) ?? [:] {
      try engine.write(name, text)
    }
    var arguments = command.arguments
    if command.verb == .run { arguments += ["--runbooks", engine.directory] }
    if command.verb == .rollback { arguments.append("--yes") }
    // An edit that was refused stays on disk, and the operator does without it.
    if command.verb == .resume, !arguments.contains("--adopt") { arguments.append("--original") }
    let (isRefused, text) = try await engine.drive(arguments, crashAfter: lastEvent(of: command))
    if let (_, change) = command.change { try apply(change) }
    if isRefused { return .refused(text) }
    if let outcome = try await state().outcome { return .ended(outcome) }
    // A script that a killed engine has sent must be in the log before the operator's next command is.
    try await engine.waitForScripts()
    return .stopped(text)
  }

  func state() async throws -> RunState { try await engine.state() }
  func eventCount() async throws -> Int { try await engine.eventCount() }

  func approve(_ view: QuestionView) async throws {
    try await engine.reprise([
      "approve", RunbookModel.name, view.question.path, "--seen", view.mark,
    ])
  }

  func apply(_ change: WorldChange) throws {
    switch change {
    case .elect(let leader): try engine.write("leader", leader)
    case .lose(.local): throw TestFailure("the engine's machine can't be lost")
    case .lose(.remote(let number)): engine.lose(server: number - 1)
    }
  }

  func observations() throws -> [Observation] {
    let lines = try String(contentsOfFile: "\(engine.directory)/log", encoding: .utf8)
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
}
