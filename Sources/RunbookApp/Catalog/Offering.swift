import RunbookCore

/// What guests can start, and where.
package struct Offering: Sendable {
  /// Those of `serve --offer`.
  let patterns: [RunbookPattern]

  package init(_ patterns: [RunbookPattern]) { self.patterns = patterns }

  /// A runbook that an environment offers is not offered outside one, unless `--offer` and the environment each
  /// name it: that would be a way around the environment's windows.
  package func identities(of runbook: String) -> [RunIdentity] {
    let isListed = patterns.contains { $0.matches(runbook) }
    let environments = (ServiceConfiguration.current?.content.environments ?? []).filter {
      $0.offered.isEmpty ? patterns.isEmpty || isListed : $0.offers(runbook)
    }
    let isPlain =
      patterns.isEmpty
      ? environments.isEmpty : isListed && !environments.contains(where: \.offered.isEmpty)
    return environments.map { RunIdentity(runbook, in: $0.name) }
      + (isPlain ? [RunIdentity(runbook)] : [])
  }

  package func contains(_ identity: RunIdentity) -> Bool {
    identities(of: identity.name).contains(identity)
  }
}
