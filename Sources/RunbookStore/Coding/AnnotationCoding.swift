import RunbookCore

/// Stored inline among the fields of `annotated`.
extension Annotation {
  /// The bytes with which every stored annotation begins.
  static let storedPrefix: [UInt8] = Array(#"{"event":"annotated""#.utf8)

  init(_ json: Fields) throws(EventCodingError) {
    let kind: String = try json("kind")
    let subject: Subject
    switch kind {
    case "note": subject = try .note(json("text"))
    case "shellOpened":
      subject = try .shellOpened(json("task"), command: json("command"), check: json("check"))
    case "shellClosed":
      subject = try .shellClosed(json("task"), command: json("command"), status: json("status"))
    case "answeredAhead":
      subject = try .answeredAhead(
        json("task"), isApproved: json("approved"), comment: json("comment"))
    default: throw .unknown(what: "annotation", name: kind)
    }
    self = try Annotation(subject, by: json("by"), at: Timestamp(milliseconds: json("at")))
  }
}

extension JSONWriter {
  mutating func fields(of annotation: Annotation) {
    switch annotation.subject {
    case .note(let text): fields(("kind", "note"), ("text", text))
    case .shellOpened(let task, let command, let check):
      fields(("kind", "shellOpened"), ("task", task), ("command", command), ("check", check))
    case .shellClosed(let task, let command, let status):
      fields(("kind", "shellClosed"), ("task", task), ("command", command), ("status", status))
    case .answeredAhead(let task, let isApproved, let comment):
      fields(
        ("kind", "answeredAhead"), ("task", task), ("approved", isApproved), ("comment", comment))
    }
    fields(("by", annotation.by), ("at", annotation.time.milliseconds))
  }
}
