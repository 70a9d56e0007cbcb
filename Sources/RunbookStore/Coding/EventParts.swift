import FoundationEssentials
import RunbookCore

/// `{"path":…,"batch":[…]}`
extension Instance: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    self = try Instance(json("path"), batch: json("batch") ?? [])
  }
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("path", path), ("batch", batch.unlessEmpty)) }
  }
}

/// `{"step":…,"host":…,"delegate":…,"batch":[…]}`
extension TaskID: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    self = try TaskID(json("step"), on: Target(json("host"), delegate: json("delegate")), batch: json("batch") ?? [])
  }
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("step", step), ("host", host), ("delegate", target.delegate), ("batch", batch.unlessEmpty)) }
  }
}

extension Attempt: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    self = try Attempt(key: json("key"), number: json.count("number"), purpose: json("purpose"))
  }
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("key", key), ("number", number), ("purpose", purpose)) }
  }
}

/// `{"type":"duration","value":1500}`
extension Value: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    switch try json("type") as ValueType {
    case .string: self = try .string(json("value"))
    case .int: self = try .int(json("value"))
    case .bool: self = try .bool(json("value"))
    case .list: self = try .list(json("value"))
    case .duration: self = try .duration(json("value"))
    }
  }
  package func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(("type", type))
      switch self {
      case .string(let text): $0.fields(("value", text))
      case .int(let number), .duration(let number): $0.fields(("value", number))
      case .bool(let truth): $0.fields(("value", truth))
      case .list(let items): $0.fields(("value", items))
      }
    }
  }
}

/// Stored inline among the event's fields: `reason`, plus the data of its case.
extension StopReason {
  init(_ json: Fields) throws(EventCodingError) {
    let name: String = try json("reason")
    switch name {
    case "detached": self = try OldEvents.wasAnswered(json) ? .answered : .detached
    case "answered": self = .answered
    case "rewound": self = .rewound
    case "blackout": self = try .blackout(Blackout(safeguards: json("safeguards"), reason: json("detail")))
    case "inDoubt": self = .inDoubt
    case "waitingForPerson": self = .waitingForPerson
    case "denied": self = .denied
    case "drifted": self = .drifted
    case "hostUnreachable": self = try .hostUnreachable(json("hosts"))
    case "stateUnusable":
      let implied = try OldEvents.isForgotten(json)
      self = try .stateUnusable(json("detail"), isForgotten: json("forgotten") ?? implied)
    case "lockHeld": self = try .lockHeld(host: json("host"), holder: json("holder"))
    case "superseded": self = .superseded
    case "queued": self = .queued
    case "deferred": self = try .deferred(until: Timestamp(milliseconds: json("until")))
    case "lacking": self = try .lacking(json("detail"))
    case "copied": self = try .copied(to: json("detail"))
    default: throw .unknown(what: "reason", name: name)
    }
  }
}

extension JSONWriter {
  mutating func fields(of reason: StopReason) {
    switch reason {
    case .detached: fields(("reason", "detached"))
    case .answered: fields(("reason", "answered"))
    case .rewound: fields(("reason", "rewound"))
    case .blackout(let blackout):
      fields(("reason", "blackout"), ("safeguards", blackout.safeguards), ("detail", blackout.reason))
    case .inDoubt: fields(("reason", "inDoubt"))
    case .waitingForPerson: fields(("reason", "waitingForPerson"))
    case .denied: fields(("reason", "denied"))
    case .drifted: fields(("reason", "drifted"))
    case .hostUnreachable(let hosts): fields(("reason", "hostUnreachable"), ("hosts", hosts))
    case .stateUnusable(let detail, let isForgotten):
      fields(("reason", "stateUnusable"), ("detail", detail), ("forgotten", isForgotten))
    case .lockHeld(let host, let holder):
      fields(("reason", "lockHeld"), ("host", host), ("holder", holder))
    case .superseded: fields(("reason", "superseded"))
    case .queued: fields(("reason", "queued"))
    case .deferred(let until): fields(("reason", "deferred"), ("until", until.milliseconds))
    case .lacking(let detail): fields(("reason", "lacking"), ("detail", detail))
    case .copied(let place): fields(("reason", "copied"), ("detail", place))
    }
  }
}

/// `{"outcome":"failed","failure":{…}}`, `{"outcome":"accepted","by":…}`
extension TaskOutcome: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    let name: String = try json("outcome")
    switch name {
    case "done": self = .done
    case "doneByCheck": self = .doneByCheck
    case "partlyUndone": self = .partlyUndone
    case "accepted": self = try .accepted(by: json("by"))
    case "satisfied": self = .satisfied
    case "abandoned": self = .abandoned
    case "failed": self = try .failed(json("failure"))
    default: throw .unknown(what: "outcome", name: name)
    }
  }
  package func write(to json: inout JSONWriter) {
    json.object {
      switch self {
      case .done: $0.fields(("outcome", "done"))
      case .partlyUndone: $0.fields(("outcome", "partlyUndone"))
      case .doneByCheck: $0.fields(("outcome", "doneByCheck"))
      case .accepted(let by): $0.fields(("outcome", "accepted"), ("by", by))
      case .satisfied: $0.fields(("outcome", "satisfied"))
      case .abandoned: $0.fields(("outcome", "abandoned"))
      case .failed(let failure): $0.fields(("outcome", "failed"), ("failure", failure))
      }
    }
  }
}

