import FoundationEssentials
import HTTPTypes
import Hummingbird
import NIOCore
import RunbookCore
import RunbookReport
import RunbookSystem

/// Streams the changes of a run's page as server-sent events. A message's id is the number of the
/// last journal event, so a browser that reconnects gets only what it has missed.
struct EventRoutes {
  /// The message that `page.js` applies.
  private struct PageUpdate: Encodable {
    let now: Int
    let asOf: String
    /// New markup, by element id.
    let parts: [String: String]
  }

  let runs: RunCache
  let authenticator: Authenticator

  private static let heartbeatMilliseconds: Int = 5000

  func register(on routes: RouterGroup<Visit>) {
    routes.get("events") { request, visit in
      // The body is written after the request's task-local values are gone.
      let root = Markup.root.get()
      let body = ResponseBody { writer in
        try await Markup.root.withValue(root) { try await stream(request, visit, to: &writer) }
      }
      var headers: HTTPFields = [.contentType: "text/event-stream"]
      // Without this, nginx holds events back until its buffer is full.
      if let name = HTTPField.Name("X-Accel-Buffering") { headers[name] = "no" }
      return Response(status: .ok, headers: headers, body: body)
    }
  }

  /// An error ends the stream; the page shows that and reconnects.
  private func stream(
    _ request: Request, _ visit: Visit, to writer: inout any ResponseBodyWriter
  ) async throws {
    let lastID = request.headers.first { $0.name.canonicalName == "last-event-id" }?.value
    let known = Int(lastID ?? visit.query["after"] ?? "") ?? 0
    let (clock, encoder) = (SystemClock(), JSONEncoder())
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    var sent: [String: Markup]?
    var sentAt = Timestamp(milliseconds: 0)
    while !Task.isCancelled {
      let (event, isDriven, parts) = try await snapshot(for: visit)
      let shown = sent ?? (event == known && isDriven ? parts : [:])
      let changed = parts.filter { shown[$0.key] != $0.value }
      let now = clock.now()
      if !changed.isEmpty || now >= sentAt + Self.heartbeatMilliseconds {
        // The invitation may have expired or been revoked since the stream began.
        let caller = try await authenticator.caller(of: request, from: visit.peer)
        guard caller?.guest == visit.guest else { break }
        let update = PageUpdate(
          now: now.milliseconds, asOf: visit.zone.clock.time(now),
          parts: changed.mapValues { visit.personalized($0).text })
        let json = String(decoding: try encoder.encode(update), as: UTF8.self)
        try await writer.write(ByteBuffer(string: "id: \(event)\ndata: \(json)\n\n"))
        (sent, sentAt) = (parts, now)
      }
      await clock.sleep(until: now + WatchedFacts.pause)
    }
    try await writer.finish(nil)
  }

  @MainActor private func snapshot(
    for visit: Visit
  ) async throws -> (event: Int, isDriven: Bool, parts: [String: Markup]) {
    let run = try await runs.facts(of: visit.parameter("run"))
    let page = visit.query["page"].flatMap(LivePage.init(rawValue:)) ?? .overview
    if page == .overview { try await run.readIncident(in: visit.language) }
    // A takeover changes the page before it adds an event.
    let isDriven = run.summary.owner != nil && !run.summary.isBeingTakenOver(run.state)
    return (run.event, isDriven, run.parts(of: page, for: visit.reader(of: run.state)))
  }
}
