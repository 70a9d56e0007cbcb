import RunbookCore
import RunbookEngine

/// Events that a run gets without a new owner. They leave its epoch and the time of its last event as they are.
extension DatabaseStore {
  package func note(_ event: Event, in run: RunSummary) async throws(JournalError) {
    try await owning(run.id) { (owner) async throws(JournalError) in
      try await append(event, to: run, as: owner)
    }
  }

  package func annotate(_ run: String, with annotation: Annotation) async throws(JournalError) {
    try await owning(run) { (owner) async throws(JournalError) in
      try await write { db in try DatabaseStore.append(annotation, to: run, as: owner, db) }
    }
  }

  private static func append(
    _ annotation: Annotation, to run: String, as owner: any Ownership, _ db: any Database
  ) throws {
    let rows: RunRows = try RunRows(of: run, db)
    if let place = try departure(of: run, db)?.place {
      throw JournalError.copied(run: run, to: place)
    }
    guard let head = try RunRows.head(rows.number, db),
      let last = try rows.facts(after: head.events - 1, limit: 1).first?.fact
    else { throw Damage(detail: "run \(run): head") }
    // A transaction is retried if its acknowledgement was lost.
    if last.event == .annotated(annotation) { return }
    let fact: Fact = Fact(time: last.time, event: .annotated(annotation))
    try append(fact, to: run, rows.number, after: head, as: owner, db)
    try ReceiverRows.pass(after: head.events, run: rows.number, db)
  }

  private func owning(_ run: String, _ work: (any Ownership) async throws(JournalError) -> Void)
    async throws(JournalError)
  {
    let owner = try await own(run)
    do throws(JournalError) {
      try await work(owner)
    } catch {
      try await thread.run { () throws(JournalError) in owner.release() }
      throw error
    }
    try await thread.run { () throws(JournalError) in owner.release() }
  }

  func own(_ run: String) async throws(JournalError) -> any Ownership {
    try await thread.run { [backend] () throws(JournalError) in try backend.own(run, isNew: false) }
  }

  /// Does nothing if the run has changed since its summary was read, or continues in another state.
  func append(_ event: Event, to run: RunSummary, as owner: any Ownership)
    async throws(JournalError)
  {
    let fact = Fact(time: run.lastEvent, event: event)
    try await write { db in
      let number = try RunRows(of: run.id, db).number
      // A transaction is retried if its acknowledgement was lost.
      guard let head = try RunRows.head(number, db), head.events == run.eventCount,
        try DatabaseStore.departure(of: run.id, db) == nil
      else { return }
      try DatabaseStore.append(fact, to: run.id, number, after: head, as: owner, db)
    }
  }

  private static func append(
    _ fact: Fact, to run: String, _ number: Int, after head: StoredHead, as owner: any Ownership,
    _ db: any Database
  ) throws {
    var chain = ChainWriter(
      run: run, epoch: head.epoch,
      head: ChainHead(number: number, sequence: head.events, hash: head.hash), beginning: nil)
    chain.isFirst = false
    _ = try chain.batch([JournalEntry(fact)]).insert(db, as: owner)
  }
}
