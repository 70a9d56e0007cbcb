extension RunState {
  /// The `confirm` tasks that wait for an answer, sorted by name. Empty after a denial, which stops the run.
  package var questions: [TaskID] {
    guard owner.denied == nil, !index.questions.isEmpty else { return [] }
    return unfinishedTasks.filter(asks).map(\.id).sorted { $0.description < $1.description }
  }

  /// The tasks that one answer covers: those of a step in one batch. Without a batch, the batch that waits.
  package func questions(of asked: Instance) -> [TaskID] {
    questions.filter {
      $0.step == asked.path && (asked.batch.isEmpty || $0.batch == asked.batch)
    }
  }

  /// Whether the task is a `confirm` that is ready for an answer: all its checks hold.
  package func asks(_ task: TaskState) -> Bool {
    guard isUnanswered(task), let step = index.step(task.id.step) else { return false }
    if task.hasLapsed {
      return AbsentValues(state: self, id: task.id).failure(ofQuestionIn: step) == nil
    }
    if task.phase == .toCome {
      return !step.needsHost && AbsentValues(state: self, id: task.id).failure(of: step) == nil
    }
    return hasPassedChecks(task)
      && step.checks.allSatisfy { check in
        !check.readsOwnOutputs
          || (check.isAskedOnHost ? task.isCheckingOutputs : !isFalse(check, task.id, step))
      }
  }

  /// When the task's question stops accepting answers; nil if it has no `timeout`, or has not been asked.
  package func answerDeadline(of id: TaskID) -> Timestamp? {
    index.part(of: id.step) { $0.timeout } == nil ? nil : tasks[id]?.answerDeadline
  }

  package func isTooLate(toAnswer id: TaskID, at now: Timestamp) -> Bool {
    answerDeadline(of: id).map { now >= $0 } ?? false
  }

  /// The open questions that no longer accept an answer. A stopped run keeps them until it is resumed.
  package func expiredQuestions(at now: Timestamp) -> [TaskID] {
    questions.filter { isTooLate(toAnswer: $0, at: now) }
  }

  /// Whether the run has anything to check again after it has waited for a person.
  package var looksAgainAfterWait: Bool { !proposedFiles.isEmpty || !checksToRepeat.isEmpty }

  /// Whether the last attempt of the task was started by the present owner.
  func isOfThisOwner(_ task: TaskState) -> Bool {
    task.attempts.last?.hasSuffix(".\(owner.epoch)") ?? true
  }

  /// Whether the host has answered the task's last exchange, and no check there has failed or needs more time.
  func hasPassedChecks(_ task: TaskState) -> Bool {
    switch task.phase {
    case .inFlight:
      return task.attempts.last.flatMap { attempts[$0]?.end?.verdict } == .complete
    case .polling: return task.lastPoll?.verdict == .complete && nextPoll(at: task) == nil
    case .toCome, .pausing, .inDoubt, .ended: return false
    }
  }

  /// Whether the task is a `confirm` that still accepts an answer, possibly in advance.
  package func isUnanswered(_ task: TaskState) -> Bool {
    task.outcome == nil && task.confirmedBy == nil && index.step(task.id.step)?.question != nil
      && !isUndone(task.id)
  }

  /// The event for a positive reply to a question; nil if an `ask` gets no valid value.
  ///
  /// - Parameter text: the value for an `ask`, or a comment on a `confirm`.
  package func reply(to id: TaskID, with text: String?, by person: String) -> Event? {
    guard let asked = index.step(id.step)?.askedValue else {
      return .confirmed(id, by: person, comment: text)
    }
    guard tasks[id].map(isUnanswered) == true, let value = try? asked.parse(answer: text ?? "")
    else { return nil }
    return .answered(id, name: asked.name, value: value, by: person)
  }

  /// Whether a person may answer what a step asks.
  ///
  /// - Parameter isKnown: an invitation's secret proved the person's identity. Otherwise the
  ///   name may be fake.
  /// - Parameter groups: those of the person, as a runbook names them: `group dba`.
  package func mayAnswer(_ step: StepPath, _ person: String, isKnown: Bool, groups: [String] = []) -> Bool {
    guard let answerers = index.step(step)?.answerers else { return true }
    guard isKnown, !answerers.isAnother || !authors(of: step).contains(person) else { return false }
    return answerers.names.isEmpty || ([person] + groups).contains(where: answerers.names.contains)
  }
}
