import RunbookCore

/// The JSON of an event, as stored in the journal and printed by `history --events --json`.
///
/// One object for each event. `event` is the name of its case; the other fields are named beside
/// the cases in `fields(of:)`, and these rules hold for all of them:
///
/// - A `host` that is missing (or null in a list) is the machine that runs the engine; a `batch`
///   that is missing is empty; any other optional field is left out where it has no value.
/// - Times are milliseconds since 1970 in UTC, durations milliseconds, sizes and offsets bytes.
/// - Bytes that a program printed are a string where they are UTF-8, else `{"base64":"…"}`.
/// - A reader ignores unknown fields. An unknown event, state or reason means that a newer version wrote it.
/// - `adjustments` lists what was decided together with the event; see `Adjustment`.
/// - Events are written in one shape. `OldEvents` converts the shapes of earlier releases as they are read.
///
/// Example:
///
///     {"event":"attemptStarted","task":{"step":"precheck/xfs","host":"db-1"},
///      "attempt":{"key":"t12-1","number":1,"purpose":"forward"}}
package enum EventCoding {
  /// The bytes of `event`, the same for equal events.
  package static func encode(_ event: Event, _ adjustments: [Adjustment]? = nil) -> [UInt8] {
    var json = JSONWriter()
    json.object {
      $0.fields(of: event)
      $0.fields(("adjustments", adjustments))
    }
    return json.bytes
  }

  /// The event in `bytes`.
  ///
  /// - Throws: `unknown` if a newer version wrote the event, `malformed` for damaged bytes.
  package static func decode(_ bytes: some Collection<UInt8>) throws(EventCodingError) -> Event {
    try Array(bytes).withUnsafeBytes { bytes in
      Result { () throws(EventCodingError) in try decode(buffer: bytes) }
    }.get()
  }

  static func decode(buffer: UnsafeRawBufferPointer) throws(EventCodingError) -> Event {
    try fact(in: buffer, at: Timestamp(milliseconds: 0)).event
  }

  static func fact(in buffer: UnsafeRawBufferPointer, at time: Timestamp) throws(EventCodingError) -> Fact {
    do {
      return try JSONReader.read(buffer) {
        let json = try Fields($0, of: "event")
        return try Fact(time: time, event: Event(json), adjustments: json("adjustments"))
      }
    } catch let error as EventCodingError {
      throw error
    } catch let error as JSONSyntaxError {
      throw .malformed("\(error.reason) at byte \(error.offset)")
    } catch {
      throw .malformed("\(error)")
    }
  }
}

/// Why bytes are not an event.
package enum EventCodingError: Error, Hashable, Sendable {
  /// `what` (an event, a failure, …) has a name that this version does not know.
  case unknown(what: String, name: String)
  case malformed(String)
}

