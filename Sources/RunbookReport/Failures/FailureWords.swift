import RunbookCore

/// Why something failed or is in doubt, in half a sentence: for headlines, logs and tables.
package enum FailureWords {
  /// - Parameter answers: the answers to the task's probes, including the one that failed.
  package static func of(
    _ failure: Failure, _ answers: [ProbeAnswer] = [], action: String = "the action"
  ) -> String {
    let cannotTell = failure.answer(among: answers)?.answer == .cannotTell
    switch failure {
    case .require:
      return cannotTell ? "its requirement is inconclusive" : "its requirement is not met"
    case .unlessCannotTell: return "`unless` can't tell whether it is already done"
    case .action(let status, let timedOut):
      return timedOut
        ? "\(action) timed out"
        : "\(action) failed with \(statusText(status))"
    case .check: return cannotTell ? "the check is inconclusive" : "the check failed"
    case .output(let name, let problem): return "the output \(name): \(problem)"
    case .download(let reason): return Phrase.failedDownload(reason).english
    case .notStarted(let reason): return "the action was not started: \(reason)"
    case .group(let group, let reason): return "the hosts of \(group) can't be found: \(reason)"
    case .unreachable(let reason): return "it can't be reached: \(reason)"
    case .cancelled: return "it was cancelled"
    case .unanswered: return "nobody answered in time"
    case .unfinished: return "the action did not succeed, and may itself have made `unless` true"
    }
  }

  /// `exit status 3`, `signal 9 (killed)`
  package static func statusText(_ status: Int) -> String {
    guard status > 128, status < 128 + 65 else { return "exit status \(status)" }
    let signal = status - 128
    let names = [
      1: "hangup", 2: "interrupt", 6: "abort", 9: "killed", 11: "segmentation fault",
      13: "broken pipe", 14: "alarm", 15: "terminated",
    ]
    return "signal \(signal)" + (names[signal].map { " (\($0))" } ?? "")
  }

  package static func of(_ doubt: Doubt, host: String?) -> String {
    let place = Words.host(host)
    switch doubt {
    case .rebooted: return "\(place) rebooted while it ran"
    case .rebootedBeforeClaim: return "\(place) rebooted before it was known to have started"
    case .directoryReplaced:
      return host == nil
        ? "it started on another machine, or the state directory of this one was replaced"
        : "the state directory of \(place) is not the one it started with"
    case .cancelled: return "it was cancelled, but exited with 0: it may have finished or given up"
    case .wrapperDied: return "the process that watched it was killed, so it has no result"
    case .claimTorn: return "the record of it on \(place) is incomplete"
    case .overdue: return "it is long overdue, and \(place) has not reported a result"
    case .outputLost:
      return "\(place) lost part of the text that an output is read from"
    case .unreachable: return "\(place) can't be reached, and the action may still be running there"
    case .valueLost: return "its rollback needs a value that is lost or was corrected"
    case .unlessHolds: return "it was cut off, and may itself have made `unless` true"
    case .actionUnfinished:
      return "its action did not succeed, so its rollback may destroy what was there before"
    case .undrainsLostHost:
      return "its rollback would also put a host that was left behind back into service"
    case .backupLost: return "its backup is gone"
    case .changed, .edited: return "its files have been modified since"
    }
  }

  /// The message for a lost connection, without repeating the transport's own prefix.
  package static func lost(_ reason: String) -> String {
    let lead = "the connection is lost: "
    return "connection lost: "
      + (reason.hasPrefix(lead) ? String(reason.dropFirst(lead.count)) : reason)
  }

  package static func of(_ outcome: RunOutcome) -> String {
    switch outcome {
    case .succeeded: "done"
    case .failed: "failed"
    case .cancelled: "cancelled"
    case .rolledBack: "rolled back"
    case .rollbackFailed: "rollback failed"
    case .closed: "closed"
    }
  }

  package static func of(_ reason: StopReason) -> String {
    switch reason {
    case .detached: "detached"
    case .answered: "answered, ready to continue"
    case .rewound: "rewound, ready to continue"
    case .blackout(let blackout): blackout.reason
    case .inDoubt: "in doubt"
    case .waitingForPerson: "waits for a person"
    case .denied: "denied"
    case .drifted: "drifted"
    case .hostUnreachable: "host unreachable"
    case .stateUnusable: "state unusable"
    case .lockHeld: "lock held"
    case .superseded: "taken over"
    case .queued: "waits for a standby"
    case .deferred: "queued"
    case .lacking(let what): "its standby lacks " + what
    case .copied(let place): "continues in \(place)"
    }
  }
}

extension Failure {
  /// The words for a file action that has ended with a status of Reprise's own. Its output says what that means.
  func refusal(of step: Step?) -> Phrase? {
    guard case .action(64...78, false) = self, step?.changesFiles == true else { return nil }
    return Phrase(english: "the action failed", french: "l'action a échoué")
  }

  /// The answer of the failed probe; nil if the failure was not a probe's, or `answers` lacks it.
  package func answer(among answers: [ProbeAnswer]) -> ProbeAnswer? {
    if case .output = self { return answers.last { $0.stage == .output && $0.status != 0 } }
    guard let (stage, position) = probe else { return nil }
    return answers.last { $0.stage == stage && $0.index == position }
  }

  /// The check that failed; nil if the failure has another cause.
  func check(of step: Step, isRollback: Bool) -> Check? {
    probe.flatMap { step.check($0.stage, $0.position, isRollback: isRollback) }
  }

  private var probe: (stage: ProbeStage, position: Int)? {
    switch self {
    case .require(let index): (.require, index)
    case .unlessCannotTell(let index): (.unless, index)
    case .check(let index): (.check, index)
    case .action, .output, .notStarted, .download, .group, .unreachable, .cancelled, .unanswered, .unfinished: nil
    }
  }
}
