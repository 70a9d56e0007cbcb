import HTTPTypes
import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport

/// Listing runbooks, previewing them and starting them.
@MainActor struct StartAPI {
  let runs: RunCache
  let launcher: RunLauncher

  func register(on routes: RouterGroup<Visit>) {
    routes.get("runbooks") { try await list($1) }
    routes.post("plans") { try await preview($1) }
    routes.post("runs") { try await start($0, $1) }
    routes.post("alertmanager") { try await alert($1) }
  }

  private func list(_ visit: Visit) throws -> Response {
    try Paging(visit).page(of: launcher.catalog.names(for: visit.guest, role: .view)) { name in
      let (directory, file) = try RunbookDirectory.find(name, in: launcher.runbooks.path)
      var listing = RunbookListing(name, file, try directory.compile(file), isForGuest: true)
      listing.environments =
        launcher.catalog.identities(of: name, for: visit.guest, role: .view).compactMap(
          \.environment
        )
        .unlessEmpty
      return listing
    }
  }

  private func preview(_ visit: Visit) async throws -> Response {
    let body = try JSONBody(
      visit,
      fields: [
        "runbook", "environment", "inputs", "secrets", "limit", "only", "skip", "startAt",
        "override",
      ])
    let asked = try request(body, visit)
    let preview = try await launcher.forecast(asked, asJSON: true)
    let done = preview.program
    let statuses: [ExitStatus] = [.done, .failed, .unreachable]
    guard statuses.map(\.rawValue).contains(done.exitStatus) else {
      throw RunLauncher.Refusal(status: done.exitStatus, reason: done.errors, misuse: asked.misuse)
    }
    return Paging.page(
      done.lines.map(String.init), next: nil, digest: preview.digest?.description,
      warning: await runs.warning(for: asked.identity, to: visit.guest))
  }

  private func start(_ http: Request, _ visit: Visit) async throws -> Response {
    let key = http.header("Idempotency-Key") ?? StartPage.once
    guard (1...Limits.idempotencyKeyCharacters).contains(key.count) else {
      throw JSONBody.invalid(
        "`Idempotency-Key` must have 1 to \(Limits.idempotencyKeyCharacters) characters.")
    }
    let body = try JSONBody(
      visit,
      fields: [
        "runbook", "environment", "inputs", "secrets", "limit", "only", "skip", "startAt",
        "override", "digest", "reason", "at",
      ])
    let digest = try body.string("digest").map { text in
      guard let digest = PreviewDigest(argument: text) else {
        throw JSONBody.invalid("`digest` must be the one that `/plans` has returned.")
      }
      return digest
    }
    let time: String? = try body.string("at")
    if let time, StartTime(argument: time)?.isAbsolute != true {
      throw JSONBody.invalid("`at` must be \"window\", or a time such as 2027-03-01T02:00:00Z.")
    }
    return try await start(
      request(body, visit), previewed: digest, reason: body.string("reason"), at: time,
      key: ["api", key],
      visit)
  }

  /// Alertmanager's webhook can't choose its body or send a key, so the query names the runbook and the
  /// alert is the key.
  private func alert(_ visit: Visit) async throws -> Response {
    var inputs: [String: String] = [:]
    for (field, value) in visit.query where !["runbook", "environment", "limit"].contains(field) {
      guard field.hasPrefix("input.") else {
        throw JSONBody.invalid(
          "Unknown parameter; expected runbook, environment, limit or input.NAME.")
      }
      inputs[String(field.trimmingPrefix("input."))] = value
    }
    guard let name = visit.query["runbook"] else {
      throw JSONBody.invalid("The parameter `runbook` is required.")
    }
    let request = try launcher.request(
      for: RunIdentity(name, in: visit.query["environment"]), inputs: inputs,
      limit: limit(visit.query["limit"]), by: visit.guest)
    guard let alert = Alert.oldest(of: try JSONBody(visit, fields: nil).alerts(from: .alertmanager))
    else {
      return Response(status: .noContent)
    }
    return try await start(
      request, previewed: nil, reason: "alert: " + alert.summary,
      key: ["alert"] + alert.episode + request.words, visit)
  }

  private func start(
    _ request: RunLauncher.Request, previewed: PreviewDigest?, reason: String? = nil,
    at time: String? = nil, key: [String], _ visit: Visit
  ) async throws
    -> Response
  {
    let (id, isNew) = try await launcher.start(
      request, previewed: previewed, reason: reason, at: time, as: visit.guest.name,
      idempotencyKey: key)
    var run = try await RunResource(id, in: runs, for: visit.guest)
    if isNew { run.warning = await runs.warning(for: request.identity, to: visit.guest, but: id) }
    return try Response.json(run, status: isNew ? .created : .ok)
      .with(.location, Markup.address("api", "v1", "runs", id))
  }

  private func request(_ body: JSONBody, _ visit: Visit) throws -> RunLauncher.Request {
    try launcher.request(
      for: RunIdentity(body.required("runbook"), in: body.string("environment")),
      inputs: body.scalars("inputs"), secrets: body.scalars("secrets"),
      limit: limit(body.string("limit")),
      steps: StepSelection(
        only: body.strings("only"), skip: body.strings("skip"), startAt: body.string("startAt")),
      overriding: body.overrides(of: "run"), by: visit.guest)
  }

  /// A script's unset variable must not mean all hosts.
  private func limit(_ text: String?) throws -> String? {
    if text == "" { throw JSONBody.invalid("`limit` names no host.") }
    return text
  }
}
