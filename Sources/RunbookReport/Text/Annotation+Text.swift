import RunbookCore

extension Annotation {
  /// What the person did, and their own words or command.
  package func text(_ words: ReportWords) -> (deed: String, comment: String?) {
    switch subject {
    case .note(let text): ("note", text)
    case .shellOpened(_, nil, _): (words("shell opened", "shell ouvert"), nil)
    case .shellOpened(_, let command?, nil): (words("command run", "commande lancée"), command)
    case .shellOpened(_, let command?, let check?):
      (words("\(check) repeated", "\(check) répété"), command)
    case .shellClosed(_, let command, let status?):
      (words("shell ended with status \(status)", "shell terminé avec le code \(status)"), command)
    case .shellClosed(_, let command, nil):
      (words("shell ended without a status", "shell terminé sans code"), command)
    case .answeredAhead(_, true, let comment):
      (words("approved beforehand", "approuvé d'avance"), comment)
    case .answeredAhead(_, false, let comment):
      (words("denied beforehand", "refusé d'avance"), comment)
    }
  }
}

extension RunState {
  /// The reason for the run and its notes, oldest first.
  package func noteLines(_ clock: ClockText) -> [Line] {
    func line(_ label: String, _ text: String) -> Line {
      var line: Line = Line(label + ": ", .quiet)
      line.append(text)
      return line
    }
    let reason: [Line] = description?.reason.map { [line("Reason", $0)] } ?? []
    return reason
      + notes.map { line("Note by \($0.by), \(clock.dateAndMinute($0.time))", $0.note ?? "") }
  }
}
