/// What follows when the probe that a file action adds before its retry or rollback has stopped the attempt.
enum FileGuard {
  /// Nil if the probe has found someone else's change, about which a person must decide.
  static func failure(of answers: [ProbeAnswer], _ step: Step) -> Failure? {
    let answer = answers.last { $0.stage == .require && $0.index == step.guardPosition }
    if answer?.answer == .doesNotHold { return nil }
    return .notStarted(answer?.complaint ?? "its files could not be compared")
  }
}

extension ProbeAnswer {
  /// Its standard error on one line; nil if it is empty.
  package var complaint: String? {
    String(decoding: errorText, as: UTF8.self).split(separator: "\n").unlessEmpty?.joined(
      separator: "; ")
  }
}

extension Doubt {
  /// What a comparison has found; nil if nothing. `reprise_report_loss` prints these words.
  package init?(comparison answers: [ProbeAnswer]) {
    let found: [ProbeAnswer] = answers.filter { $0.answer == .doesNotHold }
    if found.isEmpty { return nil }
    let lines = found.flatMap { $0.text.split(separator: 10) }
    self = lines.contains { $0.starts(with: "can't restore ".utf8) } ? .backupLost : .changed
  }

  /// The comparison before a rollback raises it, and each new owner compares again.
  package var isOfComparison: Bool { self == .changed || self == .backupLost }
}

extension TaskState {
  package var isBackupGone: Bool { changeLog.isBackupGone }
}
