import RunbookCore
import RunbookEngine

/// Events that a run gets without a new owner. They leave its epoch and the time of its last event as they are.
extension DatabaseStore {
  package func note(_ event: Event, in run: RunSummary) async throws(JournalError) {
    let owner = try await own(run.id)
    do throws(JournalError) {
      try await append(event, to: run, as: owner)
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
    let entry = JournalEntry(Fact(time: run.lastEvent, event: event))
    try await write { db in
      let number = try RunRows(of: run.id, db).number
      // A transaction is retried if its acknowledgement was lost.
      guard let head = try RunRows.head(number, db), head.events == run.eventCount,
        try DatabaseStore.departure(of: run.id, db) == nil
      else { return }
      var chain = ChainWriter(
        run: run.id, epoch: head.epoch,
        head: ChainHead(number: number, sequence: head.events, hash: head.hash), beginning: nil)
      chain.isFirst = false
      _ = try chain.batch([entry]).insert(db, as: owner)
    }
  }
}