extension Event {
  init(_ json: Fields) throws(EventCodingError) {
    let name: String = try json("event")
    // Cases are tried in order, so the events of every task come first.
    switch name {
    case "attemptStarted": self = try .attemptStarted(json("task"), json("attempt"))
    case "exchangeEnded":
      self = try .exchangeEnded(
        key: json("key"), json("end"), mayLackOutput: json("mayLackOutput"))
    case "taskEnded": self = try .taskEnded(json("task"), json("outcome"))
    case "outputReceived":
      self = try .outputReceived(
        key: json("key"), json("stream"), generation: json.count("generation"),
        offset: json.count("offset"), length: json.count("length"))
    case "probeAnswered":
      self = try .probeAnswered(
        key: json("key"), json("answer"), logOffset: json.count("logOffset"))
    case "runStarted":
      self = try .runStarted(RunDescription(json))
    case "ownerTook":
      let implied = try OldEvents.isStandby(json)
      self = try .ownerTook(
        epoch: json("epoch"), process: json("process"), operator: json("operator"),
        only: json("only"), isStandby: json("standby") ?? implied)
    case "ownerLeft": self = try .ownerLeft(StopReason(json))
    case "runEnded": self = try .runEnded(json("outcome"), without: json("without") ?? [])
    case "endingBegan":
      let outcome: RunOutcome? = try json("outcome")
      self = if let outcome { .endingBegan(.outcome(outcome)) } else { try .endingBegan(.stop(StopReason(json))) }
    case "backupsRemoved": self = try .backupsRemoved(json("tasks"), without: json("without") ?? [])
    case "runCopied": self = try .runCopied(to: json("to"))
    case "hostAbandoned": self = try .hostAbandoned(host: json("host"), by: json("by"))
    case "stopRequested": self = try .stopRequested(by: json("by"))
    case "cancelRequested": self = try .cancelRequested(by: json("by"))
    case "closeRequested": self = try .closeRequested(by: json("by"))
    case "placesResolved": self = try .placesResolved(json("places"))
    case "hostGreeted":
      self = try .hostGreeted(
        host: json("host"), bootID: json("bootID"), directoryID: json("directoryID"),
        freeBytes: json("freeBytes"))
    case "hostLost": self = try .hostLost(host: json("host"), reason: json("reason"))
    case "hostAwaited": self = try .hostAwaited(host: json("host"), reason: json("reason"), until: Timestamp(milliseconds: json("until")))
    case "hostNoLongerAwaited": self = try .hostNoLongerAwaited(host: json("host"))
    case "hostGivenUp":
      let implied = try OldEvents.giveUpCause(json)
      self = try .hostGivenUp(
        host: json("host"), reason: json("reason"), remedy: json("remedy"),
        cause: json("cause") ?? implied)
    case "scopeEntered": self = try .scopeEntered(json("scope"))
    case "scopeLeftOut": self = try .scopeLeftOut(json("scope"))
    case "stepLeftOut": self = try .stepLeftOut(json("step"))
    case "omitted": self = try .omitted(json("step"))
    case "stepStarted": self = try .stepStarted(json("step"), hosts: json("hosts"))
    case "stepFailed": self = try .stepFailed(json("step"), json("failure"))
    case "groupResolved":
      self = try .groupResolved(json("group"), batch: json("batch") ?? [], members: json("members"))
    case "itemsFixed":
      self = try .itemsFixed(json("block"), items: json("items"), body: json("body"))
    case "batchesFixed": self = try .batchesFixed(json("block"), batches: json("batches"))
    case "fileFixed":
      self = try .fileFixed(
        json("step"), path: json("path"),
        FileDigest(size: json.count("size"), sha256: json("sha256"), mode: json("mode")),
        batch: json("batch") ?? [])
    case "rollbackStarted": self = try .rollbackStarted(json("scope"))
    case "rollbackEnded": self = try .rollbackEnded(json("scope"), succeeded: json("succeeded"))
    case "secretsSealed":
      let (secrets, checks): ([SecretID], [Int]) = (try json("secrets"), try json("checks"))
      self = try .secretsSealed(
        key: json("key"),
        SecretSeal(
          salt: json("salt"), checks: Dictionary(zip(secrets, checks)) { first, _ in first }))
    case "outputSkipped":
      self = try .outputSkipped(
        key: json("key"), json("stream"), generation: json.count("generation"),
        offset: json.count("offset"), length: json.count("length"), reason: json("reason") ?? .limit
      )
    case "polled": self = try .polled(json("task"), json("end"), answers: json("answers"))
    case "retryScheduled":
      self = try .retryScheduled(
        json("task"), at: Timestamp(milliseconds: json("at")), after: json("after"))
    case "outputSet": self = try .outputSet(json("task"), name: json("name"), value: json("value"))
    case "outputHeld":
      self = try .outputHeld(json("task"), name: json("name"), check: json("check"))
    case "outputLost":
      self = try .outputLost(json("task"), name: json("name"), problem: json("problem"))
    case "outputUnreadable":
      self = try .outputUnreadable(json("task"), name: json("name"), problem: json("problem"))
    case "rollbackTaskEnded": self = try .rollbackTaskEnded(json("task"), json("outcome"))
    case "doubtRaised": self = try .doubtRaised(json("task"), json("doubt"))
    case "compared": self = try .compared(json("task"), json("end"), answers: json("answers"))
    case "rechecked": self = try .rechecked(json("task"), json("end"), answers: json("answers"))
    case "confirmed": self = try .confirmed(json("task"), by: json("by"), comment: json("comment"))
    case "denied": self = try .denied(json("task"), by: json("by"), comment: json("comment"))
    case "doubtSettled":
      self = try .doubtSettled(json("task"), json("decision"), by: json("by"))
    case "rollbackContinued": self = try .rollbackContinued(json("task"), undone: json("undone"))
    case "rollbackSkipped": self = try .rollbackSkipped(json("task"), by: json("by"))
    case "taskReopened": self = try .taskReopened(json("task"), by: json("by"))
    case "conditionReopened": self = try .conditionReopened(json("place"))
    case "locksTaken": self = try .locksTaken(json("names"))
    case "hostLocked": self = try .hostLocked(host: json("host"))
    case "hostUnlocked": self = try .hostUnlocked(host: json("host"), problem: json("problem"))
    case "hostLockRefused":
      self = try .hostLockRefused(host: json("host"), holder: json("holder"))
    case "adopted": self = try .adopted(Adoption(json))
    case "answered":
      self = try .answered(json("task"), name: json("name"), value: json("value"), by: json("by"))
    case "rediscovered":
      self = try .rediscovered(json("task"), name: json("name"), value: json("value"))
    case "roundBegun": self = try .roundBegun(json("task"), json("round"))
    case "questionAsked":
      self = try .questionAsked(json("task"), until: Timestamp(milliseconds: json("until")))
    case "refreshed":
      let (names, values): ([String], [Value]) = try (json("names"), json("values"))
      self = try .refreshed(json("task"), values: Dictionary(zip(names, values)) { $1 })
    case "rollbackHalted": self = try .rollbackHalted(json("scope"), at: json("point"))
    case "scopeReopened": self = try .scopeReopened(json("scope"))
    case "rewindStarted":
      let plan: String? = try json("plan")
      self = try .rewindStarted(
        Rewind(places: json("places"), kept: json("kept"), adoption: plan == nil ? nil : Adoption(json), by: json("by")))
    case "rewindEnded": self = .rewindEnded
    case "wentBack": self = try .wentBack(repeating: json("steps"))
    case "resultsKept": self = try .resultsKept(from: json("places"), files: json("files") ?? [])
    case "taskReinstated": self = try .taskReinstated(json("task"))
    case "taskLifted": self = try .taskLifted(json("task"))
    case "checksRetried": self = try .checksRetried(json("task"), by: json("by"))
    case "noReturnOverridden": self = try .noReturnOverridden(by: json("by"), file: json("file"))
    case "originalKept": self = try .originalKept(mark: json("mark"), by: json("by"))
    case "stepsWaived": self = try .stepsWaived(json("steps"), by: json("by"))
    case "overridden": self = try .overridden(json("safeguard"), by: json("by"))
    case "filesRead":
      let (paths, checksums): ([String], [String]) = try (json("paths"), json("checksums"))
      self = try .filesRead(Dictionary(zip(paths, checksums)) { $1 }, json("for"))
    case "waitEnded": self = .waitEnded
    case "approvalLapsed": self = try .approvalLapsed(json("task"))
    case "annotated": self = try .annotated(Annotation(json))
    default: self = try OldEvents.event(name, json)
    }
  }
}

