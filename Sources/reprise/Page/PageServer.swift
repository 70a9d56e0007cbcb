import Runbook
import RunbookApp
import RunbookSystem
import RunbookTransport

/// Handles browser requests. It reads runs and leaves requests for their owners, so it can't harm a run.
///
/// A class because all connections share its caches.
@MainActor final class PageServer {
  let store: any RunStore
  let options: ServeCommand
  let clock = SystemClock()
  var common: CommonOptions { options.common }
  /// The runs started from the browser, by the idempotency key of their form.
  var beginnings: [String: Beginning] = [:]
  private var watched: [String: WatchedFacts] = [:]
  /// A cache of `store.detailed` for open runs. An entry is valid while the event count is unchanged.
  private var detailed: [String: (events: Int, run: RunSummary)] = [:]

  init(_ store: any RunStore, _ options: ServeCommand) {
    self.store = store
    self.options = options
  }

  /// An authenticated request.
  struct Visit {
    var request: HTTPRequest
    var guest: Invitations.Guest
    var language: ReportWords.Language
    var words: ReportWords { ReportWords(language) }
    var reader: RunPage.Reader {
      RunPage.Reader(language: language, mayWrite: guest.mayWrite)
    }
  }

  func answer(_ request: HTTPRequest) async -> HTTPResponse {
    // Refuse unknown host names: with DNS rebinding, another site could read our pages.
    guard let host = request.headers["host"], isOurs(host) else {
      return text(
        403, "This name is not known here. `reprise serve --url` says by which one it is reached.")
    }
    let language = Self.language(of: request)
    let path = request.path
    switch (request.method, path.first, path.count) {
    case ("POST", _, _): break
    case (_, "page.css"?, 1): return asset(PageAssets.style, "text/css")
    case (_, "page.js"?, 1): return asset(PageAssets.script, "text/javascript")
    case (_, "favicon.ico"?, 1): return HTTPResponse(204)
    case (_, "language"?, 2):
      let back = request.query["back"] ?? "/"
      // Prevent an open redirect. Browsers drop invisible characters, which could turn a path into `//site`.
      let isHere =
        back.hasPrefix("/") && !back.hasPrefix("//") && !back.contains("\\")
        && back.utf8.allSatisfy { (0x21...0x7E).contains($0) }
      return redirect(
        to: isHere ? back : "/",
        cookie:
          "reprise-language=\(ReportWords.Language(rawValue: path[1]) ?? .en); Path=/; SameSite=Lax; Max-Age=31536000"
      )
    case (_, "enter"?, 2): return enter(path[1], host)
    default: break
    }
    do {
      guard let guest = try guest(of: request) else { return stranger(language) }
      let visit = Visit(request: request, guest: guest, language: language)
      if request.method == "POST" {
        let origin = request.headers["origin"] ?? ""
        guard ["http://", "https://"].contains(where: { origin == $0 + host }),
          request.form["token"] == guest.token
        else { return text(403, "This form was not sent by a page of this server.") }
        guard guest.mayWrite else { return text(403, "You may read, not write.") }
        // A separate task finishes even if the browser disconnects. In a cancelled task, waits
        // return at once.
        return try await Task { try await write(visit) }.value
      }
      return try await read(visit)
    } catch {
      let error = CommandError(error)
      var status = 500
      if case .journal(.noSuchRun) = error { status = 404 }
      return text(status, ErrorText(commands: common.commands, style: .plain).text(error))
    }
  }

  private func read(_ visit: Visit) async throws -> HTTPResponse {
    let path = visit.request.path
    if path.isEmpty { return try await list(visit) }
    if path[0] == "start" { return try await choose(visit) }
    if path[0] == "api" { return try await data(visit) }
    if path == ["metrics"] { return try await metrics() }
    guard path[0] == "run", path.count > 1 else { return text(404, "There is no such page.") }
    // A runbook's name redirects to its latest run, so that the address can be bookmarked.
    let summary = try await store.find(path[1])
    if summary.id != path[1] {
      let place = ["run", summary.id] + path.dropFirst(2)
      return redirect(to: Markup.address(place, query: visit.request.query))
    }
    switch path.dropFirst(2).first {
    case nil: return try await run(summary, visit)
    case "events"?: return watch(summary.id, visit)
    case let name?: return try await more(name, of: summary, visit)
    }
  }

