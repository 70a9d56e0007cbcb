/// Finds the hosts of a group when a step or block first needs them.
enum GroupResolver {
  /// The members of a group. A group that outputs select is resolved and recorded on first use.
  static func resolve(
    _ id: GroupID, at place: Instance, _ pass: inout SchedulingPass
  ) -> Result<[String], Undecided> {
    let known = pass.state.members(of: id, at: place)
    if !known.isEmpty || pass.state.binding.lost?[id] != nil { return .success(known) }
    func fail(_ reason: String) -> Result<[String], Undecided> {
      .failure(Undecided(failure: .group(id, reason)))
    }
    let group = pass.state.plan.group(id)
    let isOptional = group?.isOptional ?? false
    guard let group, let within = group.within else {
      return isOptional ? .success([]) : fail("it has no hosts")
    }
    let allowed: [String]
    switch resolve(within, at: place, &pass) {
    case .success(let members): allowed = members
    case .failure(let reason): return .failure(reason)
    }
    let members: [String]
    do {
      try check(group, selectsFrom: allowed, at: place, pass)
      members = pass.state.selected(by: id, among: allowed, at: place)
    } catch {
      return .failure(error)
    }
    let found = Instance(id, batch: pass.state.selectionBatches(of: id, at: place)[0])
    if pass.state.foundGroups[found] != members {
      pass.record(.groupResolved(id, batch: found.batch, members: members))
    }
    return .success(members)
  }

  /// Fails unless the outputs have values, and select as many hosts as the group's attributes allow.
  private static func check(
    _ group: GroupDeclaration, selectsFrom allowed: [String], at place: Instance,
    _ pass: SchedulingPass
  ) throws(Undecided) {
    func problem(_ reason: String) -> Undecided { Undecided(failure: .group(group.id, reason)) }
    let state: RunState = pass.state
    // In a batch, the outputs may select hosts of other batches. Only those of this batch, if any, become members.
    let everyone: [String] =
      place.batch.isEmpty ? allowed : group.within.map { state.names(in: $0, at: nil) } ?? []
    var names: [String] = []
    var subject: String = ""
    switch group.selection {
    case .found(_, let output):
      subject = "the output \(output.name) names"
      for word in state.words(of: output, at: place) where !names.contains(word) {
        names.append(word)
      }
      if !state.formerMembers.isEmpty {
        let pool: [String] = state.pool(of: group.id)
        names.removeAll { state.formerMembers.contains($0) && !pool.contains($0) }
      }
      let values = AbsentValues(
        state: state, id: TaskID(place.path, batch: place.batch), isForecast: !pass.waits)
      // `optional` allows an output that names nobody, not one that was never read.
      if names.isEmpty, values.isAbsentEverywhere(output), values.isWithheld(output) {
        throw problem(
          "the output \(output.name) has no value, because " + values.reason(for: output))
      }
      let lost: Set<String> = Set((state.binding.lost ?? [:]).values.joined())
      for name in names where !everyone.contains(name) && !lost.contains(name) {
        throw problem("\(subject) \(name), which is not one of its hosts")
      }
    case .filtered(_, let condition, _, _):
      subject = "`\(condition.text)` holds on"
      names = state.selected(by: group.id, among: everyone, at: place)
      for host in allowed where !state.isGone(host, from: group.id) {
        if case .failure(let undecided) = state.decide(
          condition, environment: group.environment, at: place, on: host)
        {
          throw undecided
        }
      }
    case .condition, .names: break
    }
    if names.isEmpty, group.isOptional != true {
      let isLimited: Bool =
        state.binding.everyone != nil && group.selectors.contains(where: \.isByHost)
      throw problem("\(subject) no host" + (isLimited ? " within --limit" : ""))
    }
    if group.isSingle == true, names.count > 1 {
      throw problem("it is `single`, but \(subject) \(names.count) hosts")
    }
  }
}
