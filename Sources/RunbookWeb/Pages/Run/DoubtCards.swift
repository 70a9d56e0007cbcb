import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// Tasks whose outcome is unknown: what is known about each, and what a person can decide.
struct DoubtCards {
  let view: RunView

  private static let mostTasks: Int = 10
  private var words: ReportWords { view.words }

  var markup: Markup {
    // A running process may still settle the others by itself.
    let ids = view.state.unsettled.filter {
      view.summary.owner == nil || view.state.tasks[$0]?.doubt != nil
    }
    let steps = Dictionary(grouping: ids, by: \.step).sorted { $0.key < $1.key }
    return "\(steps.map { card($0.key, $0.value) })"
  }

  /// What the journal knows about a task in doubt.
  func evidence(_ id: TaskID) -> Markup {
    let state = view.state
    guard let task = state.tasks[id] else { return "" }
    if task.openDoubt == nil, task.isAtRest || task.isUndoneBadly {
      let hasSucceeded = task.isUndoneBadly || ActionStanding(of: id, in: state) == .done
      let text =
        hasSucceeded
        ? words("This code has already succeeded once.", "Ce code a déjà réussi une fois.")
        : words(
          "The action has failed, and `unless` holds.", "L'action a échoué, et `unless` est vrai.")
      return "<p class=\"attention\">\(text)</p>"
    }
    let doubt = task.openDoubt ?? .overdue
    let mixed = doubt == .valueLost ? MixedRollback(of: id, in: state) : nil
    var items: [(term: String, value: Markup)] = [
      (words("Cause", "Cause"), "\(words(mixed?.text ?? words.doubt(doubt), words.doubt(doubt)))")
    ]
    if doubt.isOfComparison || doubt == .edited {
      let files = state.changedFiles(of: task).prefix(8)
      let lines = files.map { Printable.text(bytes: $0) }.joined(separator: "\n")
      return .definitions(items + [(words("Files", "Fichiers"), "<pre>\(lines)</pre>")])
    }
    if doubt == .actionUnfinished {
      let code = RollbackCode(of: id, in: state).lines.joined(separator: "\n")
      return .definitions(items + [(words("Code", "Code"), "<pre>\(code)</pre>")])
    }
    guard doubt != .valueLost, doubt != .undrainsLostHost,
      let attempt = state.attemptInDoubt(of: task)
    else { return .definitions(items) }
    items.append(
      (words("Started", "Début"), "\(view.context.clock.dateAndTime(attempt.startedAt))"))
    if task.undo == .none, let step = state.index.step(id.step) {
      items.append((words("Check", "Contrôle"), checks(of: task, step)))
    }
    let size = attempt.output.kept + attempt.error.kept
    let output: Markup =
      size == 0 ? "\(words("none", "aucune"))" : "\(view.outputLink(id)) (\(Words.size(size)))"
    items.append((words("Output", "Sortie"), output))
    for name in state.unreadOutputs(of: task) {
      let warning: String = words(
        "It may be incomplete, and accepting the task uses it as it is.",
        "Elle est peut-être incomplète, et accepter la tâche l'utilise telle quelle.")
      items.append((name, "\(warning)"))
    }
    return .definitions(items)
  }

  private func checks(of task: TaskState, _ step: Step) -> Markup {
    if step.checks.isEmpty {
      return "\(words("the step has no check", "l'étape n'a pas de contrôle"))"
    }
    let rows = RunDocument.checks(of: task, step).filter { $0.stage == .check }.map {
      check -> Markup in
      let verdict =
        switch check.answer {
        case .holds: words("passes", "réussit")
        case .doesNotHold: words("fails", "échoue")
        case .cannotTell: words("is inconclusive", "n'est pas concluant")
        }
      return "<p><code>\(check.text)</code> \(verdict) <samp>\(words.found(check))</samp></p>"
    }
    return rows.isEmpty ? "\(words("could not be run", "n'a pas pu être fait"))" : "\(rows)"
  }

  private func card(_ step: StepPath, _ ids: [TaskID]) -> Markup {
    var content: Markup = evidence(ids[0]) + options(ids[0].description, [ids[0]])
    if ids.count > 1 {
      let tasks = ids.prefix(Self.mostTasks).map { id -> Markup in
        """
        <details data-key="\(id.description)"\(id == ids[0] ? " open" : "" as Markup)>\
        <summary>\(view.state.hostName(id))</summary>\(evidence(id))\(options(id.description, [id]))</details>
        """
      }
      content = """
        \(tasks)<h3><a href="\(view.address(ofStep: step))">\
        \(words("All \(ids.count) tasks", "Les \(ids.count) tâches"))</a></h3>\(options(step, ids))
        """
    }
    return """
      <article class="card doubt" data-key="\(step)"><h2>\(Markup.sign(.inDoubt, words)) \
      \(view.name(of: step))\(view.place(of: ids))\(words.colon) \(summary(ids[0]))</h2>\(content)</article>
      """
  }

  private func summary(_ id: TaskID) -> String {
    if view.state.tasks[id]?.doubt == .edited { return words.doubt(.edited) }
    guard let task = view.state.tasks[id], task.undo != .none else {
      return words("unknown whether it completed", "on ignore si l'action a abouti")
    }
    return [.changed, .backupLost, .valueLost, .actionUnfinished, .undrainsLostHost]
      .contains(task.doubt)
      ? words("its rollback needs a decision", "son retour arrière demande une décision")
      : words("unknown whether its rollback completed", "on ignore si son retour arrière a abouti")
  }

  private func options(_ name: String, _ ids: [TaskID]) -> Markup {
    let task = TaskName(name)
    // An action that may still be running must not start a second time.
    let mayBeRunning = ids.contains { view.state.tasks[$0]?.doubt?.mayBeRunning ?? false }
    let rerun: [RunDecision] = mayBeRunning ? [] : [.rerun(task)]
    // Only closing leaves no half of the run undone.
    let close: [RunDecision] = view.state.tasks[ids[0]]?.doubt == .backupLost ? [.close] : []
    return DecisionOption.list(close + [.accept(task)] + rerun + [.skipRollback(task)], view)
  }
}
