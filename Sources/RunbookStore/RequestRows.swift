import RunbookCore
import RunbookEngine

/// The table `request`.
enum RequestRows {
  /// The value of `taken` for a request that no event answers: the run was not waiting for it, or the sender
  /// withdrew it.
  static let refused = 0
  /// An annotation is stored as a denial of this step, which can't exist. An owner of an earlier release refuses
  /// that, while an unknown kind would end it.
  private static let annotationStep: String = "(annotation)"

  /// A request that an event has answered stays answered.
  static func refuse(_ id: Int, _ db: any Database) throws {
    try db.run("UPDATE request SET taken = ? WHERE id = ? AND taken IS NULL", refused, id)
  }

  /// Refuses requests left over from an earlier owner, whose senders died before withdrawing them. They must
  /// not count as answers to the new owner's questions.
  static func refuseAll(run: Int, _ db: any Database) throws {
    try db.run("UPDATE request SET taken = ? WHERE run = ? AND taken IS NULL", refused, run)
  }

  static func insert(
    _ kind: OperatorRequest.Kind, run: Int, by name: String, _ db: any Database
  ) throws -> Int {
    let word: String
    let step: String?
    let comment: String?
    switch kind {
    case .approve(let asked, let said, let mark):
      (word, step, comment) = ("approve", text(asked, mark: mark), said)
    case .deny(let asked, let said, let mark):
      (word, step, comment) = ("deny", text(asked, mark: mark), said)
    case .cancelSeen(let watermark): (word, step, comment) = ("cancel", nil, String(watermark))
    case .cancel: (word, step, comment) = ("cancel", nil, nil)
    case .annotate(let annotation):
      let event: [UInt8] = EventCoding.encode(.annotated(annotation))
      (word, step, comment) = ("deny", annotationStep, String(decoding: event, as: UTF8.self))
    case .stop: (word, step, comment) = ("stop", nil, nil)
    case .continueWithout(let hosts): (word, step, comment) = ("without", nil, hosts.joined(separator: " "))
    }
    let id = try db.first(
      "INSERT INTO request (run, kind, step, by, comment) VALUES (?, ?, ?, ?, ?) RETURNING id",
      run, word, step, name, comment
    ) { try $0.int(0) }
    guard let id else { throw Damage(detail: "no number for a request") }
    return id
  }

  /// `STEP@MARK#BATCH`: the syntax of a task, with the mark in the host's place.
  private static func text(_ asked: Instance, mark: String?) -> String {
    TaskID(asked.path + (mark.map { "@" + $0 } ?? ""), batch: asked.batch).description
  }

  private static func instance(_ text: String) -> Instance {
    let name = TaskName(text)
    return Instance(name.step, batch: name.batch ?? [])
  }

  /// The requests that no event has answered yet, oldest first.
  static func waiting(run: Int, _ db: any Database) throws -> [OperatorRequest] {
    try db.all(
      "SELECT id, kind, step, by, comment FROM request WHERE run = ? AND taken IS NULL ORDER BY id",
      run
    ) { row in
      let id = try row.int(0)
      let step = try row.optional(2, row.text)
      let comment = try row.optional(4, row.text)
      let kind: OperatorRequest.Kind
      switch (try row.text(1), step) {
      case ("approve", let step?):
        kind = .approve(instance(step), comment: comment, mark: TaskName(step).host)
      case ("deny", let step?) where step == annotationStep:
        guard case .annotated(let annotation)? = try? EventCoding.decode(Array((comment ?? "").utf8)) else {
          throw Damage(detail: "request \(id)")
        }
        kind = .annotate(annotation)
      case ("deny", let step?):
        kind = .deny(instance(step), comment: comment, mark: TaskName(step).host)
      case ("cancel", nil):
        kind = comment.flatMap { Int($0) }.map { .cancelSeen(watermark: $0) } ?? .cancel
      case ("stop", nil): kind = .stop
      case ("without", nil): kind = .continueWithout((comment ?? "").split(separator: " ").map(String.init))
      default: throw Damage(detail: "request \(id)")
      }
      return OperatorRequest(id: id, kind: kind, sender: try row.text(3))
    }
  }

  /// One request may become several events (an approval of a step on three hosts); the first
  /// counts.
  static func take(_ id: Int, run: Int, sequence: Int, _ db: any Database) throws {
    try db.run(
      "UPDATE request SET taken = ? WHERE id = ? AND run = ? AND taken IS NULL", sequence, id, run)
  }
}
