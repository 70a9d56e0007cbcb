import RunbookCore
import RunbookLanguage

extension RunState {
  /// The hosts that `--limit` selects.
  package func hosts(named words: [String]) throws -> Set<String> {
    var catalog = HostCatalog(binding.hosts)
    (catalog.eligible, catalog.declared) = (Set(binding.groups.values.joined()), namedGroups)
    return Set(try HostPattern(words, in: catalog).hosts())
  }
}
