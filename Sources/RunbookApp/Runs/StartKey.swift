import RunbookCore
import RunbookEngine
import RunbookStore
import RunbookSystem

/// An idempotency key, with a digest of the request that it came with.
///
/// The run's id is derived from the key, and a store admits each id once. So a key starts one run, across
/// restarts and machines, for as long as that run is stored.
package struct StartKey: Hashable, Sendable, CustomStringConvertible {
  private let key: String
  private let request: String

  /// - Parameter key: the parts of the key, including whose it is.
  package init(key: [String], request: [String]) {
    func digest(_ words: [String]) -> String {
      let text = words.map { "\($0.utf8.count):\($0)" }.joined()
      return SHA256.hash(Array(text.utf8)).prefix(16).hexadecimal
    }
    self.key = digest(key)
    self.request = digest(request)
  }

  /// Parses a `description`.
  package init?(argument: String) {
    let parts = argument.split(separator: "-").map(String.init)
    guard parts.count == 2, parts.allSatisfy({ $0.count == 32 && RunID.isValid($0) }) else {
      return nil
    }
    (key, request) = (parts[0], parts[1])
  }

  package var description: String { key + "-" + request }

  /// The run that this key has started, and whether it was for the same request.
  package func run(in store: any RunStore) async throws(JournalError) -> (id: String, isSame: Bool)?
  {
    guard case .started(let id, let stored) = try await lookUp(in: store) else { return nil }
    return (id, stored == description)
  }

  func newRunID(in store: any RunStore) async throws(JournalError) -> String {
    switch try await lookUp(in: store) {
    case .started(let id, _): throw .other("this key has already started run \(id)")
    case .free(let id): return id
    }
  }

  private enum Use {
    case started(String, key: String)
    case free(String)
  }

  /// An id never becomes free again, so the search can end at the first free one.
  private func lookUp(in store: any RunStore) async throws(JournalError) -> Use {
    var (number, free): (Int, String?) = (0, nil)
    while true {
      let id = candidate(number)
      let taken = try await store.description(of: id)
      if let stored = taken?.startKey, stored.hasPrefix(key) { return .started(id, key: stored) }
      if free == nil, taken == nil, number >= Self.firstUsed,
        try await store.archiveDirectory(of: id) == nil
      {
        free = id
      }
      number += 1
      // Earlier releases kept no list of archived ids, so there may be gaps among theirs.
      if let free, number >= Self.lengths.count { return .free(free) }
    }
  }

  private static let lengths: [Int] = [3, 4, 6, 11]
  /// Only runs of earlier releases have the shorter ids. They are so few that states which share hosts would share them too.
  private static let firstUsed: Int = 2

  /// Ever longer ids, in case other runs have had the short ones. The digit keeps them from spelling a word.
  private func candidate(_ number: Int) -> String {
    let digit = String((UInt16(key.suffix(4), radix: 16) ?? 0) % 10)
    let last = Self.lengths.count - 1
    return digit + key.prefix(Self.lengths[min(number, last)])
      + (number > last ? String(number - last) : "")
  }
}

extension RunStore {
  /// The first event of a run; nil if there is no run with this id.
  package func description(of run: String) async throws(JournalError) -> RunDescription? {
    do throws(JournalError) {
      let first = try await facts(of: run, after: 0, limit: 1).first?.fact.event
      if case .runStarted(let description)? = first { return description }
      return nil
    } catch .noSuchRun {
      return nil
    }
  }
}
