import RunbookCore

/// Makes the frames of a task from its step: what the host is asked, in which order.
package struct ExchangeBuilder {
  package var state: RunState
  package var vault: SecretVault

  package init(_ state: RunState, _ vault: SecretVault) {
    self.state = state
    self.vault = vault
  }

  /// The whole attempt: guards, action, checks, outputs; or the rollback.
  package func exchange(for id: TaskID, _ attempt: Attempt, now: Timestamp) -> Exchange? {
    guard attempt.purpose == .forward else { return RollbackBuilder(of: id, self)?.exchange(attempt, now: now) }
    if let past = state.asSeen(byReinstated: id) { return Self(past, vault).exchange(for: id, attempt, now: now) }
    guard let step = state.index.step(id.step) else { return nil }
    let fileGuard = fileGuard(id, step, .forward)
    var items = ClockProbe.items(before: id, step, in: state) + probes(.require, step.requires, id, step)
    if let task = state.tasks[id], PendingApply(step, task, in: state).isAllThatIsLeft {
      items += [applyAlone(id, step)].compactMap(\.self)
    } else {
      items += pendingApplyProbe(id, step) + probes(.unless, state.unless(of: id, step), id, step) + fileGuard
      if let action = action(id, step, .forward) { items.append(action) }
    }
    items += checksAndOutputs(id, step)
    var exchange = exchange(attempt.key, items, id, step, attempt: attempt.number)
    if !fileGuard.isEmpty {
      exchange.environment.merge(LaterWork(after: id, in: state, now: now).variables) { $1 }
      exchange.environment["reprise_foreign"] = endOfOtherUsersAttempt(id, step).map { String(now.milliseconds - $0.milliseconds) }
    }
    if step.changesFiles || step.isApply == true {
      exchange.environment["reprise_unchanged"] = String(ExchangeEnd.unchangedStatus)
    }
    if step.apply != nil || step.isApply == true, ApplyTrigger(of: id, in: state).isDueToAnotherUser {
      exchange.environment["reprise_due"] = "yes"
    }
    return exchange
  }

  /// The sum of the time limits of an attempt's probes, in milliseconds.
  func limitOfQuestions(of id: TaskID, _ purpose: Attempt.Purpose) -> Int {
    guard let step = state.step(of: id, purpose) else { return 0 }
    let items =
      switch purpose {
      case .forward:
        ClockProbe.items(before: id, step, in: state) + probes(.require, step.requires, id, step)
          + probes(.unless, step.unless, id, step) + probes(.check, step.checks, id, step) + outputs(id, step)
      case .rollback: probes(.check, step.rollbackChecks, id, step)
      }
    return (items + fileGuard(id, step, purpose) + pendingApplyProbe(id, step)).reduce(0) { sum, item in
      if case .probe(let probe) = item { sum + probe.limit } else { sum }
    }
  }

  /// Only the task's checks and outputs, without the action.
  package func poll(for id: TaskID, key: String) -> Exchange? {
    guard let step = state.index.step(id.step), let task = state.tasks[id] else { return nil }
    if task.isAskingUndo { return RollbackBuilder(of: id, self)?.poll(task, key: key) }
    if let past = state.asSeen(byReinstated: id) { return Self(past, vault).poll(for: id, key: key) }
    let items: [Exchange.Item]
    if case .polling(_, .settling) = task.phase {
      items = probes(.check, step.checks, id, step) { !$0.readsOwnOutputs }
    } else if task.isCheckingOutputs {
      items = probes(.check, step.checks, id, step) { $0.readsOwnOutputs }
    } else {
      items = checksAndOutputs(id, step)
    }
    return exchange(key, items, id, step, attempt: task.attempts.count)
  }

  /// The lasting checks and outputs of a task, for its own host or its `StandIn`.
  func recheck(of id: TaskID, on host: Target, key: String) -> Exchange? {
    guard let step = state.index.step(id.step), let task = state.tasks[id] else { return nil }
    let asked = TaskID(id.step, on: host, batch: id.batch)
    let items = probes(.check, step.checks, asked, step) { $0.isLasting } + outputs(asked, step) { $0.isLasting == true }
    return exchange(key, items, asked, step, attempt: task.attempts.count)
  }

  func freshOutputs(of id: TaskID, key: String) -> Exchange? {
    guard let step = state.index.step(id.step), let task = state.tasks[id] else { return nil }
    return exchange(key, outputs(id, step) { $0.isFresh == true }, id, step, attempt: task.attempts.count)
  }

  /// The probes for a forecast: the task's guards or, for a read-only step, all its probes. A `write` or
  /// `upload` gets one more `unless` at the end, which tests whether the file would change.
  ///
  /// - Parameter localText: the content of the file to upload, if it is to be compared line by line.
  package func questions(for id: TaskID, key: String, localText: String?, listing: DirectoryListing? = nil) -> Exchange? {
    guard let step = state.index.step(id.step) else { return nil }
    var items = probes(.require, step.requires, id, step) + probes(.unless, step.unless, id, step)
    if !step.changesHost { items += checksAndOutputs(id, step) }
    guard let difference = difference(id, step, isLocal: localText != nil) else {
      return exchange(key, items, id, step, attempt: 1)
    }
    items.append(
      .probe(
        Exchange.Probe(
          stage: .unless, index: step.unless.count, script: difference.given(listing),
          limit: step.action?.transfer != nil
            ? Limits.checksumMilliseconds : Limits.checkMilliseconds)))
    var exchange = exchange(key, items, id, step, attempt: 1)
    exchange.environment["reprise_context"] = String(FileDifference.context(vault.redactor))
    if !vault.redactor.isEmpty { exchange.environment["reprise_has_secrets"] = "yes" }
    if let localText { exchange.environment.merge(UploadedText.variables(for: localText)) { $1 } }
    return exchange
  }

  /// The local file that a task uploads, as an absolute path; nil for any other task. That of a
  /// directory is the name of an `UploadedDirectory`.
  package func localPath(of id: TaskID) -> String? {
    guard let step = state.index.step(id.step), let transfer = step.action?.transfer else {
      return nil
    }
    return transfer.name(at: absolutePath(transfer.localPath, id, step))
  }

  func absolutePath(_ local: Template, _ id: TaskID, _ step: Step) -> String {
    let path = state.text(local, for: id, environment: step.environment)
    return path.hasPrefix("/") ? path : (state.description?.directory ?? ".") + "/" + path
  }

  /// The probes that precede an upload's transfer. The verdict is `complete` if the host needs the file.
  package func uploadQuestions(for id: TaskID, key: String, listing: DirectoryListing?) -> Exchange? {
    guard let step = state.index.step(id.step), let transfer = step.action?.transfer else {
      return nil
    }
    let items = probes(.require, step.requires, id, step) + probes(.unless, state.unless(of: id, step), id, step)
    let isWanted = Exchange.Probe(
      stage: .require, index: step.guardPosition, script: script(for: transfer.isNeeded, id, step).given(listing),
      limit: Limits.checksumMilliseconds)
    return exchange(
      key, items + [.probe(isWanted)], id, step, attempt: 1)
  }

  /// The outputs of a task that needs no action, or whose action is over.
  package func outputQuestions(for id: TaskID, key: String) -> Exchange? {
    guard let step = state.index.step(id.step) else { return nil }
    let past = Self(state.asSeen(byLastActionOf: id), vault)
    return past.exchange(key, past.outputs(id, step), id, step, attempt: 1)
  }

  /// Only the task's secret outputs.
  package func secretOutputQuestions(for id: TaskID, key: String) -> Exchange? {
    guard let step = state.index.step(id.step) else { return nil }
    let items = outputs(id, step) { state.index.secretFlow.contains(step.path, $0.name) }
    return exchange(key, items, id, step, attempt: state.tasks[id]?.attempts.count ?? 1)
  }

  /// Takes or releases the run's locks on a host.
  package func lock(on host: String, key: String, isRelease: Bool) -> Exchange {
    let description = state.description
    let started = state.startedAt?.milliseconds ?? 0
    return Exchange(
      key: key,
      items: [
        .probe(
          Exchange.Probe(
            stage: .require, index: 0, script: ActionScript.lock(isRelease: isRelease),
            limit: Limits.checkMilliseconds))
      ],
      environment: [
        "reprise_locks": state.lockNames(on: host).joined(separator: "\n"),
        "reprise_holder": "\(description?.id ?? "") \(started)",
        "reprise_who": "run \(description?.id ?? "") of \(description?.identity.description ?? ""), "
          + "started by \(description?.operator ?? "")",
      ])
  }

  func exchange(
    _ key: String, _ items: [Exchange.Item], _ id: TaskID, _ step: Step, attempt: Int,
    isUndoing: Bool = false
  ) -> Exchange {
    if let past = state.asSeen(by: id) {
      return Self(past, vault).exchange(
        key, items, id, step, attempt: attempt, isUndoing: isUndoing)
    }
    var environment = state.environmentValues(
      for: id, environment: step.environment, attempt: attempt)
    for (name, value) in targets(id, step, isUndoing: isUndoing) { environment[name] = value }
    environment.merge(actionValues(id, step)) { $1 }
    environment.merge(applyValues(id, step)) { $1 }
    if state.binding.command != nil, let command = environment[AdHocCommand.variable] {
      environment[AdHocCommand.variable] = PipelineCache.strict(command, nil)
    }
    environment["reprise_sums"] = NoteNames.table(for: environment)
    let table = state.plan.environments[step.environment]
    if table.shellCallers?[GiveUp.variable] != nil
      || (isUndoing ? step.rollbackChecks : step.requires + step.unless + step.checks).contains(where: { GiveUp.isNamed(by: $0, table) })
    {
      environment[GiveUp.variable] = String(GiveUp.status)
    }
    var exchange = Exchange(
      key: key, items: items, environment: environment, user: state.user(of: id),
      directory: state.site(of: id) == .local ? state.description?.localDirectory : nil)
    exchange.dropUnreadValues()
    return exchange
  }

  func applyAlone(_ id: TaskID, _ step: Step) -> Exchange.Item? {
    guard let code = step.apply else { return nil }
    var apply = ActionScript.apply(script(code, id, step))
    // Without an action before it, the script must itself report that nothing has changed.
    apply.text = "unset reprise_key\n" + apply.text
    return .action(apply, timeout: state.amount(step.timeout, environment: step.environment))
  }

  func action(
    _ id: TaskID, _ step: Step, _ purpose: Attempt.Purpose
  ) -> Exchange.Item? {
    let own: Exchange.Script?
    switch (purpose, step.rollback) {
    case (_, .code(let code, _)) where step.isApply ?? false:
      own = ActionScript.apply(script(code, id, step))
    case (.rollback, .code(let code, _)): own = script(code, id, step)
    case (.rollback, .notNeeded), (.rollback, .refused), (.rollback, .noReturn): own = nil
    case (.forward, _), (.rollback, .byAction): own = actionScript(id, step, purpose)
    }
    return own.map {
      .action($0, timeout: state.amount(step.timeout, environment: step.environment))
    }
  }

  func text(of code: Code, _ step: Step) -> String {
    let shell = state.plan.environments[step.environment].shell
    guard code.isShell else { return code.text }
    return PipelineCache.strict(shell.isEmpty ? code.text : shell + "\n" + code.text, code.interpreter)
  }

  /// Without the checks that read the outputs: those follow in a poll.
  private func checksAndOutputs(_ id: TaskID, _ step: Step) -> [Exchange.Item] {
    probes(.check, step.checks, id, step) { !$0.readsOwnOutputs } + outputs(id, step)
  }

  private func outputs(
    _ id: TaskID, _ step: Step, where isWanted: (OutputDeclaration) -> Bool = { _ in true }
  ) -> [Exchange.Item] {
    step.outputs.enumerated().compactMap { position, output in
      guard isWanted(output) else { return nil }
      return output.source.map {
        .probe(
          Exchange.Probe(
            stage: .output, index: position, script: script($0, id, step),
            limit: Limits.checkMilliseconds)
        )
      }
    }
  }

  func probes(
    _ stage: ProbeStage, _ checks: [Check], _ id: TaskID, _ step: Step,
    where isWanted: (Check) -> Bool = { _ in true }
  ) -> [Exchange.Item] {
    checks.enumerated().compactMap { position, check in
      guard isWanted(check), check.isAskedOnHost else { return nil }
      var limit = state.amount(check.within, environment: step.environment) ?? Limits.checkMilliseconds
      // With `for`, keep each probe short: one that takes minutes does not show that the check
      // held throughout.
      if check.length != nil { limit = min(limit, Limits.checkMilliseconds) }
      var probe = Exchange.Probe(
        stage: stage, index: position, script: Exchange.Script(text: ""),
        isNegated: check.isNegated, limit: limit)
      switch check.subject {
      case .code(let code, let says):
        probe.script = script(code, id, step)
        probe.says = says.map {
          (state.asSeen(by: id) ?? state).text($0, for: id, environment: step.environment)
        }
      case .tcp:
        probe.script.text = ReachScript.tcp(variable: target(stage, position))
      case .http(_, let status, let says):
        probe.script.text = ReachScript.http(variable: target(stage, position), status: status)
        probe.says = says.map {
          (state.asSeen(by: id) ?? state).text($0, for: id, environment: step.environment)
        }
      case .expression:
        return nil
      }
      return .probe(probe)
    }
  }

  /// Addresses of `tcp` and `http` reach their scripts as values, like everything else.
  private func targets(
    _ id: TaskID, _ step: Step, isUndoing: Bool
  ) -> [(String, String)] {
    var result: [(String, String)] = []
    for (stage, checks) in [
      (ProbeStage.require, step.requires), (.unless, step.unless),
      (.check, isUndoing ? step.rollbackChecks : step.checks),
    ] {
      for (position, check) in checks.enumerated() {
        switch check.subject {
        case .tcp(let template), .http(let template, _, _):
          result.append(
            (
              target(stage, position),
              state.text(template, for: id, environment: step.environment)
            ))
        case .code, .expression: break
        }
      }
    }
    return result
  }

  private func target(_ stage: ProbeStage, _ position: Int) -> String {
    "reprise_\(stage.rawValue)_\(position)"
  }
}

