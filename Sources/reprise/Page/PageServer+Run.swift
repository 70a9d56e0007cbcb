import Glibc
import Runbook
import RunbookApp
import RunbookStore
import RunbookSystem
import RunbookTransport

/// The subpages of a run.
extension PageServer {
  func more(_ name: String, of summary: RunSummary, _ visit: Visit) async throws -> HTTPResponse {
    let query = visit.request.query
    switch name {
    case "output", "download":
      let state = try await facts(of: summary.id).state
      guard let task = state.tasks.values.first(where: { $0.id.description == query["task"] })
      else {
        return text(404, "The run has no such task.")
      }
      return try await output(of: task, state, isWhole: name == "download", visit)
    case "step":
      let state = try await facts(of: summary.id).state
      guard
        let body = StepPage.body(
          query["step"] ?? "", state, language: visit.language, now: clock.now())
      else { return text(404, "The run has no such step.") }
      return page(frame(visit, title: query["step"] ?? "").page(body))
    case "history":
      var rows = HistoryRows(visit.language)
      try await store.forEachFact(of: summary.id) { rows.take($0.fact) }
      let state = try await facts(of: summary.id).state
      let body = StepPage.history(rows.all, state, language: visit.language, clock: .local)
      return page(frame(visit, title: summary.title ?? summary.runbook).page(body))
    case "report":
      let document = try await store.document(of: summary, state: common.location.shownState)
      let report = HTMLReport.render(
        document, ReportWords(visit.language), time: SessionReporter.local)
      // The report is self-contained: allow its inline style and nothing else.
      var response = page("")
      response.headers["Content-Security-Policy"] =
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"
      response.body = .bytes(Array(report.utf8))
      return response
    case "graph", "graph.svg":
      let state = try await facts(of: summary.id).state
      let drawn = await blocking { try? GraphCommand.drawn(PlanGraph(state.plan).dot) }
      if name == "graph" {
        let body = StepPage.graph(state, isDrawn: drawn != nil, language: visit.language)
        return page(frame(visit, title: summary.title ?? summary.runbook).page(body))
      }
      guard let drawn else { return text(404, "Graphviz is not installed here.") }
      var response = page("")
      response.headers["Content-Type"] = "image/svg+xml"
      response.headers["Content-Security-Policy"] = "default-src 'none'; style-src 'unsafe-inline'"
      response.body = .bytes(Array(drawn.utf8))
      return response
    default: return text(404, "There is no such page.")
    }
  }

  private func output(
    of task: TaskState, _ state: RunState, isWhole: Bool, _ visit: Visit
  ) async throws -> HTTPResponse {
    let query = visit.request.query
    guard let key = query["attempt"] ?? task.attempts.last, task.attempts.contains(key),
      let attempt = state.attempts[key]
    else { return text(404, "Nothing of this task has begun yet.") }
    let usual: OutputStream =
      attempt.error.kept > 0 && (task.hasFailed || attempt.output.kept == 0) ? .error : .output
    let stream = query["stream"].flatMap(OutputStream.init(rawValue:)) ?? usual
    let place = OutputPage.Place(run: state.runID, task: task.id, key: key, stream: stream)
    let printed = PrintedOutput(store: store, place: place, attempt: attempt)
    if isWhole {
      var response = page("")
      response.headers["Content-Type"] = "application/octet-stream"
      let name =
        "\(state.runID)-\(task.id.description)-\(attempt.attempt.number).\(stream.rawValue)"
      let safe = name.map {
        $0.isLetter && $0.isASCII || $0.isNumber || "-.".contains($0) ? $0 : "_"
      }
      response.headers["Content-Disposition"] = "attachment; filename=\"\(String(safe))\""
      if !attempt.isInFlight { response.headers["Content-Length"] = String(attempt[stream].kept) }
      response.body = .stream { await printed.send(to: $0) }
      return response
    }
    // A new search term starts again from the beginning.
    let isOther = query["found"].map { $0 != query["find"] } ?? false
    let shown = try await printed.page(
      at: isOther ? "" : query["at"] ?? "", find: query["find"] ?? "",
      isMore: query["more"] != nil, state, language: visit.language)
    return page(frame(visit, title: task.id.description).page(shown.body))
  }
}

