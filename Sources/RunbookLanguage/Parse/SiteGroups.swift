import RunbookPlan

/// The groups that a site file declares, whether or not a runbook uses them.
package enum SiteGroups {
  package static func names(in site: SourceFile) -> [String] {
    let (tree, _) = Parser.parse(site, isSite: true)
    return (tree?.body.declarations ?? []).compactMap { declaration in
      if case .hosts(let hosts) = declaration { hosts.name.text } else { nil }
    }
  }
}
