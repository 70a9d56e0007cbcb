import RunbookCore

/// Stored inline among the fields of `runStarted`.
extension RunDescription {
  init(_ json: Fields) throws(EventCodingError) {
    self = try RunDescription(
      id: json("run"), runbook: json("runbook"), title: json("title"), operator: json("operator"),
      machine: json("machine"), directory: json("directory"), inventory: json("inventory"),
      connection: json("connection") ?? [],
      startsInDirectory: json("startsInDirectory") ?? false, limit: json("limit") ?? [],
      place: json("place"), listedName: json("listedName"), startKey: json("startKey"))
    tag = try json("tag")
    reason = try json("startReason")
    environment = try json("environment")
    configuration = try json("configuration")
    provenance = try Provenance(json)
    let kind: NotStarted.Kind? = try json("notStarted")
    guard let kind else { return }
    let through: Int? = try json("through")
    notStarted = try NotStarted(
      kind, reason: json("reason"), through: through.map(Timestamp.init(milliseconds:)),
      isPlanned: json("planned") ?? false)
  }
}

extension NotStarted.Kind: JSONPart {}

extension Provenance {
  init?(_ json: Fields) throws(EventCodingError) {
    let commit: String? = try json("commit")
    guard let commit else { return nil }
    self = try Provenance(commit: commit, isModified: json("modified"))
  }
}

extension JSONWriter {
  mutating func fields(of run: RunDescription) {
    fields(
      ("run", run.id), ("runbook", run.runbook), ("title", run.title),
      ("operator", run.operator), ("machine", run.machine), ("directory", run.directory),
      ("inventory", run.inventory), ("connection", run.connection.unlessEmpty),
      ("startsInDirectory", run.startsInDirectory ? true : nil), ("limit", run.limit.unlessEmpty),
      ("place", run.place), ("listedName", run.listedName), ("startKey", run.startKey))
    fields(
      ("environment", run.environment), ("configuration", run.configuration), ("tag", run.tag),
      ("notStarted", run.notStarted?.kind.rawValue), ("reason", run.notStarted?.reason),
      ("through", run.notStarted?.through?.milliseconds),
      ("planned", run.notStarted?.isPlanned == true ? true : nil))
    fields(("startReason", run.reason))
    fields(of: run.provenance)
  }

  mutating func fields(of provenance: Provenance?) {
    fields(("commit", provenance?.commit), ("modified", provenance?.isModified))
  }
}
