import RunbookPlan

/// Checks on the selected hosts: unusable values, near misses, credentials and limits.
extension Binder {
  /// Reports a column whose value is ambiguous or unknown for this row.
  mutating func isReadable(_ column: String, of row: Inventory.Row, at origin: Origin) -> Bool {
    if let ambiguity = inventory?.ambiguousColumns[column] {
      diagnostics.report(ambiguity)
      return false
    }
    guard let obstacle = row.obstacles[column] else { return true }
    report(
      .unusableVariable, "`\(column)` of host `\(row.host.name)` is \(obstacle.rawValue)",
      at: origin, mentioning: column, help: obstacle.help)
    return false
  }

  /// Checks a column on the hosts of the step that reads it; on all hosts if those are not known.
  mutating func checkReaders(of column: String, at origin: Origin, _ inventory: Inventory) {
    let rows = selected.sorted().map { inventory.rows[$0] }.filter {
      $0.obstacles[column] != nil || inventory.ambiguousColumns[column] != nil
    }
    if rows.isEmpty { return }
    let earlier = PlanIndex(plan).steps.filter {
      $0.origin.file == origin.file && $0.origin.line <= origin.line
    }
    let line = earlier.map(\.origin.line).max()
    let groups = earlier.filter { $0.origin.line == line }.map { $0.group.flatMap { members[$0] } }
    let isKnown = !groups.isEmpty && !groups.contains(nil)
    let readers = Set(groups.flatMap { $0 ?? [] })
    if let row = rows.first(where: { !isKnown || readers.contains($0.host.name) }) {
      _ = isReadable(column, of: row, at: origin)
    }
  }

  /// Sorts the rows of a group as Ansible would for the groups that the condition names.
  func ordered(
    _ rows: [Int], by condition: Expression, of group: GroupDeclaration, _ inventory: Inventory
  ) -> [Int] {
    guard let groups = inventory.ansibleGroups else { return rows }
    let hosts = review(inventory, group.environment).orderingGroups(in: condition)
      .flatMap(groups.hosts)
    let ranks = Dictionary(zip(hosts, 0...)) { first, _ in first }
    func rank(_ row: Int) -> Int { ranks[inventory.rows[row].ansibleName] ?? hosts.count + row }
    return rows.sorted { rank($0) < rank($1) }
  }

  /// The selected hosts as they are stored, without the private variables that nothing reads.
  func storedHosts() -> [Host] {
    guard let inventory else { return [] }
    let unread = inventory.privateColumns.subtracting(columnsRead(among: inventory.privateColumns))
    return selected.sorted().map { row in
      var host = inventory.rows[row].host
      if !unread.isEmpty { host.columns = host.columns.filter { !unread.contains($0.key) } }
      return host
    }
  }

  /// A column that is read is stored with the run, and appears in its differences.
  mutating func checkCredentials(in inventory: Inventory) {
    let filled: Set<String> = inventory.privateColumns.filter { column in
      Inventory.namesCredential(column)
        && selected.contains { inventory.rows[$0].host.columns[column]?.isEmpty == false }
    }
    for column in columnsRead(among: filled).sorted() {
      var origin: Origin?
      for case .column(column, let place) in plan.questions { origin = origin ?? place }
      report(
        .unusableVariable,
        "`$host_\(column)` is named like a credential, and would be stored with the run",
        at: origin ?? plan.origin,
        help: "declare a `secret` instead, or rename the column if it holds no credential")
    }
  }

  private func columnsRead(among columns: Set<String>) -> Set<String> {
    if columns.isEmpty { return [] }
    let words = Set(
      sources.flatMap { SecretFlow.words(of: String(decoding: $0.bytes, as: UTF8.self)) })
    var read: Set<String> = columns.filter { words.contains("host_" + $0) }
    for case .column(let column, _) in plan.questions where columns.contains(column) {
      read.insert(column)
    }
    return read
  }

  // MARK: - Limits

  mutating func checkLengths(in binding: Binding) {
    guard let excess = ValueLimits(plan, binding).firstExcess else { return }
    report(
      .tooLarge,
      "`$\(excess.variable)` has \(excess.length) bytes; a value can have at most "
        + "\(Limits.valueBytes >> 10) KiB",
      at: excess.step.origin,
      help: "pass large data as a file with `upload`; split a large group with `rolling`")
  }

  mutating func checkGroupChains() {
    var depths: [GroupID: Int] = [:]
    for group in plan.groups {
      guard let within = group.within else { continue }
      let depth = depths[within, default: 0] + 1
      depths[group.id] = depth
      if depth > Limits.groupDepth {
        return report(
          .tooLarge, "more than \(Limits.groupDepth) groups are selected from one another",
          at: group.origin, help: "select this group from one of the inventory")
      }
    }
  }

  // MARK: - Likely mistakes

  /// Call this last, so that warnings can't crowd errors out of the limited list.
  mutating func warnAboutSelection() {
    guard let inventory, inventory.knowsHosts else { return }
    for group in plan.groups {
      guard case .condition(let condition) = group.selection, let hosts = members[group.id]
      else { continue }
      let filter = review(inventory, group.environment)
      warn(
        filter.nearMisses(in: condition, findsTypos: !hosts.isEmpty || group.isOptional == true),
        at: group.origin)
    }
    for step in isWhole ? PlanIndex(plan).steps : [] {
      guard let condition = step.condition else { continue }
      let filter = review(inventory, step.environment)
      warn(filter.nearMisses(in: condition, findsTypos: true), at: step.origin)
    }
    guard !diagnostics.hasErrors else { return }
    warnAboutAddresses(inventory)
    diagnostics.report(
      contentsOf: RouteReader.warnings(
        about: selected.sorted().map { inventory.rows[$0].host }, in: inventory.file))
  }

  private mutating func warnAboutAddresses(_ inventory: Inventory) {
    guard isWhole, !selected.isEmpty, !inventory.addressHints.isEmpty else { return }
    // A runbook that reads such a column has another use for it.
    let read: Set<String> = columnsRead(among: Set(inventory.addressHints.map(\.column)))
    if read.isEmpty { diagnostics.report(inventory.addressHints[0].diagnostic) }
  }

  private mutating func warn(_ misses: [FilterReview.NearMiss], at origin: Origin) {
    for miss in misses {
      report(
        .nearMiss, miss.summary, at: origin, mentioning: "\"\(miss.text)\"", help: miss.help,
        severity: miss.isCertain ? .error : .warning)
    }
  }

  private func review(_ inventory: Inventory, _ environment: Int) -> FilterReview {
    let meanings = plan.environments.dropFirst(environment).first?.meanings ?? [:]
    return FilterReview(inventory: inventory) { [inputs] name in
      meanings[name]?.value(given: inputs)
    }
  }
}