/// `{"failure":"check","number":2}`: `number` is the case's own value, counted from 0.
extension Failure: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    let name: String = try json("failure")
    switch name {
    case "require": self = try .require(json.count("number"))
    case "unlessCannotTell": self = try .unlessCannotTell(json.count("number"))
    case "action": self = try .action(status: json("status"), timedOut: json("timedOut"))
    case "check": self = try .check(json.count("number"))
    case "output": self = try .output(json("name"), json("reason"))
    case "notStarted":
      let reason: String = try json("reason")
      self = OldEvents.downloadProblem(in: reason).map(Failure.download) ?? .notStarted(reason)
    case "download": self = try .download(json("reason"))
    case "group": self = try .group(json("group"), json("reason"))
    case "unreachable": self = try .unreachable(json("reason"))
    case "cancelled": self = .cancelled
    case "unanswered": self = .unanswered
    case "unfinished": self = .unfinished
    default: throw .unknown(what: "failure", name: name)
    }
  }
  package func write(to json: inout JSONWriter) {
    json.object {
      switch self {
      case .require(let number): $0.fields(("failure", "require"), ("number", number))
      case .unlessCannotTell(let number):
        $0.fields(("failure", "unlessCannotTell"), ("number", number))
      case .action(let status, let timedOut):
        $0.fields(("failure", "action"), ("status", status), ("timedOut", timedOut))
      case .check(let number): $0.fields(("failure", "check"), ("number", number))
      case .output(let name, let reason):
        $0.fields(("failure", "output"), ("name", name), ("reason", reason))
      case .notStarted(let reason): $0.fields(("failure", "notStarted"), ("reason", reason))
      case .download(let reason): $0.fields(("failure", "download"), ("reason", reason))
      case .group(let group, let reason):
        $0.fields(("failure", "group"), ("group", group), ("reason", reason))
      case .unreachable(let reason): $0.fields(("failure", "unreachable"), ("reason", reason))
      case .cancelled: $0.fields(("failure", "cancelled"))
      case .unanswered: $0.fields(("failure", "unanswered"))
      case .unfinished: $0.fields(("failure", "unfinished"))
      }
    }
  }
}

/// Bytes that a program printed: a string where they are UTF-8, else `{"base64":"…"}`.
private struct Printed: JSONPart {
  let bytes: [UInt8]

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    if let text = json.string {
      bytes = Array(text.utf8)
    } else {
      guard let data = Data(base64Encoded: try Fields(json, of: key)("base64") as String) else {
        throw .malformed("\(key) is not base64")
      }
      bytes = [UInt8](data)
    }
  }
  package func write(to json: inout JSONWriter) {
    if let text = String(validating: bytes, as: UTF8.self) {
      json.string(text)
    } else {
      json.object { $0.fields(("base64", Data(bytes).base64EncodedString())) }
    }
  }
}

/// `{"stage":"check","index":0,"answer":"holds","status":0,"timedOut":false,"text":…,
/// "errorText":…,"truncated":false,"duration":12}`
extension ProbeAnswer: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    let (text, errorText): (Printed, Printed) = (try json("text"), try json("errorText"))
    self = try ProbeAnswer(
      stage: json("stage"), index: json.count("index"), answer: json("answer"),
      status: json("status"),
      timedOut: json("timedOut"), text: text.bytes, errorText: errorText.bytes,
      isTruncated: json("truncated"), duration: json("duration"))
  }
  package func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(
        ("stage", stage), ("index", index), ("answer", answer), ("status", status),
        ("timedOut", timedOut), ("text", Printed(text)), ("errorText", Printed(errorText)),
        ("truncated", isTruncated), ("duration", duration))
    }
  }
}

/// `{"verdict":"checkFailed","number":1,"status":0,"timedOut":false,"cancelled":false,
/// "outputSize":…,"errorSize":…,"logSize":…}`
extension ExchangeEnd: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    self = try ExchangeEnd(
      verdict: Verdict(json), status: json("status"), timedOut: json("timedOut"),
      cancelled: json("cancelled"), outputSize: json.count("outputSize"),
      errorSize: json.count("errorSize"), logSize: json.count("logSize"))
    let flag: Bool? = try json("shuttingDown")
    isShuttingDown = flag ?? false
    isUnchanged = try json("unchanged") ?? false
    survivors = try json("survivors") ?? []
    isFailedDownload = try json("failedDownload") ?? false
    if case .notStarted(let reason) = verdict, let problem = OldEvents.downloadProblem(in: reason) {
      (verdict, isFailedDownload) = (.notStarted(problem), true)
    }
  }
  package func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(of: verdict)
      $0.fields(
        ("status", status), ("timedOut", timedOut), ("cancelled", cancelled),
        ("outputSize", outputSize), ("errorSize", errorSize), ("logSize", logSize))
      if isShuttingDown { $0.fields(("shuttingDown", true)) }
      if isFailedDownload { $0.fields(("failedDownload", true)) }
      if isUnchanged { $0.fields(("unchanged", true)) }
      if !survivors.isEmpty { $0.fields(("survivors", survivors)) }
    }
  }
}

