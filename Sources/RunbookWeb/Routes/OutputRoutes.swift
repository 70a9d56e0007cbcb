import Hummingbird
import NIOCore
import RunbookCore
import RunbookReport

/// What a task printed: a page of it, or all of it as a download.
@MainActor struct OutputRoutes {
  let runs: RunCache

  func register(on routes: RouterGroup<Visit>) {
    routes.get("output") { try await page($1) }
    routes.get("download") { try await download($1) }
    routes.get("log") { try await log($1) }
  }

  private func log(_ visit: Visit) async throws -> Response {
    let run = try await runs.facts(of: visit.parameter("run"))
    if visit.query["step"] == nil {
      return try await visit.page(
        RunLogPage(run, for: visit, reading: runs.store).body, title: run.title)
    }
    let view = run.view(for: visit)
    guard let step = visit.query["step"].flatMap(view.state.index.step) else {
      throw HTTPError(.notFound, message: "The run has no such step.")
    }
    return try await visit.page(StepLogPage(step, view, reading: runs.store).body, title: step.path)
  }

  private func page(_ visit: Visit) async throws -> Response {
    let state = try await runs.facts(of: visit.parameter("run")).state
    let query = visit.query
    let output = try select(query, in: state, prefersAction: true)
    let isNewSearch = query["found"].map { $0 != query["find"] } ?? false
    let page = try await output.page(
      at: isNewSearch ? "" : query["at"] ?? "", find: query["find"] ?? "",
      isMore: query["more"] != nil, state, language: visit.language)
    return visit.page(page.body, title: output.place.task.description)
  }

  func download(_ visit: Visit) async throws -> Response {
    let run: WatchedFacts = try await runs.facts(of: visit.parameter("run"))
    let state: RunState = run.state
    if visit.query["stream"] == "check" {
      return try downloadChecks(of: visit.query["task"] ?? "", in: run)
    }
    if visit.query["attempt"] == "all" { return try downloadAll(visit.query, in: state) }
    let output = try select(visit.query, in: state)
    let (place, attempt) = (output.place, output.attempt)
    let length = attempt.isInFlight ? nil : attempt[place.stream].kept
    return Self.file(
      "\(place.run)-\(place.task)-\(attempt.attempt.number).\(place.stream.rawValue)", [output],
      length: length)
  }

  /// Every attempt and rollback in turn. Unless the query names a stream, each has its output and then its errors.
  private func downloadAll(_ query: [String: String], in state: RunState) throws -> Response {
    let task = try select(query.filter { $0.key != "attempt" }, in: state).place.task
    let streams = query["stream"].map { [$0] } ?? OutputStream.allCases.map(\.rawValue)
    let all = try state.allAttempts(of: task).map(\.id).flatMap { key in
      try streams.map {
        try select(query.merging(["attempt": key, "stream": $0]) { $1 }, in: state)
      }
    }
    return Self.file("\(state.runID)-\(task).log", all, length: nil)
  }

  /// What the task's failed checks have printed, in all its attempts.
  private func downloadChecks(of task: String, in run: WatchedFacts) throws -> Response {
    let entries: [LogIndex.Entry] = run.log.entries.filter { $0.task.description == task }
    guard !entries.isEmpty || run.state.tasks.keys.contains(where: { $0.description == task })
    else {
      throw HTTPError(.notFound, message: "The run has no such task.")
    }
    let body: ResponseBody = ResponseBody { [store = runs.store, id = run.summary.id] writer in
      for case .checks(let event) in entries.map(\.content) {
        try await writer.write(
          ByteBuffer(bytes: FailedChecks.output(ofEvent: event, of: id, in: store)))
      }
      try await writer.finish(nil)
    }
    return Self.file("\(run.summary.id)-\(task).check", body)
  }

  private static func file(_ name: String, _ outputs: [PrintedOutput], length: Int?) -> Response {
    let body = ResponseBody(contentLength: length) { writer in
      for output in outputs { try await output.send(to: &writer) }
      try await writer.finish(nil)
    }
    return file(name, body)
  }

  private static func file(_ name: String, _ body: ResponseBody) -> Response {
    let safeName = name.replacing(/[^A-Za-z0-9.\-]/.matchingSemantics(.unicodeScalar), with: "_")
    return Response(status: .ok, body: body)
      .with(.contentType, "application/octet-stream")
      .with(.contentDisposition, "attachment; filename=\"\(safeName)\"")
  }

  /// The stream that the query names; by default the more informative one of the last attempt.
  private func select(_ query: [String: String], in state: RunState, prefersAction: Bool = false)
    throws -> PrintedOutput
  {
    let wanted: TaskName = TaskName(query["task"] ?? "")
    func isWanted(_ id: TaskID) -> Bool {
      id.step == wanted.step && id.description == query["task"]
    }
    guard
      let id = state.tasks.keys.first(where: isWanted)
        ?? state.attempts.values.first(where: { isWanted($0.task) })?.task
    else { throw HTTPError(.notFound, message: "The run has no such task.") }
    let (task, attempts) = (state.tasks[id], state.allAttempts(of: id))
    // After a rollback that went well, the reader wants to know what was undone, and why.
    let action =
      prefersAction && task?.isUndoneWell == true ? task.flatMap(state.lastForwardAttempt)?.id : nil
    guard let key = query["attempt"] ?? action ?? attempts.last?.id,
      let attempt = attempts.first(where: { $0.id == key })
    else { throw HTTPError(.notFound, message: "This task has not started yet.") }
    let hasFailed: Bool =
      key == task?.attempts.last ? task?.hasFailed == true : attempt.end?.status ?? 0 != 0
    let usual: OutputStream =
      attempt.error.kept > 0 && (hasFailed || attempt.output.kept == 0) ? .error : .output
    guard let stream = query["stream"].map(OutputStream.init(rawValue:)) ?? usual else {
      throw HTTPError(.badRequest, message: "`stream` must be output, error or check.")
    }
    let place = OutputPage.Place(run: state.runID, task: id, key: key, stream: stream)
    return PrintedOutput(store: runs.store, place: place, attempt: attempt)
  }
}

extension RunState {
  /// In order, with those from before a rewind, which the task itself has forgotten.
  func allAttempts(of id: TaskID) -> [AttemptState] { attempts.values.filter { $0.task == id } }
}
