/// The differences between a run's current runbook and an edited one, step by step.
package struct PlanDifference: Hashable, Sendable {
  /// A facet before and after; nil where it was not there.
  package struct Part: Hashable, Sendable {
    package var name: String
    package var before: String?
    package var after: String?
  }
  /// A step whose behaviour changed, by its old path. It may also be renamed.
  package struct Change: Hashable, Sendable {
    package var step: StepPath
    package var parts: [Part]
  }
  package struct Renaming: Hashable, Sendable {
    package var old: StepPath
    package var new: StepPath
  }
  package private(set) var added: [StepPath] = []
  package private(set) var removed: [StepPath] = []
  package private(set) var renamed: [Renaming] = []
  package private(set) var changed: [Change] = []
  /// Changes outside the steps: policies, conditions of phases, reports, step order, how hosts are reached.
  package private(set) var around: [Part] = []

  package var isEmpty: Bool {
    added.isEmpty && removed.isEmpty && renamed.isEmpty && changed.isEmpty && around.isEmpty
  }

  package init(
    from old: Plan, _ oldBinding: Binding, to new: Plan, _ newBinding: Binding
  ) {
    if old == new, oldBinding == newBinding { return }
    let (before, after) = (PlanIndex(old), PlanIndex(new))
    let was = StepFacets(plan: old, binding: oldBinding, index: before)
    let becomes = StepFacets(plan: new, binding: newBinding, index: after)
    var fresh = after.steps.filter { before.step($0.path) == nil }
      .map { (path: $0.path, facets: becomes.of($0)) }
    var gone: [(step: Step, facets: StepFacets.Behaviour)] = []
    for step in before.steps {
      if let now = after.step(step.path) {
        let (former, present) = was.of(step, and: now, in: becomes)
        compare(step.path, former, present)
        continue
      }
      let facets = was.of(step)
      if let twin = fresh.firstIndex(where: { ($0.facets.worded, $0.facets.raw) == (facets.worded, facets.raw) }) {
        renamed.append(Renaming(old: step.path, new: fresh.remove(at: twin).path))
      } else {
        gone.append((step, facets))
      }
    }
    // A step that was moved and changed at once is still the same step: its results must stay with it.
    for (step, facets) in gone {
      // A name alone says little, since many parts have a `stop`.
      let namesakes = fresh.indices.filter { after.step(fresh[$0].path)?.name == step.name }
      let alike = fresh.indices.filter { fresh[$0].facets.subject == facets.subject }
      let equal = alike.filter { fresh[$0].facets.raw == facets.raw }
      let twin =
        namesakes.first(where: equal.contains)
        ?? namesakes.first { Self.differOnlyInPhases(fresh[$0].path, step.path) }
        ?? namesakes.first {
          alike.contains($0) && step.action != nil
            && after.step(fresh[$0].path)?.action?.source == step.action?.source
        } ?? equal.first
      guard let moved = twin.map({ fresh.remove(at: $0) }) else {
        removed.append(step.path)
        continue
      }
      renamed.append(Renaming(old: step.path, new: moved.path))
      compare(step.path, facets, moved.facets)
    }
    added = fresh.map(\.path)
    around =
      Self.parts(Self.facets(old, before), Self.facets(new, after)) + order(before, after)
      + Self.hosts(oldBinding, newBinding) + Self.columns(of: new, oldBinding, newBinding)
    // The variables of an edited template are stored anew, so they would differ without any edit of the inventory.
    for step in before.steps where step.jinjaTemplate != nil && step.jinjaTemplate == after.step(step.path)?.jinjaTemplate {
      let hosts = step.group.flatMap { oldBinding.groups[$0] } ?? oldBinding.hosts.map(\.name)
      around += oldBinding.changedVariables(readBy: step, on: hosts, in: newBinding).map(\.part)
    }
    around = around.withoutRepeats
    // A value may be used where no step names it: in the `when` of a phase, in a `shell` function.
    var shown = Set(changed.flatMap(\.parts))
    let showsShell = shown.contains { $0.name == "shell" }
    around += Self.parts(was.values, becomes.values).filter {
      $0.before != nil && $0.after != nil && shown.insert($0).inserted && ($0.name != "shell" || !showsShell)
    }
    let masks = [CredentialMask(old, oldBinding), CredentialMask(new, newBinding)]
    let withoutPrivateCode = PrivateCodeMask(from: old, to: new)
    around = around.map { withoutPrivateCode($0).masked(by: masks) }
    changed = changed.map { Change(step: $0.step, parts: $0.parts.map { withoutPrivateCode($0).masked(by: masks) }) }
  }

  /// Whether phases were put around the step, or taken away.
  private static func differOnlyInPhases(_ one: StepPath, _ other: StepPath) -> Bool {
    one.hasSuffix("/" + other) || other.hasSuffix("/" + one)
  }

  private mutating func compare(
    _ step: StepPath, _ old: StepFacets.Behaviour, _ new: StepFacets.Behaviour
  ) {
    let parts =
      old.worded == new.worded ? Self.parts(old.raw, new.raw) : Self.parts(old.worded, new.worded)
    if !parts.isEmpty { changed.append(Change(step: step, parts: parts)) }
  }

  /// The changed values of the inventory's columns that the runbook reads.
  private static func columns(of plan: Plan, _ before: Binding, _ after: Binding) -> [Part] {
    var read: Set<String> = []
    for case .column(let name, _) in plan.questions { read.insert(name) }
    let rows = Dictionary(after.hosts.map { ($0.name, $0.columns) }) { first, _ in first }
    return before.hosts.flatMap { host in
      read.sorted().compactMap { column in
        guard let row = rows[host.name], row[column] != host.columns[column] else { return nil }
        return Part(name: "\(column) of \(host.name)", before: host.columns[column], after: row[column])
      }
    }
  }

  /// Hosts in both bindings whose user, address or port changed.
  private static func hosts(_ before: Binding, _ after: Binding) -> [Part] {
    func text(_ host: Host) -> String {
      "\(host.name): " + (host.user.map { $0 + "@" } ?? "") + host.address
        + (host.port.map { " port \($0)" } ?? "") + (host.proxy.map { " \($0)" } ?? "")
        + (host.route.map { " (\($0))" } ?? "") + (host.containerClient?.machine.map { ", " + text($0) } ?? "")
    }
    let changed = before.hosts.compactMap { old in
      after.host(old.name).map { (text(old), text($0)) }
    }.filter { $0 != $1 }
    if changed.isEmpty { return [] }
    return [
      Part(
        name: "hosts", before: changed.map(\.0).joined(separator: "\n"),
        after: changed.map(\.1).joined(separator: "\n"))
    ]
  }

  /// The facets that differ. A removed and an added facet of the same name are paired into one part.
  private static func parts(_ before: [Facet], _ after: [Facet]) -> [Part] {
    var gone = before
    var come: [Facet] = []
    for facet in after {
      if let same = gone.firstIndex(of: facet) { gone.remove(at: same) } else { come.append(facet) }
    }
    if gone.isEmpty, come.isEmpty {
      // The same facets may stand in another order.
      return zip(before, after).filter(!=).map {
        Part(name: $0.name, before: $0.text, after: $1.text)
      }
    }
    var parts: [Part] = []
    for facet in gone {
      let twin = come.firstIndex { $0.name == facet.name }
      let text = twin.map { come.remove(at: $0).text }
      let isHidden: Bool = text == facet.text
      parts.append(
        Part(
          name: facet.name, before: facet.text, after: isHidden ? facet.text + " (changed)" : text))
    }
    return parts + come.map { Part(name: $0.name, before: nil, after: $0.text) }
  }

  private static func facets(_ plan: Plan, _ index: PlanIndex) -> [Facet] {
    var facets = [Facet("on failure", plan.onFailure.rawValue)]
    for node in index.nodes {
      switch node.kind {
      case .sequence(let policy, let when, _) where node.parent != nil:
        if policy != .stop {
          facets.append(Facet("phase \(node.name), on failure", policy.rawValue))
        }
        if let when { facets.append(Facet("phase \(node.name), when", when.text)) }
      case .loop(let loop):
        let source =
          switch loop.source {
          case .batches(let group, let size): "\(group) by \(size.text)"
          case .items(let source): source.text
          }
        let upTo = node.mayFail.map { " up to " + $0.text } ?? ""
        let width = loop.width.map { " in parallel up to " + $0.text } ?? ""
        facets.append(
          Facet(node.name, "\(source)\(width), on failure \(loop.onFailure.rawValue)\(upTo)"))
      case .parallel(let after):
        let names = node.children.map { index[$0].name }
        let lines = zip(names, after).map { $0 + $1.map { " after " + names[$0] }.joined() }
        facets.append(Facet(node.name, lines.joined(separator: "\n")))
      case .firstOf: facets.append(Facet(node.name, "first of"))
      case .sequence, .step: break
      }
    }
    for group in plan.groups {
      if group.isOptional ?? false { facets.append(Facet("hosts \(group.id)", "optional")) }
      if group.isSingle ?? false { facets.append(Facet("hosts \(group.id)", "single")) }
      if group.isDispensable ?? false { facets.append(Facet("hosts \(group.id)", "dispensable")) }
    }
    for lock in plan.locks {
      facets.append(Facet("lock", lock.name.source + " " + (lock.group ?? "")))
      if lock.isYielding ?? false { facets.append(Facet("lock " + lock.name.source, "yielding")) }
    }
    for report in plan.reports {
      let summary = report.summary?.joined(separator: ", ")
      facets.append(
        Facet(
          "report",
          [report.path.source, report.section, report.language, report.group, summary]
            .compactMap { $0 }.joined(separator: " ")))
    }
    return facets + (plan.receivers ?? []).map { Facet("notify", ($0.isForFailures == true ? "on failure " : "") + $0.address.source) }
  }

  /// Reports a change in the order of the steps that both plans have.
  private func order(_ before: PlanIndex, _ after: PlanIndex) -> [Part] {
    let names = Dictionary(renamed.map { ($0.old, $0.new) }) { $1 }
    let old = before.steps.map { names[$0.path] ?? $0.path }.filter { after.step($0) != nil }
    let kept = Set(old)
    let new = after.steps.map(\.path).filter(kept.contains)
    guard old != new else { return [] }
    return [
      Part(
        name: "order", before: old.joined(separator: "\n"), after: new.joined(separator: "\n"))
    ]
  }
}
