import RunbookCore

extension RunSummary {
  /// Its end, or its newest event.
  var last: Timestamp { ended ?? lastEvent }
  package var by: String { "\(`operator`)@\(machine)" }

  package var shown: ShownState {
    switch state {
    case _ where notStarted != nil: notStarted?.isPlanned == true ? .leftOut : .failed
    case .running: isWaiting ? .waiting : .running
    case .interrupted, .stopped(.detached), .stopped(.superseded): .unwatched
    case .stopped(.queued), .stopped(.answered), .stopped(.rewound), .stopped(.lacking), .stopped(.copied), .stopped(.deferred): .toCome
    case .stopped(.inDoubt): .inDoubt
    case .stopped(.waitingForPerson), .stopped(.blackout): .waiting
    case .stopped(.denied), .stopped(.drifted), .stopped(.hostUnreachable),
      .stopped(.stateUnusable), .stopped(.lockHeld):
      .failed
    case .ended(.succeeded): .done
    case .ended(.rolledBack): .rolledBack
    case .ended(.closed): .leftOut
    case .ended(.failed), .ended(.cancelled), .ended(.rollbackFailed): .failed
    }
  }

  package var word: String {
    if let notStarted { return "start " + notStarted.kind.rawValue }
    return switch state {
    case _ where needsNewerVersion: "needs a newer reprise"
    case .running where owner?.isStopped ?? false:
      "running, but process \(owner?.process ?? 0) is stopped"
    case .running:
      (isWaiting ? "waiting for approval" : isRollingBack ? "rolling back" : "running")
        + " (process \(owner?.process ?? 0)"
        + (owner?.machine.map { " on \($0))" } ?? ")")
    case .interrupted: isRollingBack ? "rollback interrupted" : "interrupted"
    case .stopped(let reason):
      isRollingBack ? "rollback " + FailureWords.of(reason) : FailureWords.of(reason)
    case .ended(let outcome): (isPartlyRolledBack ? "partly " : "") + FailureWords.of(outcome) + Words.without(without)
        + (copiedTo.map { ", copied to \($0)" } ?? "")
    }
  }
}

/// `runs`: newest first.
package enum RunsTable {
  package static func lines(_ rows: [RunSummary], now: Timestamp, clock: ClockText) -> [Line] {
    var table = TextTable(
      header: ["run", "runbook", "state", "when", "took", "by", "hosts", "title"],
      rightAligned: [4, 6])
    for row in rows {
      var state = Line()
      state.append(row.shown.glyph)
      state.append(" " + row.word + (row.dueAt.map { " for " + clock.dateAndMinute($0) } ?? ""))
      let end: Timestamp? =
        switch row.state {
        case .stopped(.deferred): nil
        case .running: now
        // Nobody knows when its process died.
        case .interrupted: nil
        case .stopped, .ended: row.last
        }
      let took = end.map { DurationText.of($0.milliseconds - row.started.milliseconds) }
      table.add([
        Line(row.id, .strong), Line(row.identity.description), state, Line(clock.dateAndMinute(row.started)),
        Line(took ?? ""), Line(row.by),
        Line(row.hostCount == 0 ? "" : String(row.hostCount)), Line(row.notStarted?.reason ?? row.title ?? ""),
      ])
    }
    return table.lines
  }

  /// The runs that the operator may have meant, each with its `resume` command.
  package static func choices(
    _ rows: [RunSummary], clock: ClockText, commands: Commands
  ) -> [Line] {
    let most = 10
    var table = TextTable(header: [])
    for row in rows.prefix(most) {
      var state = Line()
      state.append(row.shown.glyph)
      state.append(" " + row.word)
      var command = Line()
      command.append(exact: commands.resume(row.id), .strong)
      table.add([
        Line("  " + row.identity.description), state, Line(clock.dateAndMinute(row.last)), command,
      ])
    }
    let left = rows.count - most
    return table.lines + (left > 0 ? Line("and \(left) more:  ").ending(with: commands.runs()) : [])
  }
}