/// Which secrets a piece of code gets: those that it mentions, and nothing else.
extension ExchangeBuilder {
  /// The secrets that the code of a task mentions: they are read anew before it starts.
  ///
  /// - Parameter isReload: its outputs are to be read again, which a rollback may need.
  package func secrets(for id: TaskID, isReload: Bool = false) -> Set<SecretID> {
    guard let step = state.index.step(id.step) else { return [] }
    let table = state.plan.environments[step.environment]
    let last = state.tasks[id]?.attempts.last.flatMap { state.attempts[$0] }
    let codes = last?.attempt.purpose == .rollback && !isReload ? step.rollbackCodes : step.secretReaders
    return Set(
      codes.flatMap { Mentions(in: $0, table).secrets.values }
        + state.secretSlots(readBy: id).map(\.secretID))
  }

  func script(_ code: Code, _ id: TaskID, _ step: Step) -> Exchange.Script {
    let table = state.plan.environments[step.environment]
    let mentions = Mentions(in: code, table)
    let mentioned = mentions.secrets
    var secrets = mentioned.compactMapValues { vault.value(of: $0) }
    let missing = mentioned.keys.filter { secrets[$0] == nil }.min()
    let readings = state.index.secretFlow.readings(of: step.path).filter {
      mentions.contains($0.name)
        && (!$0.reference.writers.contains(step.path) || step.codesAfterOutputs.contains(code))
    }
    secrets.merge(secretOutputs(readings, id)) { $1 }
    var script = Exchange.Script(
      text: text(of: code, step), interpreter: code.interpreter, secrets: secrets,
      missing: missing ?? missingOutput(readings, id))
    script.directories = state.plan.directories(in: table, where: mentions.contains)
    return script
  }