/// Starting and resuming runs. Each gets its own process, because the server may be stopped at any time.
extension PageServer {
  func choose(_ visit: Visit) async throws -> HTTPResponse {
    guard visit.guest.mayWrite else { return text(403, "You may read, not write.") }
    let directory = RunbookDirectory(path: options.runbooks.directory)
    let path = visit.request.path
    if path.count == 1 {
      let all = directory.names.map { name in
        (name: name, title: Overview.title(of: Path.join(directory.path, name + ".runbook")))
      }
      let body = StartPage.list(all, language: visit.language)
      return page(frame(visit, title: visit.words.runs).page(body))
    }
    return try form(path[1], given: [:], found: nil, visit)
  }

  private func form(
    _ name: String, given: [String: String], found: String?, _ visit: Visit
  ) throws -> HTTPResponse {
    let plan = try plan(name)
    let body = StartPage.form(plan, given: given, found: found, language: visit.language)
    return page(frame(visit, title: plan.title ?? name).page(personal(body, visit)))
  }

  /// Loads a runbook by name. Accepts only names in the directory, never a path from the request.
  private func plan(_ name: String) throws(CommandError) -> Plan {
    let directory = RunbookDirectory(path: options.runbooks.directory)
    guard directory.names.contains(name) else {
      throw .noSuchRunbook(name, directory: directory.path, known: directory.names)
    }
    return try directory.load(Path.join(directory.path, name + ".runbook")).plan
  }

  func start(_ name: String, _ visit: Visit) async throws -> HTTPResponse {
    let form = visit.request.form
    var words =
      [name, "--runbooks", options.runbooks.directory] + options.hosts.flags
    for input in try plan(name).inputs {
      guard let value = form["input-" + input.name],
        value != input.defaultValue.map(\.inputText)
      else { continue }
      words += ["--input", "\(input.name)=\(value)"]
    }
    if let limit = form["limit"], !limit.isEmpty { words += ["--limit", limit] }
    if form["do"] == "run" {
      // The key includes the arguments: the same form, sent with other values, starts another run.
      let once = [form["once"] ?? StartPage.once] + words
      return try await begin("run", words, as: once.joined(separator: "\0"), visit)
    }
    let planning =
      ["LC_ALL=C.UTF-8", Self.program, "plan", "--color", "always"] + words
      + common.location.stateFlags
    let found = await blocking { () -> String in
      do throws(Program.Failure) {
        let done = try Program.run("env", planning, seconds: 120)
        return String(decoding: done.output, as: UTF8.self) + done.errors
      } catch {
        if case .reason(let reason) = error { return reason }
        return "`reprise plan` has not ended within two minutes."
      }
    }
    return try self.form(name, given: form, found: found, visit)
  }

  func resume(_ run: String, _ visit: Visit) async throws -> HTTPResponse {
    let summary = try await store.summary(of: run)
    guard summary.isResumable else { return redirect(to: Markup.address("run", run)) }
    return try await begin(
      "resume", [run] + options.hosts.flags, as: "\(run) \(summary.eventCount)", visit)
  }

  /// The progress of a submitted form that starts a run.
  enum Beginning {
    case program(DetachedProgram, before: [String: Int])
    case run(String)
  }

  /// Starts `reprise run` or `reprise resume` on behalf of the visitor, and redirects to the run.
  ///
  /// - Parameter form: an idempotency key. A form sent twice, say by a double click, starts one run.
  private func begin(
    _ command: String, _ words: [String], as form: String, _ visit: Visit
  ) async throws -> HTTPResponse {
    let isNew = command == "run"
    func runs() async throws -> [RunSummary] {
      isNew ? try await store.runs(limit: 50) : [try await store.summary(of: words[0])]
    }
    let now = Dictionary(try await runs().map { ($0.id, $0.eventCount) }) { $1 }
    // No `await` from here until the program is started, so that no other request can start it too.
    let (program, before): (DetachedProgram, [String: Int])
    switch beginnings[form] {
    case .run(let run)?: return redirect(to: Markup.address("run", run))
    case .program(let known, let then)?: (program, before) = (known, then)
    case nil:
      do {
        (program, before) = (try start(command, words, visit), now)
      } catch let failure as Program.Failure {
        return text(500, "\(Self.program) can't be started: \(failure)")
      }
      beginnings[form] = .program(program, before: now)
    }
    let deadline = clock.now() + 20_000
    while clock.now() < deadline {
      let hasEnded = program.hasEnded
      let run = try await runs().first { run in
        if run.owner?.process == program.process, run.owner?.machine == nil { return true }
        // The program has exited: the run is already over, or was queued for another machine.
        return hasEnded
          && (isNew
            ? before[run.id] == nil && run.operator == visit.guest.name
            : before[run.id] != run.eventCount)
      }
      if let run {
        beginnings[form] = isNew ? .run(run.id) : nil
        return redirect(to: Markup.address("run", run.id))
      }
      if hasEnded {
        // The run was refused. Allow the same form again once the cause is fixed.
        beginnings[form] = nil
        return text(
          409, program.complaint.isEmpty ? "The run has not begun." : program.complaint)
      }
      await clock.sleep(until: clock.now() + 100)
    }
    return text(
      409, "The run is still starting. It will be in the list of runs: don't start it again.")
  }

