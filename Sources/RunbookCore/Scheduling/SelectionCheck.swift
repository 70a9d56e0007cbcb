/// Checks that the outputs behind a group have values, and select as many hosts as the group's attributes allow.
struct SelectionCheck {
  let state: RunState
  let place: Instance
  /// A forecast assumes that steps succeed without learning their outputs.
  var isForecast: Bool = false

  /// For a group that a step or block runs on.
  func failure(of group: GroupDeclaration, among allowed: [String]) -> Failure? {
    switch group.selection {
    case .found(_, let output):
      let names: [String] = names(in: output, group)
      let values = AbsentValues(
        state: state, id: TaskID(place.path, batch: place.batch), isForecast: isForecast)
      // `optional` allows an output that names nobody, not one that was never read.
      if names.isEmpty, values.isAbsentEverywhere(output), values.isWithheld(output) {
        return .group(
          group.id, "the output \(output.name) has no value, because " + values.reason(for: output))
      }
      let known: Set<String> = Set(
        everyone(group, allowed) + (state.binding.lost ?? [:]).values.joined())
      if let name = names.first(where: { !known.contains($0) }) {
        return .group(
          group.id, "the output \(output.name) names \(name), which is not one of its hosts")
      }
      return failure(of: group, count: names.count, "the output \(output.name) names")
    case .filtered(_, let condition, _, _):
      if let failure = failure(ofGroupsIn: condition, environment: group.environment) {
        return failure
      }
      for host in allowed where !Participation(of: host, in: group.id, state).isGone {
        if case .failure(let undecided) = state.truth(
          of: condition, environment: group.environment, at: place, on: host)
        {
          return undecided.failure
        }
      }
      let names = state.selected(by: group.id, among: everyone(group, allowed), at: place)
      let listed: String = (1...5).contains(names.count) ? ": " + names.joined(separator: ", ") : ""
      return failure(of: group, count: names.count, "`\(condition.text)` holds on", listed)
    case .condition, .names: return nil
    }
  }

  /// For a group whose names or addresses are read. A `from output` group may then be empty, as in `when late != ""`.
  func failure(reading id: GroupID) -> Failure? {
    guard let group = state.plan.group(id), let within = group.within,
      state.members(of: id, at: place).isEmpty, state.binding.lost?[id] == nil
    else { return nil }
    guard case .found(_, let output) = group.selection else {
      return failure(reading: within)
        ?? failure(of: group, among: state.names(in: within, at: place))
    }
    let count: Int = group.isSingle == true ? names(in: output, group).count : 0
    return count > 1 ? failure(of: group, count: count, "the output \(output.name) names") : nil
  }

  func failure(ofGroupsIn condition: Expression, environment: Int) -> Failure? {
    for name in condition.names {
      let meanings: [String: NameTable.Meaning] = state.plan.environments[environment].meanings
      let meaning =
        meanings[name]
        ?? meanings[String(name.dropLast("_addresses".count))].flatMap {
          name.hasSuffix("_addresses") ? $0 : nil
        }
      for case .group(let id) in meaning?.pieces ?? [] {
        if let failure = failure(reading: id) { return failure }
      }
    }
    return nil
  }

  /// In a batch, the outputs may select hosts of other batches. Only those of this batch, if any, become members.
  private func everyone(_ group: GroupDeclaration, _ allowed: [String]) -> [String] {
    place.batch.isEmpty ? allowed : group.within.map { state.names(in: $0, at: nil) } ?? []
  }

  private func names(in output: OutputReference, _ group: GroupDeclaration) -> [String] {
    var seen: Set<String> = []
    if !state.formerMembers.isEmpty {
      seen = Set(state.formerMembers).subtracting(state.pool(of: group.id))
    }
    return state.words(of: output, at: place).filter { seen.insert($0).inserted }
  }

  private func failure(
    of group: GroupDeclaration, count: Int, _ subject: String, _ listed: String = ""
  ) -> Failure? {
    if count == 0, group.isOptional != true {
      let isLimited: Bool =
        state.binding.everyone != nil && group.selectors.contains(where: \.isByHost)
      return .group(group.id, "\(subject) no host" + (isLimited ? " within --limit" : ""))
    }
    guard group.isSingle == true, count > 1 else { return nil }
    return .group(group.id, "it is `single`, but \(subject) \(count) hosts" + listed)
  }
}
