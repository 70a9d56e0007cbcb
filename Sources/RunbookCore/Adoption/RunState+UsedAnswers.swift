/// What has followed from the answer to an `ask`, and so whether an adoption may have it asked again.
extension RunState {
  /// Whether a task that reads the answer has started.
  package func hasUsed(answerTo id: TaskID) -> Bool {
    tasks.values.contains { task in
      !task.attempts.isEmpty && comes(task.id.instance, after: id)
        && index.step(task.id.step).map {
          outputs(usedBy: $0).contains { $0.writers.contains(id.step) }
        } == true
    }
  }

  /// Whether the answer decides anywhere what runs.
  func isCondition(answerTo id: TaskID) -> Bool { !deciders(reading: id.step).isEmpty }

  /// Whether the answer has decided a `when`, a `where`, a group or a loop. Another answer would not change that.
  package func hasDecided(byAnswerTo id: TaskID) -> Bool {
    let names = deciders(reading: id.step)
    return enteredScopes.union(leftOutScopes).union(steps.keys).union(iterations.keys).contains {
      names.contains($0.path) && comes($0, after: id)
    }
  }

  private func comes(_ place: Instance, after id: TaskID) -> Bool {
    place.batch.starts(with: id.batch) && index.follows(place, id.instance)
  }

  /// The steps and blocks whose conditions, hosts or items depend on an output of the writer.
  private func deciders(reading writer: StepPath) -> Set<String> {
    func read(_ expressions: [Expression?], _ environment: Int, _ group: GroupID?) -> Set<
      OutputReference
    > {
      outputs(named: Set(expressions.flatMap { $0?.names ?? [] }), in: environment).union(
        group.map(selectors) ?? [])
    }
    return Set(
      index.nodes.filter { node in
        let references: Set<OutputReference> =
          switch node.kind {
          case .step(let step): read([step.when, step.condition], step.environment, step.group)
          case .sequence(_, let when, let environment?): read([when], environment, nil)
          case .loop(let loop): read([loop.items?.list], loop.environment, loop.group)
          case .sequence, .parallel, .firstOf: []
          }
        return references.contains { $0.writers.contains(writer) }
      }.map(\.name))
  }
}