extension JSONWriter {
  mutating func fields(of event: Event) {
    switch event {
    case .runStarted(let run):
      fields(("event", "runStarted"))
      fields(of: run)
    case .ownerTook(let epoch, let process, let name, let only, let isStandby):
      fields(
        ("event", "ownerTook"), ("epoch", epoch), ("process", process), ("operator", name),
        ("only", only), ("standby", isStandby))
    case .ownerLeft(let reason):
      fields(("event", "ownerLeft"))
      fields(of: reason)
    case .endingBegan(.outcome(let outcome)): fields(("event", "endingBegan"), ("outcome", outcome))
    case .endingBegan(.stop(let reason)):
      fields(("event", "endingBegan"))
      fields(of: reason)
    case .runEnded(let outcome, let hosts):
      fields(("event", "runEnded"), ("outcome", outcome), ("without", hosts.unlessEmpty))
    case .retired(let stored, _):
      fields(("event", stored["event"]))
      for (key, text) in stored.sorted(by: <) where key != "event" { fields((key, text)) }
    case .backupsRemoved(let tasks, let hosts):
      fields(("event", "backupsRemoved"), ("tasks", tasks), ("without", hosts.unlessEmpty))
    case .runCopied(let place): fields(("event", "runCopied"), ("to", place))
    case .hostAbandoned(let host, let by):
      fields(("event", "hostAbandoned"), ("host", host), ("by", by))
    case .stopRequested(let by): fields(("event", "stopRequested"), ("by", by))
    case .cancelRequested(let by): fields(("event", "cancelRequested"), ("by", by))
    case .closeRequested(let by): fields(("event", "closeRequested"), ("by", by))
    case .placesResolved(let hosts): fields(("event", "placesResolved"), ("places", hosts))
    case .hostGreeted(let host, let bootID, let directoryID, let freeBytes):
      fields(
        ("event", "hostGreeted"), ("host", host), ("bootID", bootID), ("directoryID", directoryID),
        ("freeBytes", freeBytes))
    case .hostLost(let host, let reason):
      fields(("event", "hostLost"), ("host", host), ("reason", reason))
    case .hostAwaited(let host, let reason, let until):
      fields(("event", "hostAwaited"), ("host", host), ("reason", reason), ("until", until.milliseconds))
    case .hostNoLongerAwaited(let host): fields(("event", "hostNoLongerAwaited"), ("host", host))
    case .hostGivenUp(let host, let reason, let remedy, let cause):
      fields(
        ("event", "hostGivenUp"), ("host", host), ("reason", reason), ("remedy", remedy),
        ("cause", cause))
    case .scopeEntered(let scope): fields(("event", "scopeEntered"), ("scope", scope))
    case .scopeLeftOut(let scope): fields(("event", "scopeLeftOut"), ("scope", scope))
    case .stepLeftOut(let step): fields(("event", "stepLeftOut"), ("step", step))
    case .omitted(let step): fields(("event", "omitted"), ("step", step))
    case .stepStarted(let step, let hosts):
      fields(("event", "stepStarted"), ("step", step), ("hosts", hosts))
    case .stepFailed(let step, let failure):
      fields(("event", "stepFailed"), ("step", step), ("failure", failure))
    case .groupResolved(let group, let batch, let members):
      fields(
        ("event", "groupResolved"), ("group", group), ("batch", batch.unlessEmpty),
        ("members", members))
    case .itemsFixed(let block, let items, let body):
      fields(("event", "itemsFixed"), ("block", block), ("items", items), ("body", body))
    case .batchesFixed(let block, let batches):
      fields(("event", "batchesFixed"), ("block", block), ("batches", batches))
    case .fileFixed(let step, let path, let digest, let batch):
      fields(
        ("event", "fileFixed"), ("step", step), ("path", path), ("size", digest.size),
        ("sha256", digest.sha256), ("mode", digest.mode), ("batch", batch.unlessEmpty))
    case .rollbackStarted(let scope): fields(("event", "rollbackStarted"), ("scope", scope))
    case .rollbackEnded(let scope, let succeeded):
      fields(("event", "rollbackEnded"), ("scope", scope), ("succeeded", succeeded))
    case .attemptStarted(let task, let attempt):
      fields(("event", "attemptStarted"), ("task", task), ("attempt", attempt))
    case .secretsSealed(let key, let seal):
      let secrets = seal.checks.keys.sorted()
      fields(
        ("event", "secretsSealed"), ("key", key), ("salt", seal.salt), ("secrets", secrets),
        ("checks", secrets.compactMap { seal.checks[$0] }))
    case .outputReceived(let key, let stream, let generation, let offset, let length):
      fields(
        ("event", "outputReceived"), ("key", key), ("stream", stream), ("generation", generation),
        ("offset", offset), ("length", length))
    case .outputSkipped(let key, let stream, let generation, let offset, let length, let reason):
      fields(
        ("event", "outputSkipped"), ("key", key), ("stream", stream), ("generation", generation),
        ("offset", offset), ("length", length), ("reason", reason))
    case .probeAnswered(let key, let answer, let logOffset):
      fields(("event", "probeAnswered"), ("key", key), ("answer", answer), ("logOffset", logOffset))
    case .exchangeEnded(let key, let end, let mayLackOutput):
      fields(
        ("event", "exchangeEnded"), ("key", key), ("end", end), ("mayLackOutput", mayLackOutput))
    case .polled(let task, let end, let answers):
      fields(("event", "polled"), ("task", task), ("end", end), ("answers", answers))
    case .retryScheduled(let task, let time, let failure):
      fields(
        ("event", "retryScheduled"), ("task", task), ("at", time.milliseconds), ("after", failure))
    case .outputSet(let task, let name, let value):
      fields(("event", "outputSet"), ("task", task), ("name", name), ("value", value))
    case .outputHeld(let task, let name, let check):
      fields(("event", "outputHeld"), ("task", task), ("name", name), ("check", check))
    case .outputLost(let task, let name, let problem):
      fields(("event", "outputLost"), ("task", task), ("name", name), ("problem", problem))
    case .outputUnreadable(let task, let name, let problem):
      fields(("event", "outputUnreadable"), ("task", task), ("name", name), ("problem", problem))
    case .taskEnded(let task, let outcome):
      fields(("event", "taskEnded"), ("task", task), ("outcome", outcome))
    case .rollbackTaskEnded(let task, let outcome):
      fields(("event", "rollbackTaskEnded"), ("task", task), ("outcome", outcome))
    case .doubtRaised(let task, let doubt):
      fields(("event", "doubtRaised"), ("task", task), ("doubt", doubt))
    case .compared(let task, let end, let answers):
      fields(("event", "compared"), ("task", task), ("end", end), ("answers", answers))
    case .rechecked(let task, let end, let answers):
      fields(("event", "rechecked"), ("task", task), ("end", end), ("answers", answers))
    case .confirmed(let task, let by, let comment):
      fields(("event", "confirmed"), ("task", task), ("by", by), ("comment", comment))
    case .denied(let task, let by, let comment):
      fields(("event", "denied"), ("task", task), ("by", by), ("comment", comment))
    case .doubtSettled(let task, let decision, let by):
      fields(("event", "doubtSettled"), ("task", task), ("decision", decision), ("by", by))
    case .rollbackContinued(let task, let undone):
      fields(("event", "rollbackContinued"), ("task", task), ("undone", undone))
    case .rollbackSkipped(let task, let by):
      fields(("event", "rollbackSkipped"), ("task", task), ("by", by))
    case .taskReopened(let task, let by):
      fields(("event", "taskReopened"), ("task", task), ("by", by))
    case .conditionReopened(let place):
      fields(("event", "conditionReopened"), ("place", place))
    case .locksTaken(let names): fields(("event", "locksTaken"), ("names", names))
    case .hostLocked(let host): fields(("event", "hostLocked"), ("host", host))
    case .hostUnlocked(let host, let problem):
      fields(("event", "hostUnlocked"), ("host", host), ("problem", problem))
    case .hostLockRefused(let host, let holder):
      fields(("event", "hostLockRefused"), ("host", host), ("holder", holder))
    case .answered(let task, let name, let value, let by):
      fields(("event", "answered"), ("task", task), ("name", name), ("value", value), ("by", by))
    case .rediscovered(let task, let name, let value):
      fields(("event", "rediscovered"), ("task", task), ("name", name), ("value", value))
    case .roundBegun(let task, let round): fields(("event", "roundBegun"), ("task", task), ("round", round))
    case .questionAsked(let task, let deadline):
      fields(("event", "questionAsked"), ("task", task), ("until", deadline.milliseconds))
    case .refreshed(let task, let values):
      let pairs = values.sorted { $0.key < $1.key }
      fields(("event", "refreshed"), ("task", task), ("names", pairs.map(\.key)), ("values", pairs.map(\.value)))
    case .rollbackHalted(let scope, let point):
      fields(("event", "rollbackHalted"), ("scope", scope), ("point", point))
    case .scopeReopened(let scope): fields(("event", "scopeReopened"), ("scope", scope))
    case .rewindStarted(let rewind):
      fields(("event", "rewindStarted"), ("places", rewind.places), ("kept", rewind.kept))
      guard let adoption = rewind.adoption else { return fields(("by", rewind.by)) }
      fields(of: adoption)
      fields(of: adoption.provenance)
    case .rewindEnded: fields(("event", "rewindEnded"))
    case .wentBack(let steps): fields(("event", "wentBack"), ("steps", steps))
    case .resultsKept(let places, let files):
      fields(("event", "resultsKept"), ("places", places), ("files", files.unlessEmpty))
    case .taskReinstated(let task): fields(("event", "taskReinstated"), ("task", task))
    case .taskLifted(let task): fields(("event", "taskLifted"), ("task", task))
    case .checksRetried(let task, let by): fields(("event", "checksRetried"), ("task", task), ("by", by))
    case .noReturnOverridden(let by, let file):
      fields(("event", "noReturnOverridden"), ("by", by), ("file", file))
    case .originalKept(let mark, let by): fields(("event", "originalKept"), ("mark", mark), ("by", by))
    case .stepsWaived(let steps, let by): fields(("event", "stepsWaived"), ("steps", steps), ("by", by))
    case .overridden(let safeguard, let by): fields(("event", "overridden"), ("safeguard", safeguard), ("by", by))
    case .filesRead(let checksums, let reading):
      let pairs = checksums.sorted { $0.key < $1.key }
      fields(("event", "filesRead"), ("for", reading), ("paths", pairs.map(\.key)), ("checksums", pairs.map(\.value)))
    case .annotated(let annotation):
      fields(("event", "annotated"))
      fields(of: annotation)
    case .waitEnded: fields(("event", "waitEnded"))
    case .approvalLapsed(let task): fields(("event", "approvalLapsed"), ("task", task))
    case .adopted(let adoption):
      fields(("event", "adopted"))
      fields(of: adoption)
      fields(of: adoption.provenance)
    }
  }
}

extension EventCoding {
  /// The event without the credentials and private code that only the journal may hold.
  package static func shown(_ event: Event) -> Event {
    switch event {
    case .adopted(let adoption): return .adopted(adoption.withoutConfiguration)
    case .rewindStarted(var rewind):
      rewind.adoption = rewind.adoption?.withoutConfiguration
      return .rewindStarted(rewind)
    default: return event
    }
  }

  /// An event as one line of `history --events --json`, without the line's end: the event's own
  /// object with `run`, `sequence` and `time` (RFC 3339, UTC) before its fields.
  package static func line(run: String, sequence: Int, _ fact: Fact) -> [UInt8] {
    var json = JSONWriter()
    json.object {
      // `runStarted` already has a `run` field.
      if case .runStarted = fact.event {} else { $0.fields(("run", run)) }
      let time: Timestamp = if case .annotated(let annotation) = fact.event { annotation.time } else { fact.time }
      $0.fields(("sequence", sequence), ("time", time.rfc3339))
      $0.fields(of: shown(fact.event))
      $0.fields(("adjustments", fact.adjustments))
    }
    return json.bytes
  }
}