  private func write(_ visit: Visit) async throws -> HTTPResponse {
    let path = visit.request.path
    switch (path.first, path.count, path.last) {
    case ("run"?, 3, "answer"?): return try await answerQuestion(of: path[1], visit)
    case ("run"?, 3, "resume"?): return try await resume(path[1], visit)
    case ("start"?, 2, _): return try await start(path[1], visit)
    default: return text(404, "There is no such page.")
    }
  }
}

/// The pages.
extension PageServer {
  private func list(_ visit: Visit) async throws -> HTTPResponse {
    let filter = RunsPage.Filter(visit.request.query)
    var all: [RunSummary] = []
    for run in try await store.runs(limit: 1000) { all.append(try await detail(run)) }
    var fitting = all.filter(filter.fits)
    if !filter.host.isEmpty {
      var there: Set<String> = []
      for run in fitting {
        let hosts = try await store.bindings(of: run.id).flatMap(\.hosts)
        if hosts.contains(where: { $0.name == filter.host }) { there.insert(run.id) }
      }
      fitting.removeAll { !there.contains($0.id) }
    }
    let frame = frame(visit, title: visit.words.runs)
    let body = RunsPage.markup(
      fitting, of: all, filter, for: visit.reader, now: frame.now, clock: .local)
    return page(frame.page(body))
  }

  func detail(_ run: RunSummary) async throws(JournalError) -> RunSummary {
    if run.isOver { return run }
    if let known = detailed[run.id], known.events == run.eventCount {
      var run = run
      run.isWaiting = run.owner != nil && known.run.isWaiting
      run.isRollingBack = known.run.isRollingBack
      run.isDeadEnd = known.run.isDeadEnd
      return run
    }
    let run = try await store.detailed(run)
    detailed[run.id] = (run.eventCount, run)
    return run
  }

  private func run(_ summary: RunSummary, _ visit: Visit) async throws -> HTTPResponse {
    let facts = try await facts(of: summary.id)
    let parts = facts.parts(for: visit.reader, hasClocks: false)
    var frame = frame(visit, title: summary.title ?? summary.runbook)
    frame.stream = (Markup.address("run", summary.id, "events"), facts.event)
    let body = RunPage.body(
      parts, of: summary.id, title: frame.title, note: visit.request.query["note"] ?? "",
      language: visit.language)
    return page(frame.page(personal(body, visit)))
  }

  /// The refreshed view of a run, shared by everyone who watches it.
  func facts(of run: String) async throws -> WatchedFacts {
    let now = clock.now()
    watched = watched.filter { now.milliseconds - $0.value.readAt.milliseconds < 60_000 }
    var facts = watched[run]
    if facts == nil {
      facts = try await WatchedFacts(run, in: store, commands: common.commands)
      // Another request may have created it during the `await`.
      facts = watched[run] ?? facts
    }
    guard let facts else { throw JournalError.noSuchRun(run, suggestions: []) }
    watched[run] = facts
    try await facts.refresh()
    return facts
  }

  func personal(_ markup: Markup, _ visit: Visit) -> Markup {
    markup.replacing(RunPage.token, with: "\(visit.guest.token)")
  }

  /// Streams the changes of a run's page as server-sent events. A message's id is the number of the last
  /// journal event, so a browser that reconnects up to date gets only later changes.
  private func watch(_ run: String, _ visit: Visit) -> HTTPResponse {
    let known = Int(visit.request.headers["last-event-id"] ?? visit.request.query["after"] ?? "")
    return HTTPResponse(
      200, headers: Self.security.merging(["Content-Type": "text/event-stream"]) { $1 },
      .stream { stream in await self.watch(run, visit, after: known ?? 0, stream) })
  }

