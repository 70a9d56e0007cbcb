/// Every attempt of the run: how much of its output is journaled, and how it ended.
struct AttemptLedger: Codable, Sendable {
  private(set) var attempts: StateTable<AttemptState> = .init()
  private(set) var secretSalt: Int?
  private(set) var inFlight: Set<AttemptKey> = []
  /// How many attempts have started.
  private(set) var count: Int = 0

  mutating func start(_ attempt: Attempt, of id: TaskID, on host: HostState?, at time: Timestamp) {
    count += 1
    var state = AttemptState(task: id, attempt: attempt, startedAt: time)
    state.bootID = host?.bootID
    state.directoryID = host?.directoryID
    attempts.insert(state)
    inFlight.insert(attempt.key)
  }

  mutating func apply(_ fact: Fact) {
    switch fact.event {
    case .secretsSealed(let key, let seal):
      attempts.update(key) { $0.seal = seal }
      secretSalt = seal.salt
    case .outputReceived(let key, let stream, let generation, let offset, let length):
      received(
        key, stream, generation: generation, offset: offset, length: length, isKept: true)
    case .outputSkipped(let key, let stream, let generation, let offset, let length, let reason):
      received(
        key, stream, generation: generation, offset: offset, length: length, isKept: false)
      if reason == .lost { attempts.update(key) { $0[stream].isCut = true } }
    case .probeAnswered(let key, let answer, let logOffset):
      attempts.update(key) {
        $0.answers.append(answer)
        $0.logOffset = logOffset
      }
    case .exchangeEnded(let key, let end, let mayLackOutput):
      attempts.update(key) {
        $0.end = end
        $0.endedAt = fact.time
        $0.mayLackOutput = mayLackOutput
      }
      inFlight.remove(key)
    default: break
    }
  }

  /// Stops waiting for an attempt whose outcome can't be known.
  mutating func abandon(_ key: AttemptKey, _ doubt: Doubt) {
    inFlight.remove(key)
    attempts.update(key) {
      $0.wasInDoubt = true
      if doubt == .overdue { $0.isOverdue = true }
    }
  }

  /// Stops waiting for the attempts of a task that has been decided.
  mutating func retire(_ keys: [AttemptKey]) { inFlight.subtract(keys) }

  /// Waits again for abandoned attempts that may still be running.
  mutating func followAgain(_ keys: [AttemptKey]) { inFlight.formUnion(keys) }

  mutating func rename(_ new: StepRenaming) {
    for key in attempts.keys { attempts.update(key) { $0.task = new($0.task) } }
  }

  private mutating func received(
    _ key: AttemptKey, _ stream: OutputStream, generation: Int, offset: Int, length: Int,
    isKept: Bool
  ) {
    attempts.update(key) {
      $0[stream].generation = generation
      $0[stream].offset = offset + length
      $0[stream].followsGap = !isKept
      if isKept { $0[stream].kept += length } else { $0[stream].skipped += length }
    }
  }
}

extension AttemptLedger: Packable {
  mutating func move(with packer: inout Packer) {
    attempts.move(with: &packer)
  }
}
