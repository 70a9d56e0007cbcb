import RunbookCore

/// Patterns that arrive in many small batches, as with a template for each host.
///
/// Linking a `PatternMatcher` takes time for all of its patterns. So a batch gets its own, which absorbs those that are
/// no larger. That leaves few matchers to search, and links each pattern only a few times.
struct GrowingMatcher: Sendable {
  private(set) var matchers: [PatternMatcher] = []
  /// The patterns of each matcher.
  private var batches: [[String]] = []
  private var known: Set<String> = []

  mutating func add(_ patterns: [String]) {
    var batch: [String] = patterns.filter {
      $0.utf8.count >= Limits.leastSecretBytes && known.insert($0).inserted
    }
    if batch.isEmpty { return }
    while let last = batches.last, last.count <= batch.count {
      batch += batches.removeLast()
      matchers.removeLast()
    }
    var matcher: PatternMatcher = PatternMatcher()
    for pattern in batch { matcher.add(Array(pattern.utf8)) }
    matcher.link()
    batches.append(batch)
    matchers.append(matcher)
  }
}
