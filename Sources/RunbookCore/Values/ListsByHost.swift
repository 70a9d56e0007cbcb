/// `$NAME_by_host` is absent rather than short. A peer list that is written under `--limit` must not lose its peers.
extension RunState {
  /// Why the list has no value for a reader at this place, in half a sentence; nil if it has one.
  ///
  /// The list may be short where that is harmless or declared: no change comes with or after the reader, the output's
  /// default is empty, or the missing host is `dispensable`.
  func gap(inListOf output: OutputReference, at place: Instance?) -> String? {
    guard hasLostHosts || binding.lost != nil, plan.hasWholeLists == true, output.isByHost,
      output.defaultValue != .string(""), output.defaultValue != .list([]), let place,
      mayLeadToChange(place)
    else { return nil }
    for writer in output.writers.compactMap(index.step) {
      let own = Instance(writer.path, batch: sharedBatch(of: place, with: writer.path))
      guard let group = writer.group, index.follows(place, own),
        !isUndone(TaskID(own.path, batch: own.batch))
      else { continue }
      if !abandonedHosts.isEmpty, let host = hostLeftBehind(without: output, of: own),
        !isDispensable(group: group)
      {
        return "the run continues without \(host), where `\(writer.path)` sets it"
      }
      let narrowing = Narrowing(self)
      if narrowing.isNarrowed(group), !narrowing.servesOwnBatch(writer, beside: place.path),
        narrowing.isPassed(writer),
        selects(nil, for: own) != false,
        let host = narrowing.hostsOutside(of: group, for: writer, most: 1).first
      {
        return "--limit excludes \(host), where `\(writer.path)` sets it"
      }
    }
    return nil
  }

  private func hostLeftBehind(without output: OutputReference, of writer: Instance) -> String? {
    tasks(inBatch: writer.batch).first { id in
      id.step == writer.path && isLeftBehind(id) && tasks[id]?.outcome != .satisfied
        && outputs[slot(of: output.name, by: id)] == nil
    }?.host
  }

  private func mayLeadToChange(_ place: Instance) -> Bool {
    guard let last = index.lastChange, let own = index.node(named: place.path) else { return false }
    // A loop comes back to the changes before the reader.
    return own <= last || loops(around: place).contains { index.contains($0.id, last) }
  }
}
