import RunbookCore
import RunbookEngine
import RunbookReport

extension RunStore {
  /// Collects the output of failed and in-doubt actions for the closing lines of a command.
  ///
  /// Best effort: a failure is still reported if its output can't be read.
  @MainActor package func evidence(of state: RunState) async -> RunEvidence {
    var evidence = RunEvidence()
    let troubled: [TaskState] = state.troubledTasks
    let failed = troubled.filter(\.hasFailed)
      .sorted { ($0.endOrder ?? 0) < ($1.endOrder ?? 0) }
    for task in failed.prefix(32) {
      if task.outcome == .failed(.unfinished), let action = state.standingAction(of: task.id) {
        evidence.tails[task.id] = try? await lastLines(of: action.id, state)
      }
      guard case .failed(.action)? = task.outcome else { continue }
      evidence.tails[task.id] = await lastLines(of: task, .forward, state)
      evidence.files[task.id] = await fileProgress(of: task, state)
    }
    for task in troubled where task.isUndoneBadly {
      guard case .ended(.failed(.action)) = task.undo else { continue }
      evidence.undoTails[task.id] = await lastLines(of: task, .rollback, state)
    }
    for key in Remainder.all(in: state).compactMap(\.attempt).prefix(32) {
      evidence.admissions[key] = (try? await lastLines(of: key, state))?.unlessEmpty
    }
    for (id, _) in state.doubts.prefix(32) {
      guard let key = state.tasks[id]?.attempts.last else { continue }
      evidence.lineCounts[id] = try? await countLines(of: key, state.runID)
    }
    return evidence
  }

  /// Many hosts may fail alike, so only the first few of each step, attempt number and status are read.
  @MainActor package func lastLinesOfFailedAttempts(_ state: RunState) async -> [AttemptKey: [String]] {
    var (counts, tails): ([String: Int], [AttemptKey: [String]]) = ([:], [:])
    for attempt in state.attempts.values where tails.count < 500 {
      guard let end = attempt.end, let status = end.status, status != 0, !end.isUnchanged else { continue }
      let kind: String = "\(attempt.task.step) \(attempt.attempt.number) \(status)"
      counts[kind, default: 0] += 1
      if counts[kind, default: 0] <= 50 { tails[attempt.id] = (try? await lastLines(of: attempt.id, state))?.unlessEmpty }
    }
    return tails
  }

  /// For a file action that an `apply` follows. Its file is unchanged only if every attempt was refused.
  @MainActor private func fileProgress(of task: TaskState, _ state: RunState) async -> FileProgress? {
    guard state.index.step(task.id.step)?.apply != nil || !state.index.applies(after: task.id).isEmpty else { return nil }
    let keys: [AttemptKey] = task.attempts.filter { state.attempts[$0]?.attempt.purpose == .forward }
    guard let last = keys.last, let progress = await fileProgress(of: last, state) else { return nil }
    guard progress == .unchanged else { return progress }
    guard keys.count <= 32 else { return nil }
    for key in keys.dropLast() where await fileProgress(of: key, state) != .unchanged { return nil }
    return .unchanged
  }

  @MainActor private func fileProgress(of key: AttemptKey, _ state: RunState) async -> FileProgress? {
    guard
      let pieces = try? await output(
        of: state.runID, key: key, .output, from: OutputPosition(), limit: 4096)
    else { return nil }
    var bytes: [UInt8] = []
    for case .bytes(let more, _) in pieces { bytes += more }
    return FileProgress(
      output: String(decoding: bytes, as: UTF8.self), lastLine: (try? await lastLines(of: key, state))?.last)
  }

  /// The last lines of the task's latest attempt with this purpose; nil if it printed nothing.
  @MainActor private func lastLines(
    of task: TaskState, _ purpose: Attempt.Purpose, _ state: RunState
  ) async -> [String]? {
    guard let key = task.attempts.last(where: { state.attempts[$0]?.attempt.purpose == purpose })
    else { return nil }
    let lines = (try? await lastLines(of: key, state)) ?? []
    return lines.isEmpty ? nil : lines
  }

  /// The last three lines on standard error, or on standard output where there are none.
  @MainActor private func lastLines(
    of key: AttemptKey, _ state: RunState
  ) async throws(JournalError) -> [String] {
    guard let attempt = state.attempts[key] else { return [] }
    for stream in [OutputStream.error, .output] {
      let known = attempt[stream]
      let start = OutputPosition(
        generation: known.generation, offset: max(0, known.offset - 4096))
      var bytes: [UInt8] = []
      for piece in try await output(
        of: state.runID, key: key, stream, from: start, limit: 8192)
      {
        if case .bytes(let more, _) = piece { bytes += more }
      }
      let lines = bytes.split(separator: 0x0A).map { Printable.line($0) }
        .filter { !$0.allSatisfy(\.isWhitespace) }
      if !lines.isEmpty { return lines.suffix(3).map { Printable.head(of: $0, width: 300) } }
    }
    return []
  }

  @MainActor private func countLines(of key: AttemptKey, _ run: String) async throws(JournalError)
    -> Int
  {
    var count = 0
    for stream in OutputStream.allCases {
      var position = OutputPosition()
      while true {
        let pieces = try await output(of: run, key: key, stream, from: position, limit: 256 << 10)
        guard let last = pieces.last else { break }
        for case .bytes(let bytes, _) in pieces { count += bytes.count { $0 == 0x0A } }
        position = last.end
      }
    }
    return count
  }
}

extension RunStore {
  /// Builds the report of a run from its events, after verifying their hash chain.
  ///
  /// - Parameter path: the directory of the state, for the error.
  @MainActor package func document(
    of run: RunSummary, state path: String
  ) async throws(JournalError) -> RunDocument {
    var facts: [Fact] = []
    let source = try await source(of: run.id)
    let verdict = try await verify(run.id)
    try await forEachFact(of: run.id) { facts.append($0.fact) }
    switch verdict {
    case .broken(let breach): throw .damaged(path: path, detail: breach.detail(run.id))
    case .intact(let events, let head):
      var state = RunState(plan: source.plan, binding: source.binding)
      // Events appended after the verification are left to the next report.
      let proven = Array(facts.prefix(events))
      for fact in proven { state.apply(fact) }
      var found: RunEvidence = await evidence(of: state)
      found.failedAttempts = await lastLinesOfFailedAttempts(state)
      return RunDocument(
        state, facts: proven, began: (source.plan, source.binding), chainHead: head.hexadecimal,
        isInterrupted: run.state == .interrupted, evidence: found)
    }
  }
}