  /// The name of a secret output that the code reads, and whose value was set but is no longer known.
  private func missingOutput(_ readings: [SecretFlow.Reading], _ id: TaskID) -> String? {
    readings.first { reading in
      state.slots(of: reading, for: id).contains { vault.value(of: $0.slot.secretID) == nil }
    }?.name
  }

  /// The values of the secret outputs that the code mentions, keyed by the name that it uses.
  private func secretOutputs(_ readings: [SecretFlow.Reading], _ id: TaskID) -> [String: [UInt8]] {
    var values: [String: [UInt8]] = [:]
    for reading in readings {
      let known = state.slots(of: reading, for: id).compactMap { host, slot in
        vault.value(of: slot.secretID).map { (host, $0) }
      }
      guard reading.isList else {
        values[reading.name] = known.first?.1
        continue
      }
      let lines = known.flatMap { host, value in
        value.split(separator: 10, omittingEmptySubsequences: false)
          .map { Array("\(host ?? "")\t".utf8) + $0 }
      }
      values[reading.name] = Array(lines.joined(separator: [10]))
    }
    return values
  }
}

extension Exchange {
  /// Drops variables that no code mentions, longest first, until the environment fits. Otherwise one large
  /// unused output would keep all later steps from starting.
  fileprivate mutating func dropUnreadValues() {
    var total = environment.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count + 2 }
    guard
      total > Limits.environmentBytes
        || environment.values.contains(where: { $0.utf8.count > Limits.valueBytes })
    else { return }
    let words = scripts.reduce(into: Set<String>()) { $0.formUnion(SecretFlow.words(of: $1.text)) }
    for (name, value) in environment.sorted(by: { $0.value.utf8.count > $1.value.utf8.count }) {
      let length = value.utf8.count
      guard length > Limits.valueBytes || total > Limits.environmentBytes else { return }
      if words.contains(name) { continue }
      environment[name] = nil
      total -= name.utf8.count + length + 2
    }
  }
}
