import RunbookCore
import RunbookEngine
import RunbookSystem

/// An idempotency key, with a digest of the request that it came with.
///
/// The run's id is derived from the key, and a store admits each id once. So a key starts one run, across
/// restarts and machines, for as long as that run is stored.
package struct StartKey: Hashable, Sendable, CustomStringConvertible {
  private let key: String
  private let request: String

  /// - Parameter key: the parts of the key, including whose it is.
  init(key: [String], request: [String]) {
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
  func run(in store: any RunStore) async throws(JournalError) -> (id: String, isSame: Bool)? {
    for id in candidates {
      guard let stored = try await store.description(of: id)?.startKey, stored.hasPrefix(key) else {
        continue
      }
      return (id, stored == description)
    }
    return nil
  }

  func newRunID(in store: any RunStore) async throws(JournalError) -> String {
    var free: String?
    for id in candidates {
      let taken = try await store.description(of: id)
      if taken?.startKey?.hasPrefix(key) == true {
        throw .other("this key has already started run \(id)")
      }
      if taken == nil, free == nil { free = id }
    }
    guard let free else { throw .other("no free run id") }
    return free
  }

  /// Ever longer ids, in case other runs have the short ones. The digit keeps them from spelling a word.
  private var candidates: [String] {
    let digit = String((UInt16(key.suffix(4), radix: 16) ?? 0) % 10)
    return [3, 4, 6, 11].map { digit + key.prefix($0) }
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
