import RunbookCore
import RunbookEngine

/// The end of the chain, where the owner appends: the last event's sequence number and hash.
struct ChainHead: Sendable {
  /// The run's number in the database; nil until its first event is written.
  var number: Int?
  var sequence: Int
  var hash: [UInt8]
}

/// Checks a run's events in order, and throws at the first that is missing or altered.
struct ChainCheck {
  private(set) var sequence = 0
  private(set) var hash: [UInt8]

  mutating func take(_ row: BorrowedEventRow) throws(ChainBreach) {
    guard row.sequence == sequence + 1 else { throw .missing(sequence + 1) }
    let expected = HashChain.next(
      after: hash, sequence: row.sequence, time: row.time, event: row.body,
      outputDigest: row.output)
    guard expected.elementsEqual(row.hash) else { throw .event(row.sequence) }
    sequence = row.sequence
    hash = expected
  }

  /// Checks that the chain ends where the run's `head` row says.
  func end(at head: StoredHead?) throws(ChainBreach) {
    guard let head, head.events <= sequence else { throw .missing(sequence + 1) }
    guard head.events == sequence, head.hash == hash else { throw .event(sequence) }
  }
}

extension ChainCheck {
  /// - Parameter start: the hash that was stored with the run.
  init(_ source: StoredSource, start: [UInt8]) throws(ChainBreach) {
    guard source.start == start else { throw .source }
    self.init(hash: start)
  }
}
