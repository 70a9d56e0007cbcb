import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `--key` and `--wait`.
extension RunCommand {
  /// Starts the run, unless its key has one already.
  @MainActor func startOnce() async throws -> ExitStatus {
    // Two servers may each get a remote caller's request.
    guard let text = key?.trimmed ?? Caller.current?.request.id ?? (wait ? RunID.newTag() : nil)
    else { return try await start(with: startKey) }
    let store: any RunStore = try await common.location.openStore(forNewRun: true)
    let key: StartKey = try startKey(for: text)
    if let run = try await run(of: key, in: store) { return try await attach(to: run, in: store) }
    let status: ExitStatus
    do {
      status = wait ? try await startInTurn(with: key, in: store) : try await start(with: key)
    } catch {
      // The same command may have been faster elsewhere.
      guard ExitStatus(CommandError(error)) != .usage, let run = try? await run(of: key, in: store)
      else { throw error }
      return try await attach(to: run, in: store)
    }
    guard wait, let run = try await run(of: key, in: store) else { return status }
    if isQueued { return try await attach(to: run, in: store, isNew: true) }
    return try await outlastHostLocks(of: run, in: store, after: status)
  }

  /// One pipeline may deploy several runbooks, and to several environments.
  private func startKey(for text: String) throws(CommandError) -> StartKey {
    let declared: [InputDeclaration] = try RunbookDirectory.load(
      chosen.name, in: chosen.place.directory
    ).plan.inputs
    return StartKey(
      key: [Person.current.name, "command", chosen.name, chosen.environment.name ?? "", text],
      request: try chosen.given.values(for: declared).map { "\($0)=\($1)" }.sorted()
        + chosen.limit.words.map { "--limit=" + $0 } + chosen.steps.selection.arguments
        + (at.map { ["--at=" + $0.text] } ?? []))
  }

  @MainActor private func run(of key: StartKey, in store: any RunStore) async throws -> String? {
    guard let run = try await key.run(in: store) else { return nil }
    guard run.isSame else {
      throw CommandError.usage(
        "this key has started run \(run.id), with other inputs, hosts, steps or time",
        help: "nothing was started. Give each build a key of its own")
    }
    return run.id
  }

  // MARK: - A command that is repeated

  @MainActor private func attach(to id: String, in store: any RunStore, isNew: Bool = false)
    async throws -> ExitStatus
  {
    if !isNew { say("This key has started run \(id) before, so no other is started.") }
    let followed: FollowedRun = FollowedRun(store: store, id: id, manner: manner)
    guard let (run, isTakenOver) = try await followed.follow(waitsForStart: wait) else {
      return try await giveUp(id, in: store)
    }
    guard !isTakenOver, !isNew, goesOn(after: run.state),
      Caller.has(.operate, on: try await store.state(of: id))
    else {
      let status: ExitStatus = try await RunningRun(store: store, summary: run, manner: manner)
        .result()
      // A rollback that somebody has asked for is their success, and no deployment.
      return run.state == .ended(.rolledBack) ? .failed : status
    }
    return try await outlastHostLocks(of: id, in: store, after: goOn(with: id, isOwn: true))
  }

  /// A job that is cancelled leaves nothing that goes on by itself, whichever process has its run.
  @MainActor private func giveUp(_ id: String, in store: any RunStore) async throws -> ExitStatus {
    let run: RunSummary = try await store.summary(of: id)
    guard Caller.has(.operate, on: try await store.state(of: id)) else {
      say("Run \(id) goes on, since stopping it needs the role `operate`.")
      return .stopped
    }
    if run.owner == nil {
      var command: CancelCommand = try CancelCommand.parse([id])
      (command.hosts, command.common, command.json) = (chosen.hosts, common, json)
      _ = try await command.execute()
    } else {
      var command: StopCommand = try StopCommand.parse([id])
      (command.common, command.json) = (common, json)
      _ = try await command.execute()
    }
    return .stopped
  }

  /// Whether only the command or a connection has gone wrong, and nothing about the run has to be decided.
  private func goesOn(after state: RunSummary.State) -> Bool {
    switch state {
    case .interrupted, .stopped(.detached), .stopped(.hostUnreachable), .stopped(.lockHeld),
      .stopped(.answered), .stopped(.waitingForPerson):
      true
    default: false
    }
  }

