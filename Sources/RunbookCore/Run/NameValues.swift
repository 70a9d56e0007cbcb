/// Resolves names to values for a task's code, strings and expressions.
extension RunState {
  /// The host-independent value of a name in an expression or string, if it has one.
  package func value(
    of name: String, environment: Int, at place: Instance? = nil
  ) -> Value? {
    switch plan.environments[environment].meanings[name] {
    case let meaning?: return value(of: meaning, at: place)
    case nil:
      if name == "reprise_run" { return description.map { .string($0.id) } }
      if name == "reprise_step" { return place.map { .string($0.path) } }
      if name.hasSuffix("_by_host"),
        let reference = outputReference(
          String(name.dropLast("_by_host".count)), environment: environment)
      {
        return valuesByHost(of: reference, at: place).map(Value.string)
      }
      guard name.hasSuffix("_addresses"),
        case .group(let group)? =
          plan.environments[environment].meanings[String(name.dropLast("_addresses".count))]
      else { return nil }
      return .string(text(of: group, at: place, \.address))
    }
  }

  private func value(of meaning: NameTable.Meaning, at place: Instance?) -> Value? {
    switch meaning {
    case .literal, .input, .secret: meaning.value(given: binding.inputs)
    case .group(let group): .string(text(of: group, at: place, \.name))
    case .output(let reference): value(of: reference, host: nil, at: place)
    case .item(let variable): place.flatMap { item(variable, at: $0) }.map(Value.string)
    case .joined(let pieces): Value(joining: pieces.map { value(of: $0, at: place) })
    }
  }

  /// For the task's host and, if its step has several, for its delegate.
  package func evaluate(_ expression: Expression, environment: Int, for id: TaskID) -> Value? {
    evaluate(expression, environment: environment, at: id.instance, on: id.host, hostVariables(of: id.host), for: id)
  }

  /// - Parameter host: whose columns and own outputs the expression reads.
  package func evaluate(
    _ expression: Expression, environment: Int, at place: Instance, on host: String? = nil
  ) -> Value? {
    evaluate(expression, environment: environment, at: place, on: host, hostVariables(of: host))
  }

  func evaluate(
    _ expression: Expression, environment: Int, at place: Instance, on host: String?,
    _ variables: [String: String], for reader: TaskID? = nil
  ) -> Value? {
    expression.evaluate { reference in
      switch reference {
      case .name(let name):
        if let recorded = undoing?[name] { return recorded }
        if let text = variables[name] { return .string(text) }
        if host != nil, let output = outputReference(name, environment: environment) {
          return value(of: output, host: host, at: place, for: reader)
        }
        return value(of: name, environment: environment, at: place)
      case .column(let column):
        return host == nil ? nil : undoing?.values["host_" + column] ?? .string(variables["host_" + column] ?? "")
      }
    }
  }

  package func amount(_ amount: Amount?, environment: Int) -> Int? {
    switch amount {
    case nil: return nil
    case .literal(let number)?: return number
    case .name(let name)?:
      switch value(of: name, environment: environment) {
      case .int(let number)?, .duration(let number)?: return number
      case .string?, .bool?, .list?, nil: return nil
      }
    }
  }

  /// Fills values into a template, including the variables of the task's host.
  ///
  /// - Parameter isAhead: the run has not started, so names without a value yet are shown as `$name`.
  package func text(
    _ template: Template, for id: TaskID, environment: Int, isAhead: Bool = false
  ) -> String {
    let host = hostVariables(of: id.host)
    return template.pieces.map { piece in
      switch piece {
      case .text(let text): return text
      case .name(let name):
        if let recorded = undoing?[name] { return recorded?.environmentText ?? "" }
        if let value = host[name] { return value }
        if name == "reprise_run" { return description?.id ?? "" }
        if name == "reprise_step" { return id.step }
        // An output's default, or a whole group inside a batch, is not what the run will see.
        switch plan.environments[environment].meanings[name] {
        case .output? where isAhead, .group? where isAhead && !id.batch.isEmpty: return "$" + name
        case .joined(let pieces)? where isAhead && !pieces.allSatisfy(\.isKnownBeforeRun):
          return "$" + name
        default: break
        }
        if let reference = outputReference(name, environment: environment),
          let value = value(of: reference, host: id.host, at: id.instance, for: id)
        {
          return value.environmentText
        }
        let text =
          value(of: name, environment: environment, at: id.instance)?.environmentText ?? ""
        guard isAhead, text.isEmpty else { return text }
        switch plan.environments[environment].meanings[name] {
        case .input?, .literal?: return text
        case .group?, .output?, .secret?, .item?, .joined?, nil: return "$" + name
        }
      }
    }.joined()
  }

