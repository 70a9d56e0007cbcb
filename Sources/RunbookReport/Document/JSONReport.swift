import RunbookCore

/// A run as one JSON object on one line, its times in RFC 3339 UTC; see `docs/json.md`.
package enum JSONReport {
  /// - Parameter words: the language of the `text` fields; states and kinds are never translated.
  package static func render(_ document: RunDocument, _ words: ReportWords) -> String {
    let changed = document.situation.stillChanged
    let text = JSONWriter.text {
      $0.fields(
        ("run", document.description.id), ("runbook", document.description.runbook),
        ("listedName", document.description.listedName), ("environment", document.description.environment),
        ("commit", document.description.provenance?.commit), ("modified", document.description.provenance?.isModified),
        ("title", document.description.title), ("operator", document.description.operator),
        ("machine", document.description.machine), ("state", state(of: document)),
        ("text", words.status(document)), ("started", document.started?.rfc3339),
        ("ended", document.ended?.rfc3339), ("hosts", document.hosts),
        ("limit", document.description.limit.unlessEmpty), ("owners", document.owners),
        ("events", document.events), ("chainHead", document.chainHead),
        ("tasks", document.rows.map { Task(row: $0, words: words) }), ("checks", document.checks),
        ("outputs", document.outputs), ("decisions", document.decisions),
        ("inputs", document.inputs), ("leftBehind", document.situation.leftBehind.unlessEmpty),
        ("skippedByLimit", document.situation.skippedByLimit.unlessEmpty),
        ("notSelected", document.situation.notSelected.unlessEmpty),
        ("survivors", changed.survivors.map(Survivors.init).unlessEmpty),
        ("notUndoneYet", changed.temporary.map(\.description).unlessEmpty),
        ("notAppliedYet", changed.unapplied.map(\.description).unlessEmpty),
        ("fromBeforeCorrection", changed.outdated.map(\.description).unlessEmpty),
        ("undoneAcrossVersions", changed.mixed.map(\.description).unlessEmpty),
        ("leftHalfDone", changed.dropped.map(\.description).unlessEmpty),
        ("partlyUndone", changed.remainders.map(\.task.description).withoutRepeats.unlessEmpty),
        ("incident", document.isTroubled ? document.incident(words).entries.unlessEmpty : nil),
        ("notReached", document.rollouts.flatMap(\.notReached).unlessEmpty),
        ("result", document.situation.result))
    }
    return text + "\n"
  }

  private struct Survivors: JSONWritable {
    let task: TaskID
    let processes: [String]

    func write(to json: inout JSONWriter) {
      json.object { $0.fields(("task", task.description), ("processes", processes)) }
    }
  }

  private static func state(of document: RunDocument) -> String {
    if let outcome = document.outcome { return document.description.notStarted?.kind.rawValue ?? outcome.rawValue }
    if document.stopped != nil { return "stopped" }
    return document.isInterrupted ? "interrupted" : "running"
  }

  private struct Task: JSONWritable {
    var row: RunDocument.TaskRow
    var words: ReportWords

    func write(to json: inout JSONWriter) {
      json.object {
        $0.name(row.task)
        $0.fields(
          ("title", row.title), ("state", word(row.isUnchanged ? .done : row.state)), ("text", words.state(of: row)),
          ("started", row.started?.rfc3339), ("ended", row.ended?.rfc3339),
          ("durationMilliseconds", row.length), ("attempts", row.attempts),
          ("exitStatus", row.exitStatus), ("rollback", row.undo.map(word)),
          ("noRollback", row.noRollback), ("items", row.items.unlessEmpty),
          ("outputNotKept", row.outputNotKept > 0 ? row.outputNotKept : nil),
          ("isUnchanged", row.isUnchanged ? true : nil))
      }
    }
  }

  fileprivate static func word(_ state: RunDocument.RowState) -> String {
    switch state {
    case .toCome, .notReached: "toCome"
    case .running, .unwatched: "running"
    case .waiting: "waiting"
    case .doubt: "inDoubt"
    case .done: "done"
    case .satisfied: "satisfied"
    case .byCheck: "doneByCheck"
    case .accepted: "accepted"
    case .failed: "failed"
    case .leftOut: "leftOut"
    case .abandoned: "abandoned"
    }
  }
}

extension RunDocument.CheckRow: JSONWritable {
  package func write(to json: inout JSONWriter) {
    json.object {
      $0.name(task)
      $0.fields(
        ("stage", stage.rawValue), ("check", text), ("answer", answer.rawValue),
        ("exitStatus", status),
        ("found", found))
    }
  }
}

extension StatedResult: JSONWritable {
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("text", text), ("isOutdated", isOutdated)) }
  }
}

extension RunDocument.OutputRow: JSONWritable {
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("step", step), ("host", host), ("name", name), ("value", value)) }
  }
}

extension RunDocument.Decision: JSONWritable {
  package func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(("time", time.rfc3339), ("decision", "\(kind)"))
      if let task { $0.name(task) }
      $0.fields(("by", by), ("comment", comment))
    }
  }
}

extension JSONWriter {
  /// The fields that name a task.
  package mutating func name(_ task: TaskID) {
    fields(("step", task.step), ("host", task.host), ("delegate", task.target.delegate), ("batch", task.batch.unlessEmpty))
  }
}
