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
    if let failure = SelectionCheck(state: pass.state, place: place, isForecast: !pass.waits)
      .failure(of: group, among: allowed)
    {
      return .failure(Undecided(failure: failure))
    }
    let members: [String] = pass.state.selected(by: id, among: allowed, at: place)
    let found = Instance(id, batch: pass.state.selectionBatches(of: id, at: place)[0])
    if pass.state.foundGroups[found] != members {
      pass.record(.groupResolved(id, batch: found.batch, members: members))
    }
    return .success(members)
  }
}
