/// Secret outputs are never journaled, so each owner reloads them before it starts an attempt or fetches
/// output. It needs all of them for masking: any step might print one, for example from a file.
struct SecretReloader {
  enum Reload: Hashable {
    case done, underway
    case failed(Failure)
  }

  /// Whether secret outputs are still being reloaded. Computed on first use in each pass.
  private var isReloading: Bool?

  /// Requests all secret outputs that this owner lacks. Fails only for those that the task's code mentions.
  mutating func request(for id: TaskID, _ purpose: Attempt.Purpose, _ pass: inout SchedulingPass)
    -> Reload
  {
    let mentioned = reload(readBy: id, purpose, readers: [], &pass)
    return reloadAll(&pass) ? .underway : mentioned
  }

  /// Requests the missing secret outputs. Returns true while any is pending.
  private mutating func reloadAll(_ pass: inout SchedulingPass) -> Bool {
    if let isReloading { return isReloading }
    // Skip writers that have not ended: they deliver their outputs anyway. Don't wait for a connection to a
    // host that `--limit` defers, or to any host during a cancel.
    let wanted = pass.state.owner.outputsToReload.filter { _, writer in
      pass.state.tasks[writer]?.outcome != nil
        && (pass.state.owner.connections[pass.state.site(of: writer)] == .up
          || pass.state.cancelledBy == nil
            && Participation(of: writer, for: .followUp, in: pass.state) != .deferred)
    }.filter { _, writer in
      // Reading it may need a temporary change that is about to be made again.
      let changes: [TaskID] = pass.state.liftedChanges(around: writer)
      return !changes.contains { !pass.state.isUndone($0) && Lifting.isComing($0, &pass.state) }
    }
    for (slot, writer) in wanted {
      if case .failed(.output(let name, _)) = reload(slot, of: writer, readers: [], &pass),
        pass.state.owner.outputsToReload[slot] != nil
      {
        pass.record(.outputLost(writer, name: slot.name, problem: "\(name) is no longer known"))
      }
    }
    isReloading = !wanted.isEmpty
    return !wanted.isEmpty
  }

  /// Requests the secret outputs that the task's code mentions.
  ///
  /// - Parameter readers: the tasks that are waiting for this reload; used to break cycles.
  private func reload(
    readBy id: TaskID, _ purpose: Attempt.Purpose, readers: Set<TaskID>,
    _ pass: inout SchedulingPass
  )
    -> Reload
  {
    var result = Reload.done
    let readers = readers.union([id])
    for slot in pass.state.secretSlots(readBy: id, purpose) {
      // A task can't read a later task's output, even if the name appears in its code.
      guard let writer = pass.state.secretWriters[slot],
        !pass.state.owner.heldOutputs.contains(slot),
        !readers.contains(writer)
      else { continue }
      result = reload(slot, of: writer, readers: readers, &pass)
      if case .failed = result { return result }
    }
    return result
  }

  /// Requests one secret output, after those that its writer's code mentions.
  private func reload(
    _ slot: OutputSlot, of writer: TaskID, readers: Set<TaskID>, _ pass: inout SchedulingPass
  ) -> Reload {
    if let problem = pass.state.owner.lostOutputs[slot] {
      return .failed(.output(slot.name, "it can't be read again: \(problem)"))
    }
    let mentioned = reload(readBy: writer, .forward, readers: readers, &pass)
    guard mentioned == .done else { return mentioned }
    if pass.isUp(pass.state.site(of: writer)) {
      pass.request(.reloadSecretOutputs(writer))
    } else if case let host = Participation(of: pass.state.site(of: writer), in: pass.state),
      host.isGivenUp
    {
      let problem = host.isLeftBehind ? "its host was left behind" : "its host can't be reached"
      pass.record(.outputLost(writer, name: slot.name, problem: problem))
      return reload(slot, of: writer, readers: readers, &pass)
    }
    return .underway
  }
}