extension ExchangeEnd.Verdict {
  fileprivate init(_ json: Fields) throws(EventCodingError) {
    let name: String = try json("verdict")
    switch name {
    case "complete": self = .complete
    case "requireFailed": self = try .requireFailed(json.count("number"))
    case "unlessCannotTell": self = try .unlessCannotTell(json.count("number"))
    case "satisfied": self = .satisfied
    case "actionFailed": self = .actionFailed
    case "checkFailed": self = try .checkFailed(json.count("number"))
    case "outputFailed": self = try .outputFailed(json.count("number"), reason: json("reason"))
    case "notStarted": self = try .notStarted(json("reason"))
    case "alreadyClaimed": self = .alreadyClaimed
    case "interrupted": self = .interrupted
    default: throw .unknown(what: "verdict", name: name)
    }
  }
}

extension JSONWriter {
  fileprivate mutating func fields(of verdict: ExchangeEnd.Verdict) {
    switch verdict {
    case .complete: fields(("verdict", "complete"))
    case .requireFailed(let number): fields(("verdict", "requireFailed"), ("number", number))
    case .unlessCannotTell(let number): fields(("verdict", "unlessCannotTell"), ("number", number))
    case .satisfied: fields(("verdict", "satisfied"))
    case .actionFailed: fields(("verdict", "actionFailed"))
    case .checkFailed(let number): fields(("verdict", "checkFailed"), ("number", number))
    case .outputFailed(let number, let reason):
      fields(("verdict", "outputFailed"), ("number", number), ("reason", reason))
    case .notStarted(let reason): fields(("verdict", "notStarted"), ("reason", reason))
    case .alreadyClaimed: fields(("verdict", "alreadyClaimed"))
    case .interrupted: fields(("verdict", "interrupted"))
    }
  }
}

/// Stored inline among the event's fields. Plan, binding and sources are strings that contain JSON, in the
/// same layout as in `StoredSource`.
extension Adoption {
  init(_ json: Fields) throws(EventCodingError) {
    let names: [Renaming] = try json("renamed")
    let rerun: [Rerun] = try json("rerun")
    self = try Adoption(
      plan: Self.decode(json, "plan"), binding: Self.decode(json, "binding"),
      sources: Self.decode(json, "sources"),
      renamed: Dictionary(names.map { ($0.old, $0.new) }) { $1 }, opened: json("opened"),
      rerun: rerun.map(\.task), inventory: json("inventory"), by: json("by"))
    reconcilesHosts = try json("reconcilesHosts") ?? false
    provenance = try Provenance(json)
  }

  private static func decode<Value: Decodable>(
    _ json: Fields, _ key: StaticString
  ) throws(EventCodingError) -> Value {
    let text: String = try json(key)
    do {
      return try JSONDecoder().decode(Value.self, from: Data(text.utf8))
    } catch {
      throw .malformed("\(key) of an adopted runbook: \(error)")
    }
  }
}

extension JSONWriter {
  mutating func fields(of adoption: Adoption) {
    let names = adoption.renamed.sorted { $0.key < $1.key }
    fields(
      ("by", adoption.by), ("plan", Self.text(of: adoption.plan)),
      ("binding", Self.text(of: adoption.binding)), ("sources", Self.text(of: adoption.sources)),
      ("renamed", names.map { Renaming(old: $0.key, new: $0.value) }), ("opened", adoption.opened),
      ("rerun", adoption.rerun.map { Rerun(task: $0) }), ("inventory", adoption.inventory),
      ("reconcilesHosts", adoption.reconcilesHosts ? true : nil))
  }

  private static func text(of value: some Encodable) -> String {
    do {
      return String(decoding: try StoredSource.encoder.encode(value), as: UTF8.self)
    } catch {
      // The value has only strings, integers and booleans, so encoding can't fail.
      preconditionFailure("adopted: \(error)")
    }
  }
}

private struct Renaming: JSONPart {
  var old: StepPath
  var new: StepPath
}

extension Renaming {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    self = try Renaming(old: json("old"), new: json("new"))
  }
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("old", old), ("new", new)) }
  }
}

private struct Rerun: JSONPart {
  var task: TaskID
}

extension Rerun {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    self = try Rerun(task: Fields(json, of: key)("task"))
  }
  package func write(to json: inout JSONWriter) { json.object { $0.fields(("task", task)) } }
}