  // MARK: - Waiting

  @MainActor private func startInTurn(with key: StartKey, in store: any RunStore) async throws
    -> ExitStatus
  {
    if isQueued { return try await start(with: key) }
    let line: WaitingLine = WaitingLine(
      for: RunIdentity(chosen.name, in: chosen.environment.name), in: store)
    var (said, isRepeated): (String?, Bool) = (nil, false)
    func mention(_ text: String) {
      if said != text { say(text) }
      said = text
    }
    while true {
      // Nothing starts for a job that was killed, and it loses its place.
      guard CallerTerminal.current?.isPresent != false else {
        try await Task.sleep(for: .milliseconds(250))
        continue
      }
      if try await key.run(in: store) != nil {
        await line.leave()
        throw JournalError.other("this key has already started a run")
      }
      guard try await line.stand() == 0 else {
        mention("Waiting for an earlier command that waits to run \(chosen.name).")
        try await Task.sleep(for: .seconds(1))
        continue
      }
      if said != nil, let caller = CallerTerminal.current,
        await !blocking({ caller.answersRollCall() })
      {
        await line.leave()
        continue
      }
      let keeper: Task<Void, any Error> = Task {
        while try await key.run(in: store) == nil {
          if CallerTerminal.current?.isPresent != false { _ = try await line.stand() }
          try await Task.sleep(for: .milliseconds(500))
        }
        await line.leave()
      }
      do {
        let status: ExitStatus = try await start(with: key, isRepeated: isRepeated)
        await end(keeper, leaving: line)
        return status
      } catch {
        guard let (other, reason) = Self.obstacle(in: CommandError(error)) else {
          await end(keeper, leaving: line)
          throw error
        }
        mention("Waiting, because \(reason).")
        isRepeated = true
        try await awaitEnd(of: other, in: store)
        await end(keeper, leaving: nil)
      }
    }
  }

  @MainActor private func end(_ keeper: Task<Void, any Error>, leaving line: WaitingLine?) async {
    keeper.cancel()
    _ = await keeper.result
    await line?.leave()
  }

  /// The run that is in the way, if waiting can help.
  private static func obstacle(in error: CommandError) -> (run: String, reason: String)? {
    switch error {
    case .journal(.lockHeld(let name, let run)): (run, "the lock \"\(name)\" is held by run \(run)")
    case .collision(let collision) where collision.cause != .silentHost:
      (
        collision.other.runID,
        Caller.has(.view, on: collision.other) ? collision.problem : "another run is in the way"
      )
    default: nil
    }
  }

  /// Returns after a while anyway: a run may give way before its end, and only a host knows when the action of a detached one has ended.
  @MainActor private func awaitEnd(of run: String, in store: any RunStore) async throws {
    let first: RunSummary = try await store.summary(of: run)
    let deadline: Deadline = Deadline(after: .seconds(first.owner == nil ? 5 : 30))
    var now: RunSummary = first
    repeat {
      try await Task.sleep(for: .milliseconds(250))
      now = try await store.summary(of: run)
    } while !deadline.hasPassed
      && (now.owner != nil || first.owner == nil && now.position == first.position && !now.isOver)
  }

  /// A lock on a host may belong to a run of another state, so only trying again shows whether it is free.
  @MainActor private func outlastHostLocks(
    of run: String, in store: any RunStore, after first: ExitStatus
  ) async throws -> ExitStatus {
    var status: ExitStatus = first
    while wait, case let before = try await store.summary(of: run),
      case .stopped(.lockHeld) = before.state,
      Caller.has(.operate, on: try await store.state(of: run))
    {
      say("Waiting; the next try is in 15 seconds.")
      Interruptions.restoreDefaults()
      try await Task.sleep(for: .seconds(15))
      guard CallerTerminal.current?.isPresent != false,
        try await store.summary(of: run).position == before.position
      else { break }
      status = try await goOn(with: run, isOwn: true)
    }
    return status
  }

  @MainActor private func say(_ text: String) {
    manner.output.write([Line(text)].rendered(manner.style))
  }
}