  private func watch(_ run: String, _ visit: Visit, after known: Int, _ stream: HTTPStream) async {
    var sent: [String: Markup]?
    var saidAt = Timestamp(milliseconds: 0)
    while !Task.isCancelled {
      // On an error, end the stream. The page shows that and reconnects.
      guard let facts = try? await facts(of: run) else { return }
      let parts = facts.parts(for: visit.reader)
      if sent == nil { sent = facts.event == known && facts.summary.owner != nil ? parts : [:] }
      let changed = parts.filter { sent?[$0.key] != $0.value }
      let now = clock.now()
      if !changed.isEmpty || now.milliseconds - saidAt.milliseconds >= 5000 {
        // The invitation may have been revoked since the stream began.
        guard (try? guest(of: visit.request)) == visit.guest else { return }
        let message = Message(
          now: now, asOf: ClockText.local.time(now),
          parts: changed.mapValues { personal($0, visit).text })
        guard await stream.send(Array("id: \(facts.event)\ndata: \(message.text)\n\n".utf8)) else {
          return
        }
        sent = parts
        saidAt = now
      }
      await clock.sleep(until: now + WatchedFacts.pause)
    }
  }

  private struct Message {
    struct Parts: JSONWritable {
      var all: [String: String]
      func write(to json: inout JSONWriter) {
        json.object {
          for (id, markup) in all.sorted(by: { $0.key < $1.key }) { $0.fields((id, markup)) }
        }
      }
    }
    var now: Timestamp
    var asOf: String
    var parts: [String: String]

    var text: String {
      JSONWriter.text {
        $0.fields(("now", now.milliseconds), ("asOf", asOf), ("parts", Parts(all: parts)))
      }
    }
  }

  /// Handles a yes or no to an open question.
  private func answerQuestion(of run: String, _ visit: Visit) async throws -> HTTPResponse {
    let form = visit.request.form
    let summary = try await store.summary(of: run)
    let back = Markup.address("run", run)
    let state = try await store.state(of: run)
    let waiting = summary.isOver ? [] : state.questions
    guard let answer = form["answer"], ["yes", "no"].contains(answer),
      let task = waiting.first(where: { $0.description == form["task"] })
    else { return redirect(to: back + "?note=answered") }
    guard state.mayAnswer(task.step, visit.guest.name, isKnown: true) else {
      return redirect(to: back + "?note=others")
    }
    let isApproved = answer == "yes"
    let said = String(
      (form["comment"] ?? "").replacing("\r\n", with: " ").prefix(ApproveCommand.longestComment))
    let comment = said.allSatisfy(\.isWhitespace) ? nil : said
    if summary.owner != nil {
      let request = OwnerRequest(store: store, run: run, patience: 10_000)
      let kind: OperatorRequest.Kind =
        isApproved
        ? .approve(task.instance, comment: comment) : .deny(task.instance, comment: comment)
      switch try await request.make(kind, by: visit.guest.name) {
      case .taken: return redirect(to: back)
      case .refused: return redirect(to: back + "?note=answered")
      case .none: return redirect(to: back + "?note=late")
      case .ownerLeft: break
      }
    }
    // No process drives the run: record the answer directly in the journal.
    let isKept = try await RunSession.answer(
      task.instance, of: run, isApproved: isApproved, comment: comment, by: visit.guest.name,
      in: store)
    return redirect(to: back + (isKept ? "" : "?note=answered"))
  }
}

/// Authentication, and the headers of every response.
extension PageServer {
  /// Whether a `Host` header is ours. An IP address is always safe; an attacker can point a DNS name here.
  private func isOurs(_ host: String) -> Bool {
    if host.hasPrefix("[") { return true }
    let name = host.split(separator: ":").first.map { $0.lowercased() } ?? ""
    let isNumeric = name.split(separator: ".").allSatisfy { UInt8($0) != nil }
    return isNumeric && !name.isEmpty || name == "localhost" || name == options.name
  }

