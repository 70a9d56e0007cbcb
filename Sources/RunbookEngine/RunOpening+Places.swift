import RunbookCore

extension RunOpening {
  /// Notes what these hosts' names mean for the rest of the run.
  package mutating func place(_ hosts: [PlacedHost]) {
    guard !hosts.isEmpty, let time = facts.last?.time else { return }
    let fact = Fact(time: time, event: .placesResolved(hosts))
    state.apply(fact)
    facts.append(fact)
  }
}