  /// The members of a group. Inside a `rolling` over that group, the members of the innermost batch.
  ///
  /// - Parameter place: the step or block that uses the group; nil means outside all blocks.
  package func members(of group: GroupID, at place: Instance?) -> [String] {
    let batch = place?.batch ?? []
    if !batch.isEmpty, let members = batchMembers(of: group, at: place) { return members }
    for prefix in selectionBatches(of: group, at: place) {
      guard let found = foundGroups[Instance(group, batch: prefix)] else { continue }
      guard let place, !prefix.isEmpty, let within = plan.group(group)?.within else { return found }
      // The record may be that of the batch with this number in another `rolling`.
      let own = Instance(place.path, batch: prefix)
      return selected(by: group, among: members(of: within, at: own), at: own)
    }
    return binding.groups[group] ?? []
  }

  /// What `$db` and `$db_addresses` hold.
  private func text(
    of group: GroupID, at place: Instance?, _ word: KeyPath<Host, String>
  ) -> String {
    if let hosts = everyone(in: group, at: place) {
      return hosts.map { $0[keyPath: word] }.joined(separator: " ")
    }
    var names = names(in: group, at: place)
    if hasLostHosts, batchMembers(of: group, at: place) != nil {
      // The rollback of a batch that has lost all its hosts still needs their names.
      let present = names.filter { !Participation(of: $0, in: group, self).isGone }
      if !present.isEmpty { names = present }
    }
    if names == binding.groups[group], let known = hostIndex.groupTexts[group] {
      return word == \.name ? known.names : known.addresses
    }
    if word == \.name { return names.joined(separator: " ") }
    return names.map { host(named: $0)?.address ?? "" }.joined(separator: " ")
  }

  /// Like `members`, but for a group that is not resolved yet, the hosts that its outputs select.
  package func names(in group: GroupID, at place: Instance?) -> [String] {
    let known = members(of: group, at: place)
    guard known.isEmpty, let within = plan.group(group)?.within else { return known }
    return selected(by: group, among: names(in: within, at: nil), at: place)
  }

  /// The group including the hosts that `--limit` removed: a host list written to a file must be complete.
  /// Nil if nothing was limited, and inside a `rolling` over the group.
  private func everyone(in group: GroupID, at place: Instance?) -> [Host]? {
    guard let everyone = binding.everyone, batchMembers(of: group, at: place) == nil else {
      return nil
    }
    if let hosts = everyone[group] { return hosts }
    guard let within = plan.group(group)?.within, let pool = self.everyone(in: within, at: place)
    else { return nil }
    let names = Set(selected(by: group, among: pool.map(\.name), at: place))
    return pool.filter { names.contains($0.name) }
  }

  /// The words in an output's values, across all hosts. Inside a `rolling`, the hosts of other batches have no say,
  /// except that a value from before the `rolling` may name its own host, as a leader's does.
  package func words(of output: OutputReference, at place: Instance?) -> [String] {
    func words(on host: String?) -> [String] {
      let text: String = value(of: output, host: host, at: place)?.environmentText ?? ""
      return text.split(whereSeparator: \.isWhitespace).map(String.init)
    }
    guard output.isByHost else { return words(on: nil) }
    var hosts: [String] = binding.hosts.map(\.name)
    var others: Set<String> = []
    for batch in place.map(index.batches) ?? [] {
      let all: [Iteration] = iterations[Instance(batch.path, batch: batch.batch.dropLast())] ?? []
      let own: Set<String> = Set(iteration(at: batch) { _ in true }?.hosts ?? [])
      others.formUnion(Set(all.flatMap { $0.hosts ?? [] }).subtracting(own))
      guard output.writers.allSatisfy({ index.encloses(batch, Instance($0, batch: batch.batch)) }) else { continue }
      let writers: Set<String> = own.union(
        tasks(inBatch: batch.batch).filter { output.writers.contains($0.step) }.compactMap(\.host))
      hosts = hosts.filter(writers.contains)
      others.subtract(writers)
    }
    return hosts.flatMap { host in words(on: host).filter { $0 == host || !others.contains(host) } }
  }

  /// Finds the group's own `rolling` block first, because batch numbers are unique only within a block.
  func batchMembers(of group: GroupID, at place: Instance?) -> [String]? {
    guard let place else { return nil }
    return iteration(at: place) { $0.group == group }?.hosts
  }

  package func outputReference(_ name: String, environment: Int) -> OutputReference? {
    if case .output(let reference)? = plan.environments[environment].meanings[name] {
      return reference
    }
    return nil
  }

