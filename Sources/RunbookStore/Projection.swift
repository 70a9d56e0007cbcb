import RunbookCore

/// The table `summary`: one row per run, updated in the same transaction as the run's events.
enum Projection {
  static func begin(run: Int, hosts: Int, _ db: any Database) throws {
    try db.run(
      "INSERT INTO summary (run, runbook, operator, machine, hosts) VALUES (?, '', '', '', ?)",
      run, hosts)
  }

  static func apply(_ fact: Fact, run: Int, _ db: any Database) throws {
    switch fact.event {
    case .runStarted(let description):
      try db.run(
        """
        UPDATE summary SET runbook = ?, title = ?, operator = ?, machine = ?, started = ?
        WHERE run = ?
        """, description.runbook, description.title, description.operator, description.machine,
        fact.time.milliseconds, run)
    case .ownerTook(let epoch, _, _, _, _):
      if epoch > 1 { try Shelves.takeOff(run, db) }
      try db.run(
        "UPDATE summary SET ended = NULL, outcome = NULL, stopped = NULL, labelled = 0 WHERE run = ?", run)
    case .backupsRemoved: try Shelves.takeOff(run, db)
    case .ownerLeft:
      try db.run(
        "UPDATE summary SET stopped = ? WHERE run = ?", EventCoding.encode(fact.event), run)
    case .runEnded(let outcome, _):
      try db.run(
        "UPDATE summary SET ended = ?, outcome = ?, stopped = NULL WHERE run = ?",
        fact.time.milliseconds, outcome.rawValue, run)
    case .adopted(let adoption):
      try db.run(
        "UPDATE summary SET title = ?, hosts = ? WHERE run = ?",
        adoption.plan.title, adoption.binding.hosts.count, run)
    case .stopRequested, .cancelRequested, .closeRequested, .locksTaken, .hostLocked, .hostUnlocked,
      .hostLockRefused, .hostGreeted, .hostAbandoned, .runCopied, .retired, .placesResolved, .annotated,
      .hostLost, .hostAwaited, .hostNoLongerAwaited,
      .hostGivenUp, .scopeEntered, .scopeLeftOut, .stepLeftOut, .omitted, .stepStarted, .stepFailed,
      .groupResolved, .batchesFixed, .itemsFixed, .fileFixed, .rollbackStarted, .rollbackEnded,
      .attemptStarted,
      .secretsSealed, .outputReceived, .outputSkipped, .probeAnswered, .exchangeEnded, .polled,
      .retryScheduled,
      .outputSet, .outputHeld, .outputLost, .outputUnreadable, .taskEnded, .rollbackTaskEnded,
      .doubtRaised, .rechecked, .compared, .rollbackContinued,
      .confirmed, .denied, .doubtSettled, .rollbackSkipped, .taskReopened, .conditionReopened,
      .rewindStarted, .rewindEnded, .wentBack, .resultsKept, .taskReinstated, .checksRetried, .taskLifted, .endingBegan,
      .overridden, .stepsWaived, .originalKept, .filesRead, .waitEnded, .approvalLapsed,
      .answered, .rediscovered, .refreshed, .roundBegun, .questionAsked, .rollbackHalted, .scopeReopened, .noReturnOverridden:
      break
    }
  }
}
