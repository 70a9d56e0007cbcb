import RunbookCore

/// `{"kind":"tasks","change":"reopen","tasks":[…]}`
extension Adjustment: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json: Fields = try Fields(json, of: key)
    switch try json("kind") as String {
    case "tasks": self = try .tasks(json("change"), json("tasks"))
    case "places": self = try .places(json("change"), json("places"))
    case "batches": self = try .batches(json("block"), json("batches"))
    case "remainder": self = try .remainder(json("tasks"), reason: json("reason"))
    case "waive": self = try .waive(json("steps"))
    case "foreignFiles": self = try .foreignFiles(json("paths"))
    case "edited":
      self = try .edited(rollbacks: json("rollbacks"), definitions: json("definitions"))
    case let name: throw .unknown(what: "adjustment", name: name)
    }
  }

  package func write(to json: inout JSONWriter) {
    json.object {
      switch self {
      case .tasks(let change, let ids):
        $0.fields(("kind", "tasks"), ("change", change), ("tasks", ids))
      case .places(let change, let places):
        $0.fields(("kind", "places"), ("change", change), ("places", places))
      case .batches(let block, let batches):
        $0.fields(("kind", "batches"), ("block", block), ("batches", batches))
      case .remainder(let ids, let reason):
        $0.fields(("kind", "remainder"), ("tasks", ids), ("reason", reason))
      case .waive(let steps): $0.fields(("kind", "waive"), ("steps", steps))
      case .foreignFiles(let paths): $0.fields(("kind", "foreignFiles"), ("paths", paths))
      case .edited(let rollbacks, let definitions):
        $0.fields(("kind", "edited"), ("rollbacks", rollbacks), ("definitions", definitions))
      }
    }
  }
}

extension Adjustment.OfTasks: JSONPart {}
extension Adjustment.OfPlaces: JSONPart {}

extension MissedStep: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json: Fields = try Fields(json, of: key)
    self = try MissedStep(
      path: json("step"), safeguard: json("safeguard"), correction: json("correction"),
      recheck: json("recheck"))
  }

  package func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(
        ("step", path), ("safeguard", safeguard), ("correction", correction), ("recheck", recheck))
    }
  }
}