  private func start(
    _ command: String, _ words: [String], _ visit: Visit
  ) throws -> DetachedProgram {
    // A visitor authenticated by the proxy may have no invitation yet.
    var invitations = try Invitations(state: common.location.state)
    let known = invitations.guests
    let guest = invitations.invite(visit.guest.name, mayWrite: true)
    if invitations.guests != known { try invitations.save() }
    // With a shared database, leave the run to a standby.
    let isQueued = command == "run" && common.location.isDatabase
    return try DetachedProgram(
      Self.program, [command, isQueued ? "--queue" : "--wait-for-answers"] + words,
      environment: [
        // Not an argument, because it may contain a password.
        StateLocation.stateVariable: common.location.state, Person.variable: guest.secret,
        "LC_ALL": "C.UTF-8",
      ])
  }

  /// The path of this executable, even if it was started through PATH.
  private static let program: String = {
    guard let path = realpath("/proc/self/exe", nil) else { return CommandLine.arguments[0] }
    defer { free(path) }
    return String(cString: path)
  }()
}

/// Endpoints for programs: the same JSON as `--json`, and Prometheus metrics.
extension PageServer {
  func data(_ visit: Visit) async throws -> HTTPResponse {
    let path = visit.request.path
    var lines: [String] = []
    switch (path.dropFirst().first, path.count) {
    case ("runs"?, 2):
      for run in try await store.runs(limit: 1000) {
        lines.append(RunsTable.json(try await detail(run)))
      }
    case ("run"?, 3):
      lines = StepGraphText(try await store.state(of: path[2]), now: clock.now()).json
    case ("run"?, 4) where path[3] == "history":
      var rows = HistoryRows()
      try await store.forEachFact(of: path[2]) { rows.take($0.fact) }
      lines = rows.all.map { HistoryTable.json($0, run: path[2]) }
    case ("run"?, 4) where path[3] == "events":
      let after = Int(visit.request.query["after"] ?? "") ?? 0
      lines = try await store.facts(of: path[2], after: after, limit: 10_000).map {
        String(
          decoding: EventCoding.line(run: path[2], sequence: $0.sequence, $0.fact), as: UTF8.self)
      }
    default: return text(404, "There is no such data.")
    }
    var response = text(200, "")
    response.headers["Content-Type"] = "application/x-ndjson"
    response.body = .bytes(Array(lines.map { $0 + "\n" }.joined().utf8))
    return response
  }

  func metrics() async throws -> HTTPResponse {
    var counts: [String: Int] = [:]
    var lastSuccess: [String: Int] = [:]
    func quoted(_ text: String) -> String {
      "\"" + text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\""
    }
    for run in try await store.runs(limit: 1000) {
      let run = try await detail(run)
      let labels = "runbook=\(quoted(run.runbook)),state=\(quoted(run.shown.rawValue))"
      counts[labels, default: 0] += 1
      if run.state == .ended(.succeeded), let ended = run.ended {
        lastSuccess[run.runbook] = max(lastSuccess[run.runbook] ?? 0, ended.milliseconds / 1000)
      }
    }
    var lines = ["# TYPE reprise_runs gauge"]
    lines += counts.sorted { $0.key < $1.key }.map { "reprise_runs{\($0.key)} \($0.value)" }
    lines.append("# TYPE reprise_last_success_timestamp_seconds gauge")
    lines += lastSuccess.sorted { $0.key < $1.key }.map {
      "reprise_last_success_timestamp_seconds{runbook=\(quoted($0.key))} \($0.value)"
    }
    return text(200, lines.joined(separator: "\n"))
  }
}
