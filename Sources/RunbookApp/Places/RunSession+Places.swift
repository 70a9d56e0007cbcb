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

  /// Refuses early for the hosts that the run has yet to reach, and journals the moves that are accepted. `PlaceGuard`
  /// looks after the rest, since a rollback may not need a host at all.
  private mutating func compareAliases(_ access: HostAccess, _ commands: Commands)
    async throws(CommandError)
  {
    let (state, isAccepted) = (opening.state, acceptsOtherMachines)
    let moved = await MovedHost.all(in: state, access) { isAccepted || !state.hasReached($0.name) }
    // A corrected port or jump host also serves the hosts that were not tried.
    let repairs = Set(moved.filter { hadFailed($0.name) }.flatMap(\.changes))
    var accepted: [PlacedHost] = []
    for host in moved {
      let change =
        "\(host.login) now leads to \(host.now), but run \(run) was started for \(host.meant)"
      if isAccepted || host.changes.isSubset(of: repairs) {
        Output.error.write("warning: \(Printable.text(change))\n")
        accepted.append(PlacedHost(host.name, machine: host.now))
      } else if state.rollbacks[Instance("")] == nil {
        let elsewhere = state.otherOrigin.map {
          "continue on \($0); only if both lead to the same machine, add"
            + Safeguard.flag([.replacedHost])
        }
        throw .usage(
          change,
          help: elsewhere ?? "\(SSHPlaces.remedy) and resume, or start again:  "
            + commands.beginAnew(state))
      }
    }
    opening.place(accepted)
  }

  /// The operator has typed `--override replaced-host`, and not for an address that an edited inventory has changed.
  private var acceptsOtherMachines: Bool {
    if opening.state.corrected.hosts.values.contains(where: \.isReaddressed) { return false }
    return opening.facts.contains {
      if case .overridden(.replacedHost, _) = $0.event { true } else { false }
    }
  }

  /// Whether the host could not be reached in its place. If it leads elsewhere now, the configuration was wrong.
  private func hadFailed(_ host: String) -> Bool {
    let (owner, target) = (before.owner, Target.host(host))
    if case .givenUp(_, let remedy?)? = owner.connections[target],
      remedy.hasPrefix(SSHPlaces.remedy)
    {
      return false
    }
    return owner.giveUpCauses[target] != nil || owner.awaited[target] != nil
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
