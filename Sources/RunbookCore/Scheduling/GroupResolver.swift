/// Finds the hosts of a group when a step or block first needs them.
enum GroupResolver {
  /// The members of a group. A `from output` group is resolved and recorded on first use.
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
    guard case .found(let within, let output)? = group?.selection else {
      return isOptional ? .success([]) : fail("it has no hosts")
    }
    let allowed: [String]
    switch resolve(within, at: place, &pass) {
    case .success(let members): allowed = members
    case .failure(let reason): return .failure(reason)
    }
    var names: [String] = []
    for word in pass.state.words(of: output, at: place) where !names.contains(word) {
      names.append(word)
    }
    if !pass.state.formerMembers.isEmpty {
      let pool = pass.state.pool(of: within)
      names.removeAll { pass.state.formerMembers.contains($0) && !pool.contains($0) }
    }
    if names.isEmpty {
      let values = AbsentValues(
        state: pass.state, id: TaskID(place.path, batch: place.batch), isForecast: !pass.waits)
      // `optional` allows an output that names nobody, not one that was never read.
      if values.isAbsentEverywhere(output), values.isWithheld(output) {
        return fail("the output \(output.name) has no value, because " + values.reason(for: output))
      }
      if !isOptional { return fail("the output \(output.name) names no host") }
    }
    let lost = Set((pass.state.binding.lost ?? [:]).values.joined())
    // In a batch, the output may name hosts of other batches. Only those of this batch, if any,
    // become members.
    let everyone = place.batch.isEmpty ? allowed : pass.state.names(in: within, at: nil)
    for name in names where !everyone.contains(name) && !lost.contains(name) {
      return fail("the output \(output.name) names \(name), which is not one of its hosts")
    }
    if group?.isSingle ?? false, names.count > 1 {
      return fail("it is `single`, but the output \(output.name) names \(names.count) hosts")
    }
    let members = allowed.filter(names.contains)
    let found = Instance(id, batch: pass.state.selectionBatches(of: id, at: place)[0])
    if pass.state.foundGroups[found] != members {
      pass.record(.groupResolved(id, batch: found.batch, members: members))
    }
    return .success(members)
  }
}
