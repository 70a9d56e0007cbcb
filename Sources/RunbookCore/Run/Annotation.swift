/// What a person has said or done beside a run. It is part of the history, and changes nothing about the run.
///
/// It has a time of its own. Its fact repeats the time of the event before it, so it moves no duration or deadline.
package struct Annotation: Codable, Hashable, Sendable {
  package enum Subject: Codable, Hashable, Sendable {
    case note(String)
    /// `reprise shell`. Without a command the shell is interactive.
    ///
    /// - Parameter check: such as `check 2`, if the command is the text of that check.
    case shellOpened(TaskID, command: String?, check: String?)
    /// It repeats the command, since several shells may be open. The status is nil if it is not known.
    case shellClosed(TaskID, command: String?, status: Int?)
    /// What a deferred run is to be told when it reaches this `confirm`.
    case answeredAhead(TaskID, isApproved: Bool, comment: String?)
  }

  package let subject: Subject
  package let by: String
  package let time: Timestamp

  package init(_ subject: Subject, by: String, at time: Timestamp) {
    (self.subject, self.by, self.time) = (subject, by, time)
  }

  package var note: String? {
    if case .note(let text) = subject { text } else { nil }
  }

  package var task: TaskID? {
    switch subject {
    case .note: nil
    case .shellOpened(let id, _, _), .shellClosed(let id, _, _), .answeredAhead(let id, _, _): id
    }
  }
}

extension Event {
  package var isAnnotation: Bool {
    if case .annotated = self { true } else { false }
  }
}
