import RunbookCore
import RunbookReport

extension RunSession {
  /// Refuses to go on from a question if a host that the run has yet to reach leads to another machine by now, and
  /// releases the run. After any other stop, the operator may have repaired the SSH configuration.
  package func checkAliases(_ access: HostAccess, _ commands: Commands) async throws(CommandError) {
    let state = opening.state
    guard !before.questions.isEmpty || before.owner.stopReason == .answered,
      !isCancelling, !isRollbackRequested, !state.acceptsOtherMachines,
      // Another machine has its own way to the same hosts.
      state.description?.machine == Person.current.machine
    else { return }
    let awaited = state.binding.hosts.filter {
      state.hosts[.host($0.name)]?.directoryID == nil && state.abandonedHosts[$0.name] == nil
        && before.owner.giveUpCauses[.host($0.name)] == nil
    }
    let moved = await MachinePlaces.moved(among: awaited, access)
    for host in awaited {
      guard let now = moved[host.name], let login = host.sshLogin, let meant = login.place else {
        continue
      }
      if Person.isStandby { await leave(.lacking("the way to \(login.name) at \(meant)")) }
      await journal.release()
      throw .usage(
        "\(login.name) now leads to \(now), but run \(run) was started for \(meant)",
        help: "point it back in your SSH configuration and resume, or start again:  "
          + commands.beginAnew(state))
    }
  }
}
