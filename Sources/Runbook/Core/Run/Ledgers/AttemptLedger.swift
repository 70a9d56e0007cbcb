/// Every attempt of the run: how much of its output is journaled, and how it ended.
struct AttemptLedger: Sendable {
  private(set) var attempts: [AttemptKey: AttemptState] = [:]
  private(set) var secretSalt: Int?
  private(set) var inFlight: Set<AttemptKey> = []
  /// How many attempts have started.
  private(set) var count: Int = 0

  mutating func start(_ attempt: Attempt, of id: TaskID, on host: HostState?, at time: Timestamp) {
    count += 1
    var state = AttemptState(task: id, attempt: attempt, startedAt: time)
    state.bootID = host?.bootID
    state.directoryID = host?.directoryID
    attempts[attempt.key] = state
    inFlight.insert(attempt.key)
  }

  mutating func apply(_ fact: Fact) {
    switch fact.event {
    case .secretsSealed(let key, let seal):
      attempts[key]?.seal = seal
      secretSalt = seal.salt
    case .outputReceived(let key, let stream, let generation, let offset, let length):
      received(
        key, stream, generation: generation, offset: offset, length: length, isKept: true)
    case .outputSkipped(let key, let stream, let generation, let offset, let length, let reason):
      received(
        key, stream, generation: generation, offset: offset, length: length, isKept: false)
      if reason == .lost { attempts[key]?[stream].isCut = true }
    case .probeAnswered(let key, let answer, let logOffset):
      attempts[key]?.answers.append(answer)
      attempts[key]?.logOffset = logOffset
    case .exchangeEnded(let key, let end, let mayLackOutput):
      attempts[key]?.end = end
      attempts[key]?.endedAt = fact.time
      attempts[key]?.mayLackOutput = mayLackOutput
      inFlight.remove(key)
    default: break
    }
  }

  /// Stops waiting for an attempt whose outcome can't be known.
  mutating func abandon(_ key: AttemptKey, _ doubt: Doubt) {
    inFlight.remove(key)
    attempts[key]?.wasInDoubt = true
    if doubt == .overdue { attempts[key]?.isOverdue = true }
  }

  /// Stops waiting for the attempts of a task that has been decided.
  mutating func retire(_ keys: [AttemptKey]) { inFlight.subtract(keys) }

  /// Waits again for abandoned attempts that may still be running.
  mutating func followAgain(_ keys: [AttemptKey]) { inFlight.formUnion(keys) }

  mutating func rename(_ new: StepRenaming) {
    for (key, attempt) in attempts { attempts[key]?.task = new(attempt.task) }
  }

  private mutating func received(
    _ key: AttemptKey, _ stream: OutputStream, generation: Int, offset: Int, length: Int,
    isKept: Bool
  ) {
    attempts[key]?[stream].generation = generation
    attempts[key]?[stream].offset = offset + length
    attempts[key]?[stream].followsGap = !isKept
    if isKept {
      attempts[key]?[stream].kept += length
    } else {
      attempts[key]?[stream].skipped += length
    }
  }
}
