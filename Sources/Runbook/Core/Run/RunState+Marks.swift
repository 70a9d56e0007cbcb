/// A short digest of what a person was shown. A decision that carries it can't apply to anything else.
package enum Mark {
  /// Eight hexadecimal digits (FNV-1a, folded).
  package static func of(_ texts: [String]) -> String {
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    for text in texts {
      // No UTF-8 text contains the separator.
      for byte in Array(text.utf8) + [0xFF] { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    }
    return (0..<4).map { UInt8(truncatingIfNeeded: (hash ^ hash >> 32) >> (8 * $0)) }.hexadecimal
  }
}

extension RunState {
  /// Identifies an open question as it reads now, on all the hosts that one answer covers.
  package func mark(of question: Instance) -> String {
    Mark.of(questions(of: question).flatMap { [$0.description, wholeQuestion($0) ?? ""] })
  }

  /// Whether the question's text depends on a lasting output, and so can change while it is open.
  package func mayChange(question step: StepPath) -> Bool {
    index.hasLastingDiscovery
      && index.step(step).map(outputsInQuestion)?.contains { output in
        output.writers.contains { index.step($0)?.isLastingDiscovery == true }
      } == true
  }

  package func wholeQuestion(_ id: TaskID) -> String? {
    index.step(id.step).flatMap { step in
      step.question.map { text($0, for: id, environment: step.environment) }
    }
  }

  /// Whether an answer given before an adoption still holds: the question, its type and who may answer it are
  /// unchanged.
  func asksTheSame(_ id: TaskID, as old: TaskID, in before: RunState, byText: Bool = true) -> Bool {
    let (now, then) = (index.step(id.step), before.index.step(old.step))
    return now?.action == then?.action && now?.askedValue?.name == then?.askedValue?.name
      && now?.askedValue?.type == then?.askedValue?.type
      && (!byText || wholeQuestion(id) == before.wholeQuestion(old))
  }

  /// Whether a question before the task is being asked again.
  func awaitsApproval(_ id: TaskID) -> Bool {
    !changedDiscoveries.isEmpty
      && unfinishedTasks.contains { task in
        !task.earlierOutputs.isEmpty && isUnanswered(task) && !isUndone(task.id)
          && index.follows(id.instance, task.id.instance)
      }
  }

  /// The answered questions to ask again before the task's action starts: it uses a lasting output that has
  /// changed since the last question that showed it.
  func outdatedApprovals(for id: TaskID) -> [TaskID] {
    guard !changedDiscoveries.isEmpty, let step = index.step(id.step), step.changesHost else {
      return []
    }
    var used = outputs(usedBy: step).filter { !changedDiscoveries.isDisjoint(with: $0.writers) }
    var outdated: [TaskID] = []
    for asking in index.steps.reversed() where asking.question != nil && !used.isEmpty {
      guard let node = index.node(of: asking.path) else { continue }
      let place = Instance(asking.path, batch: Array(id.batch.prefix(index.batchDepth(of: node))))
      let shown = outputsInQuestion(asking)
      let answered = (steps[place]?.hosts ?? []).map {
        TaskID(place.path, on: $0, batch: place.batch)
      }
      .filter { tasks[$0]?.outcome == .done && !isUndone($0) }
      guard !answered.isEmpty, !used.isDisjoint(with: shown), index.follows(id.instance, place)
      else { continue }
      used.subtract(shown)
      outdated += answered.filter { question in
        asSeen(by: question).map { $0.wholeQuestion(question) != wholeQuestion(question) } ?? false
      }
    }
    return outdated
  }

  private func outputsInQuestion(_ step: Step) -> Set<OutputReference> {
    outputs(named: Set(step.question?.names ?? []), in: step.environment)
  }

  private func outputs(usedBy step: Step) -> Set<OutputReference> {
    let table = plan.environments[step.environment]
    let reads = StepReads(step, table)
    let names = table.meanings.keys.flatMap(NameTable.forms).filter(reads.mentions)
    return outputs(
      named: Set(names + [step.when, step.condition].flatMap { $0?.names ?? [] }),
      in: step.environment
    ).union(step.group.map(selectors) ?? [])
  }

  /// The outputs from which the names get their values, directly or through a group.
  private func outputs(named names: Set<String>, in environment: Int) -> Set<OutputReference> {
    let meanings = plan.environments[environment].meanings.filter {
      !names.isDisjoint(with: NameTable.forms(of: $0.key))
    }
    return Set(
      meanings.values.flatMap(\.pieces).flatMap { piece -> [OutputReference] in
        switch piece {
        case .output(let output): [output]
        case .group(let group): selectors(of: group)
        case .literal, .input, .secret, .item, .joined: []
        }
      })
  }
}