  package func value(
    of reference: OutputReference, host: String?, at place: Instance?, for reader: TaskID? = nil
  ) -> Value? {
    if omission(of: reference) != nil { return nil }
    return value(in: slots(of: reference, host: host, at: place, for: reader), default: reference.defaultValue)
  }

  private func value(in slots: [OutputSlot], default fallback: Value?) -> Value? {
    for slot in slots {
      if let value = outputs[slot] { return value }
      if unknownOutputs.contains(slot) { return nil }
    }
    return fallback
  }

  /// The slots to search for an output's value, last writer first: the last alternative with a value is the
  /// one that succeeded. If reader and writer share a `rolling` block, the slot is that of their batch.
  func slots(
    of reference: OutputReference, host: String?, at place: Instance?, for reader: TaskID? = nil
  ) -> [OutputSlot] {
    let blocks = place.map(loops) ?? []
    return reference.writers.reversed().flatMap { writer in
      let node = index.node(of: writer)
      let shared = blocks.count { block in node.map { index.contains(block.id, $0) } ?? false }
      let batch = Array(place?.batch.prefix(shared) ?? [])
      let slot = OutputSlot(
        step: writer, name: reference.name, host: reference.isByHost ? host : nil,
        batch: reference.isByHost ? itemBatch(of: Instance(writer, batch: batch)) : batch)
      return slots(amongDelegates: slot, for: reader)
    }
  }

  /// The user as whom the task's step runs on its host; nil is the account of the connection.
  package func user(of id: TaskID) -> String? {
    if let undoing { return undoing.user }
    return index.step(id.step).flatMap { step in
      step.user.map { text($0, for: id, environment: step.userEnvironment ?? step.environment) }
    }
  }

  /// The environment variables for a task's code, except secrets.
  package func environmentValues(for id: TaskID, environment: Int, attempt: Int) -> [String: String]
  {
    var values = hostVariables(of: id.host)
    let unread = unreadLists(of: id.step, environment: environment)
    for (name, meaning) in plan.environments[environment].meanings where !unread.contains(name) {
      switch meaning {
      case .literal, .input, .item, .joined:
        values[name] = value(of: meaning, at: id.instance)?.environmentText
      case .secret: break
      case .group(let group):
        values[name] = text(of: group, at: id.instance, \.name)
        values[name + "_addresses"] = text(of: group, at: id.instance, \.address)
      case .output(let reference):
        values[name] = value(of: reference, host: id.host, at: id.instance, for: id)?.environmentText
        if reference.isByHost {
          values[name + "_by_host"] = valuesByHost(of: reference, at: id.instance)
        }
      }
    }
    if let undoing {
      for (name, value) in undoing.values where !unread.contains(name) { values[name] = value.environmentText }
      for name in undoing.unset where undoing.values[name] == nil { values[name] = nil }
    }
    values["reprise_run"] = description?.id
    values["reprise_tag"] = description?.tag.map { "-" + $0 }
    if isContainer(site(of: id)) { values["reprise_in_container"] = "yes" }
    values["reprise_started_by"] = description?.operator
    values["reprise_environment"] = description.map { $0.environment ?? "" }
    values["reprise_step"] = id.step
    if case let site = site(of: id), site != id.target { values["reprise_delegate"] = site.name }
    values["reprise_item"] = itemNumber(at: id.instance)
    values["reprise_attempt"] = String(attempt)
    return values
  }

  /// One `HOST<tab>LINE` for each line of each host's value, in inventory order.
  private func valuesByHost(of reference: OutputReference, at place: Instance?) -> String? {
    guard gap(inListOf: reference, at: place) == nil, omission(of: reference) == nil else { return nil }
    var lines: [String] = []
    var slots = slots(of: reference, host: nil, at: place)
    let isDelegated = reference.writers.contains { index.delegates[$0] != nil }
    for host in binding.hosts {
      for position in slots.indices where reference.isByHost { slots[position].host = host.name }
      if isDelegated { slots = self.slots(of: reference, host: host.name, at: place) }
      // A default would speak for a host that was never asked.
      let fallback = abandonedHosts[host.name] == nil ? reference.defaultValue : nil
      guard let value = value(in: slots, default: fallback) else { continue }
      for line in value.environmentText.split(separator: "\n", omittingEmptySubsequences: false) {
        lines.append(host.name + "\t" + line)
      }
    }
    return lines.joined(separator: "\n")
  }

  func hostVariables(of name: String?) -> [String: String] {
    name.flatMap(host(named:))?.variables ?? [:]
  }
}
