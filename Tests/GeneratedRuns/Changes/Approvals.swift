/// The texts to which a person said yes, and the actions that each question guards.
struct Approvals {
  private struct Yes {
    var fields: [String: String]
    /// The hosts of its batch; nil outside a `rolling`.
    var batch: [Int]?
  }

  /// By action, the questions that have come before it in every version of the runbook.
  private var guards: [Int: [RunbookModel.Step]] = [:]
  private var given: [Yes] = []

  init(_ model: RunbookModel, limit: [String]) {
    let hasHead = limit.isEmpty || limit.contains(RunbookModel.head)
    for step in model.steps {
      guards[step.id] = model.questions(before: step).filter { $0.place != .head || hasHead }
    }
  }

  /// An operator who adopts a new order, or other loops, has decided about the earlier answers.
  mutating func adopt(_ edited: RunbookModel) {
    for (id, questions) in guards {
      let now = edited.step(id).map(edited.questions) ?? []
      guards[id] = questions.filter { old in
        now.contains {
          $0.id == old.id && $0.blocks.filter(\.isLoop) == old.blocks.filter(\.isLoop)
        }
      }
    }
  }

  mutating func add(_ fields: [String: String], member: (String) -> Int?) {
    let batch = fields["db"]?.split(separator: " ").compactMap { member(String($0)) }
    given.append(Yes(fields: fields, batch: batch))
  }

  /// A question that nobody has approved for this item, batch and value.
  func missing(for execution: Execution, _ step: RunbookModel.Step, _ owners: [Int?])
    -> RunbookModel.Step?
  {
    var used = execution.values
    used["item"] = execution.item
    if let finder = step.finder { used["o\(finder)"] = execution.host }
    return guards[step.id]?.first { question in
      !given.contains { yes in
        yes.fields["step"] == String(question.id)
          && used.allSatisfy { yes.fields[$0.key] ?? $0.value == $0.value }
          && yes.batch.map { batch in batch.contains { owners.contains($0) } } ?? true
      }
    }
  }
}
