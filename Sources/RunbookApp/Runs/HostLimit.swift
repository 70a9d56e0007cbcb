import RunbookCore
import RunbookLanguage
import RunbookReport

/// Resolves the patterns of `--limit` to hosts.
package enum HostLimit {
  /// For a run that has started, and so knows only its own hosts. Nil means all.
  package static func hosts(_ words: [String], of state: RunState) throws(CommandError) -> Set<
    String
  >? {
    if words.isEmpty { return nil }
    var catalog = HostCatalog(state.binding.hosts + (state.binding.outside ?? [])).restricted(
      to: state)
    catalog.hasPositions = false
    return Set(try hosts(words, in: catalog, site: nil))
  }

  /// - Parameter isLimit: false for the hosts of `exec`.
  package static func hosts(
    _ words: [String], in catalog: HostCatalog, site: SiteHosts?, isLimit: Bool = true
  ) throws(CommandError) -> [String] {
    var pattern = HostPattern(words, in: catalog)
    if let site {
      try pattern.addGroups { (name) throws(CommandError) in try site.members(of: name) }
    }
    let (flag, owner) = isLimit ? ("--limit ", "this runbook") : ("", "the inventory")
    do throws(HostPattern.Problem) {
      return try pattern.hosts()
    } catch {
      let names = ((isLimit ? [] : site?.groups ?? []) + catalog.candidates).withoutRepeats
      let choices =
        names.isEmpty ? "it has none" : "there are \(names.prefix(12).joined(separator: ", "))"
      switch error {
      case .noMatch(let word):
        let isName = !word.contains(where: "*?[~".contains)
        throw .usage(
          "\(flag)\(word): \(owner) has no such host or group",
          help: (isName ? Suggestion.help(for: word, among: names) : nil) ?? choices)
      case .invalid(let word, let reason):
        throw .usage(
          "\(flag)\(word): \(reason)",
          help: "write names, a wildcard such as `web-*`, or `~` and a regular expression")
      case .nothingLeft:
        throw .usage(
          "\(flag)\(words.joined(separator: ",")) leaves no host of \(owner)", help: choices)
      }
    }
  }
}

extension HostCatalog {
  fileprivate func restricted(to state: RunState) -> HostCatalog {
    var catalog = self
    (catalog.eligible, catalog.declared) = (
      Set(state.binding.groups.values.joined()), state.namedGroups
    )
    return catalog
  }
}

extension Binding {
  /// - Parameter earlier: that of the run which adopts this one. A position must not move to another host, and an
  ///   excluded host may have been deleted, so in these cases the run gains no host.
  package func limited(
    to words: [String], _ plan: Plan, _ inventory: Inventory?, after earlier: Binding? = nil
  )
    throws(CommandError) -> Binding
  {
    if words.isEmpty { return self }
    let catalog = (inventory.map(HostCatalog.init) ?? HostCatalog(hosts)).restricted(
      to: RunState(plan: plan, binding: self))
    let site = inventory.map {
      SiteHosts(RunbookDirectory(of: plan.origin.file), $0, inputs: inputs.mapValues(\.inputText))
    }
    let own = earlier.map { Set($0.groups.values.joined()) }
    if let own, HostPattern(words, in: catalog).hasPositions { return limited(to: own) }
    do {
      return limited(to: Set(try HostLimit.hosts(words, in: catalog, site: site)))
    } catch {
      var pattern = HostPattern(words, in: catalog)
      try pattern.addGroups { (name) throws(CommandError) in try site?.members(of: name) }
      guard let own, let matched = try? pattern.withoutIdleExclusions.hosts() else { throw error }
      return limited(to: own.intersection(matched))
    }
  }
}