  /// Authenticates a request by an invitation's secret, or by the header of the trusted proxy.
  private func guest(of request: HTTPRequest) throws(CommandError) -> Invitations.Guest? {
    let invitations = try Invitations(state: common.location.state)
    if let proxy = options.proxy, request.peer == proxy.address {
      // If the header occurs twice, one of them is not from the proxy.
      guard let name = request.headers[proxy.header], !name.isEmpty,
        !request.repeated.contains(proxy.header)
      else { return nil }
      return invitations.known(name)
    }
    // Any other authorization scheme is meant for a proxy.
    if let value = request.headers["authorization"], value.hasPrefix("Bearer ") {
      return invitations.guest(secret: String(value.dropFirst(7)))
    }
    return request.cookie(Self.cookie(request.headers["host"] ?? "")).flatMap(invitations.guest)
  }

  /// The cookie's name. It includes the port, because browsers send a cookie to every port of a machine.
  private static func cookie(_ host: String) -> String {
    "reprise-" + (host.split(separator: ":").last ?? "").filter(\.isNumber)
  }

  private func enter(_ secret: String, _ host: String) -> HTTPResponse {
    guard let guest = try? Invitations(state: common.location.state).guest(secret: secret) else {
      return stranger(.en)
    }
    // Lax: a link in a chat opens the page, and a form of another site brings no cookie.
    return redirect(
      to: "/",
      cookie:
        "\(Self.cookie(host))=\(guest.secret); Path=/; HttpOnly; SameSite=Lax; Max-Age=31536000")
  }

  private func stranger(_ language: ReportWords.Language) -> HTTPResponse {
    var frame = PageFrame(language: language, title: "reprise", now: clock.now(), clock: .local)
    frame.person = ""
    return page(frame.page(RunsPage.forStrangers(language)), status: 401)
  }

  private static func language(of request: HTTPRequest) -> ReportWords.Language {
    request.cookie("reprise-language").flatMap(ReportWords.Language.init(rawValue:))
      ?? (request.headers["accept-language"]?.hasPrefix("fr") ?? false ? .fr : .en)
  }

  func frame(_ visit: Visit, title: String) -> PageFrame {
    var frame = PageFrame(
      language: visit.language, title: title, now: clock.now(), clock: .local)
    frame.person = visit.guest.name
    frame.place = Markup.address(visit.request.path, query: visit.request.query)
    return frame
  }

  func page(_ markup: Markup, status: Int = 200) -> HTTPResponse {
    HTTPResponse(
      status, headers: Self.security.merging(["Content-Type": "text/html; charset=utf-8"]) { $1 },
      .bytes(Array(markup.text.utf8)))
  }

  func text(_ status: Int, _ text: String) -> HTTPResponse {
    HTTPResponse(
      status, headers: Self.security.merging(["Content-Type": "text/plain; charset=utf-8"]) { $1 },
      .bytes(Array((text.hasSuffix("\n") ? text : text + "\n").utf8)))
  }

  func redirect(to place: String, cookie: String? = nil) -> HTTPResponse {
    var headers = Self.security
    headers["Location"] = place
    headers["Set-Cookie"] = cookie
    return HTTPResponse(303, headers: headers)
  }

  /// The address of an asset changes with its content, so it can be cached forever.
  private func asset(_ bytes: [UInt8], _ type: String) -> HTTPResponse {
    var headers = Self.security
    headers["Content-Type"] = type + "; charset=utf-8"
    headers["Cache-Control"] = "public, max-age=31536000, immutable"
    return HTTPResponse(200, headers: headers, .bytes(bytes))
  }

  /// Forbids external resources, inline scripts and styles, and embedding in a frame.
  static let security = [
    "Content-Security-Policy":
      "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; "
      + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    "X-Content-Type-Options": "nosniff", "Referrer-Policy": "same-origin",
    "Cross-Origin-Opener-Policy": "same-origin", "Cross-Origin-Resource-Policy": "same-origin",
    "Cache-Control": "no-store",
  ]
}
