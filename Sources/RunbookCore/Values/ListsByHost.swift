/// `$NAME_by_host` is absent rather than short. A peer list that is written under `--limit` must not lose its peers.
extension RunState {
  /// Why the list has no value for a reader at this place, in half a sentence; nil if it has one.
  ///
  /// The list may be short where that is harmless or declared: no change comes with or after the reader, the output's
  /// default is empty, or the missing host is `dispensable`.
  ///
  /// - Parameter isAhead: the run has not started, so only a gap that is certain counts.
  func gap(inListOf output: OutputReference, at place: Instance?, isAhead: Bool = false) -> String?
  {
    guard hasLostHosts || binding.lost != nil, !allowsShortLists,
      output.isByHost,
      output.defaultValue != .string(""), output.defaultValue != .list([]), let place,
      mayLeadToChange(place)
    else { return nil }
    let narrowing = Narrowing(self)
    for writer in output.writers.compactMap(index.step) {
      let own = Instance(writer.path, batch: sharedBatch(of: place, with: writer.path))
      guard let group = writer.group, index.follows(place, own),
        !isUndone(TaskID(own.path, batch: own.batch))
      else { continue }
      if let host = hostLeftBehind(without: output, of: own, in: group) {
        return "the run continues without \(host), where `\(writer.path)` sets it"
      }
      guard narrowing.isNarrowed(group),
        narrowing.sharedRolling(of: writer, and: place.path) == nil,
        isAhead ? !narrowing.isDecidedDuringRun(writer) : narrowing.isPassed(writer),
        selects(nil, for: own) != false,
        // A default has a line even for a host that the `where` rules out.
        let host = narrowing.hostsOutside(
          of: group, for: output.defaultValue == nil ? writer : nil, most: 1
        ).first
      else { continue }
      return "--limit excludes \(host), where `\(writer.path)` sets it"
    }
    return nil
  }

  /// Before the run: the first step that is sure to fail, because the limit leaves it without such a list.
  package var firstReaderOfShortList: (step: StepPath, list: String)? {
    let narrowing = Narrowing(self)
    for step in index.steps where binding.lost != nil && !narrowing.isDecidedDuringRun(step) {
      let (place, table) = (Instance(step.path), plan.environments[step.environment])
      guard selects(nil, for: place) != false, !narrowing.removes(step) else { continue }
      for case (let name, .output(let output)) in table.meanings.sorted(by: { $0.key < $1.key })
      where gap(inListOf: output, at: place, isAhead: true) != nil
        && StepReads(step, table).needs(name + "_by_host")
      {
        return (step.path, name + "_by_host")
      }
    }
    return nil
  }

  /// Whether a step has failed for lack of such a list.
  var lacksWholeList: Bool {
    guard hasLostHosts || binding.lost != nil else { return false }
    let failures =
      steps.values.compactMap(\.failure)
      + tasks.values.compactMap {
        if case .failed(let failure)? = $0.outcome { failure } else { nil }
      }
    return failures.contains {
      if case .output(let name, _) = $0 { name.hasSuffix("_by_host") } else { false }
    }
  }

  private func hostLeftBehind(
    without output: OutputReference, of writer: Instance, in group: GroupID
  ) -> String? {
    let silent = abandonedHosts.keys.sorted().first { host in
      guard slots(of: output, host: host, at: writer).allSatisfy({ outputs[$0] == nil }) else {
        return false
      }
      if output.defaultValue != nil { return members(of: group, at: writer).contains(host) }
      return tasks(inBatch: writer.batch).contains {
        $0.host == host && $0.step == writer.path && tasks[$0]?.outcome != .satisfied
      }
    }
    return silent == nil || isDispensable(group: group) ? nil : silent
  }

  private func mayLeadToChange(_ place: Instance) -> Bool {
    guard let last = index.lastChange, let own = index.node(named: place.path) else { return false }
    // A loop comes back to the changes before the reader.
    return own <= last || loops(around: place).contains { index.contains($0.id, last) }
  }
}
