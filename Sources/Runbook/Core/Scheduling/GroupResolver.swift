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
    guard case .found(let within, let output)? = pass.state.plan.group(id)?.selection else {
      return fail("it has no hosts")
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
    if names.isEmpty { return fail("the output \(output.name) names no host") }
    let lost = Set((pass.state.binding.lost ?? [:]).values.joined())
    // In a batch, the output may name hosts of other batches. Only those of this batch, if any,
    // become members.
    let everyone = place.batch.isEmpty ? allowed : pass.state.names(in: within, at: nil)
    for name in names where !everyone.contains(name) && !lost.contains(name) {
      return fail("the output \(output.name) names \(name), which is not one of its hosts")
    }
    let members = allowed.filter(names.contains)
    let found = Instance(id, batch: place.batch)
    if pass.state.foundGroups[found] != members {
      pass.record(.groupResolved(id, batch: place.batch, members: members))
    }
    return .success(members)
  }
}
