import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import RunbookTransport

extension RunSession {
  /// Before a run continues: resolves the names that its start has left open, and compares the SSH aliases. A refusal
  /// releases the run.
  package mutating func settlePlaces(_ access: HostAccess, _ commands: Commands)
    async throws(CommandError)
  {
    guard eventCount > 0, !isCancelling else { return }
    do throws(CommandError) {
      try await compareAliases(access, commands)
      try await resolveOpenNames(access)
    } catch {
      if Person.isStandby { await leave(.lacking("the way to the hosts that it was started for")) }
      await journal.release()
      throw error
    }
  }

  /// For the hosts that the run has yet to reach. `PlaceGuard` asks the others themselves.
  private mutating func compareAliases(_ access: HostAccess, _ commands: Commands)
    async throws(CommandError)
  {
    let (state, isAccepted) = (opening.state, acceptsOtherMachines)
    // Another machine has its own way to the same hosts.
    let origin = state.description?.resolvedOn ?? state.description?.machine
    guard isAccepted || origin == Person.current.machine && state.rollbacks[Instance("")] == nil
    else { return }
    let hosts = state.binding.hosts.filter {
      (isAccepted || state.hosts[.host($0.name)]?.directoryID == nil)
        && state.abandonedHosts[$0.name] == nil
    }
    let moved = await MachinePlaces.moved(among: hosts, access)
    if moved.isEmpty { return }
    let isRepair = await isRepaired(access)
    var accepted: [PlacedHost] = []
    for host in hosts {
      guard let now = moved[host.name], let login = host.sshLogin, let meant = login.place else {
        continue
      }
      let change = "\(login.name) now leads to \(now), but run \(run) was started for \(meant)"
      guard isAccepted || isRepair else {
        throw .usage(
          change,
          help: "\(SSHPlaces.remedy) and resume, or start again:  "
            + commands.beginAnew(state))
      }
      Output.error.write("warning: \(Printable.text(change))\n")
      accepted.append(PlacedHost(host.name, machine: now))
    }
    opening.place(accepted)
  }

  /// The operator has typed `--override replaced-host`. A rewind hands on all of `--ignore-drift` by name.
  private var acceptsOtherMachines: Bool {
    if before.owner.stopReason == .rewound, before.owner.ignoresDrift { return false }
    return opening.facts.contains {
      if case .overridden(.replacedHost, _) = $0.event { true } else { false }
    }
  }

  /// Whether a host that could not be reached in its place leads elsewhere now. Then the configuration was wrong, perhaps
  /// also for the hosts that were not tried.
  private func isRepaired(_ access: HostAccess) async -> Bool {
    let owner = before.owner
    let failed = before.binding.hosts.filter { host in
      let target: Target = .host(host.name)
      if case .givenUp(_, let remedy?)? = owner.connections[target],
        remedy.hasPrefix(SSHPlaces.remedy)
      {
        return false
      }
      return owner.giveUpCauses[target] != nil || owner.awaited[target] != nil
    }
    return await !MachinePlaces.moved(among: failed, access).isEmpty
  }

  /// For a run that was queued, or stored by an older release, and has reached no host.
  private mutating func resolveOpenNames(_ access: HostAccess) async throws(CommandError) {
    guard opening.state.hosts.keys.allSatisfy({ $0 == .local }) else { return }
    var open = opening.state.binding
    open.hosts.removeAll { $0.place != nil || $0.sshLogin?.place != nil }
    if open.hosts.isEmpty { return }
    let found = try await HostPlaces.resolve(open, access).hosts.map {
      PlacedHost($0.name, machine: $0.sshLogin?.place, container: $0.containerPlace)
    }
    opening.place(found.filter { $0.machine != nil || $0.container != nil })
  }
}
