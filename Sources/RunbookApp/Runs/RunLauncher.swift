import Glibc
import Runbook
import RunbookSystem

/// Previews, starts and resumes runs on behalf of guests. Each run gets a process of its own, so
/// that it outlives the server.
@MainActor package final class RunLauncher {
  /// A runbook of the directory, with its inputs.
  package struct Request: Sendable {
    fileprivate let arguments: [String]
  }

  /// Why no run has started.
  package struct Refusal: Error {
    package let reason: String
  }

  private enum Launch {
    /// `eventCounts` has the runs as they were before the process started.
    case starting(DetachedProgram, eventCounts: [String: Int])
    case started(run: String)
  }

  package let runbooks: RunbookDirectory
  private let store: any RunStore
  private let location: StateLocation
  private let hostFlags: [String]
  private var launches: [[String]: Launch] = [:]

  /// - Parameter hostFlags: the command-line options for connecting to hosts.
  package init(
    store: any RunStore, location: StateLocation, runbooks: RunbookDirectory, hostFlags: [String]
  ) {
    self.store = store
    self.location = location
    self.runbooks = runbooks
    self.hostFlags = hostFlags
  }

  /// Compiles a runbook. Accepts only the names in the directory, never a path.
  package func plan(named name: String) throws(CommandError) -> Plan {
    guard runbooks.names.contains(name) else {
      throw .noSuchRunbook(name, directory: runbooks.path, known: runbooks.names)
    }
    return try runbooks.load(Path.join(runbooks.path, name + ".runbook")).plan
  }

  package func request(
    for name: String, inputs: [String: String], limit: String?
  ) throws -> Request {
    var arguments = [name, "--runbooks", runbooks.path] + hostFlags
    for input in try plan(named: name).inputs {
      guard let value = inputs[input.name], value != input.defaultValue?.inputText else { continue }
      arguments += ["--input", "\(input.name)=\(value)"]
    }
    if let limit, !limit.isEmpty { arguments += ["--limit", limit] }
    // An argument would silently end at the NUL.
    if arguments.contains(where: { $0.utf8.contains(0) }) {
      throw Refusal(reason: "A value must not contain a NUL character.")
    }
    return Request(arguments: arguments)
  }

  /// What `reprise plan` prints, with its colours and errors.
  package func forecast(_ request: Request) async -> String {
    let command =
      ["LC_ALL=C.UTF-8", Self.executable, "plan", "--color", "always"] + request.arguments
      + location.stateFlags
    return await blocking { () -> String in
      do throws(Program.Failure) {
        let done = try Program.run("env", command, seconds: 120)
        return String(decoding: done.output, as: UTF8.self) + done.errors
      } catch {
        if case .reason(let reason) = error { return reason }
        return "`reprise plan` did not finish within two minutes."
      }
    }
  }

  /// Starts a run and returns its id. The same request with the same key starts only one run.
  package func start(
    _ request: Request, as person: String, idempotencyKey: String
  ) async throws -> String {
    // With a shared database, leave the run to a standby.
    let mode = location.isDatabase ? "--queue" : "--wait-for-answers"
    return try await launch(
      ["run", mode] + request.arguments, key: idempotencyKey, as: person, resuming: nil)
  }

  package func resume(_ run: RunSummary, as person: String) async throws {
    _ = try await launch(
      ["resume", "--wait-for-answers", run.id] + hostFlags, key: "\(run.eventCount)", as: person,
      resuming: run.id)
  }

  /// Starts a process unless this key already has one, and waits until it has taken up its run.
  private func launch(
    _ arguments: [String], key: String, as person: String, resuming resumed: String?
  ) async throws -> String {
    let key = [key] + arguments
    var before = Dictionary(try await candidates(resumed).map { ($0.id, $0.eventCount) }) { $1 }
    // No `await` until the launch is noted, so that no other request can start it too.
    let program: DetachedProgram
    switch launches[key] {
    case .started(let run)?: return run
    case .starting(let known, let counts)?: (program, before) = (known, counts)
    case nil:
      program = try spawn(arguments, as: person)
      launches[key] = .starting(program, eventCounts: before)
    }
    let clock = SystemClock()
    let deadline = clock.now() + 20_000
    while clock.now() < deadline {
      let hasExited = program.hasEnded
      let run = try await candidates(resumed).first { run in
        if run.owner?.process == program.process, run.owner?.machine == nil { return true }
        // After an exit, the run is already over or was queued for another machine.
        guard hasExited else { return false }
        if resumed != nil { return before[run.id] != run.eventCount }
        return before[run.id] == nil && run.operator == person
      }
      if let run {
        launches[key] = resumed == nil ? .started(run: run.id) : nil
        return run.id
      }
      if hasExited {
        // Allow the same request again once the cause is fixed.
        launches[key] = nil
        throw Refusal(
          reason: program.complaint.isEmpty ? "The run did not start." : program.complaint)
      }
      await clock.sleep(until: clock.now() + 100)
    }
    throw Refusal(
      reason: "The run is still starting. It will appear in the list of runs; don't start it again."
    )
  }

  private func candidates(_ resumed: String?) async throws -> [RunSummary] {
    if let resumed { return [try await store.summary(of: resumed)] }
    return try await store.runs(limit: 50)
  }

  private func spawn(_ arguments: [String], as person: String) throws -> DetachedProgram {
    // A guest whom the proxy has authenticated may have no invitation yet.
    var invitations = try Invitations(state: location.state)
    let known = invitations.guests
    let guest = invitations.invite(person)
    if invitations.guests != known { try invitations.save() }
    // Not arguments, which every user of the machine can read.
    let environment = [
      StateLocation.stateVariable: location.state, Person.variable: guest.secret,
      "LC_ALL": "C.UTF-8",
    ]
    do {
      return try DetachedProgram(Self.executable, arguments, environment: environment)
    } catch {
      throw CommandError.usage(
        "cannot start \(Self.executable): \(error)", help: "restart `reprise serve`")
    }
  }

  /// The path of this executable, even if it was started through PATH.
  private static let executable: String = {
    guard let path = realpath("/proc/self/exe", nil) else { return CommandLine.arguments[0] }
    defer { free(path) }
    return String(cString: path)
  }()
}
