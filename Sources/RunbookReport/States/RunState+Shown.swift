import RunbookCore

/// What the state of a run looks like to a person.
extension RunState {
  package func shown(_ task: TaskState) -> ShownState {
    switch task.undo {
    case .none: break
    case .inFlight, .polling, .settling: return atWork
    case .inDoubt: return .inDoubt
    case .ended(let outcome):
      guard outcome.isGood else { return .failed }
      // A step that is undone at the end of its block by design shows as done, not as rolled back.
      if !isCleanup(task.id), task.rollbackSkippedBy == nil, reasonThatBlockLeaves(task.id) == nil { return .rolledBack }
    }
    if standsReady(task) { return .leftOut }
    if asks(task) { return outcome == nil ? .waiting : .toCome }
    switch task.phase {
    case .toCome: return withPostponedFailure(task).hasFailed ? .failed : .toCome
    case .inFlight, .pausing, .polling: return atWork
    case .inDoubt: return .inDoubt
    case .ended(.done), .ended(.doneByCheck), .ended(.accepted), .ended(.partlyUndone):
      return isUnchanged(task) ? .satisfied : .done
    case .ended(.satisfied): return .satisfied
    case .ended(.failed): return .failed
    case .ended(.abandoned): return .abandoned
    }
  }

  /// The run has only passed this step of a `rollback` block.
  func standsReady(_ task: TaskState) -> Bool {
    task.hasSucceeded && index.part(of: task.id.step, { $0.rollbackBlock }) != nil
  }

  /// What the host has said about each file of the task that someone else has changed.
  package func changedFiles(of task: TaskState) -> [ArraySlice<UInt8>] {
    (task.undo == .none ? task.lastAnswers : task.undoAnswers)
      .filter { $0.stage == .require && $0.answer == .doesNotHold }.flatMap { $0.text.split(separator: 10) }
  }

  /// Whether the task is undone because its block ends (`rollback at end`), not by a rollback.
  func isCleanup(_ id: TaskID) -> Bool {
    index.step(id.step)?.isUndoneAtEnd ?? false && !isUndone(id)
  }

  /// A process is driving the run.
  var isDriven: Bool { outcome == nil && owner.stopReason == nil }

  /// The state of work in progress: running, or unwatched once the owner has left.
  var atWork: ShownState { isDriven ? .running : .unwatched }

  /// The first task that is waiting for an answer; nil once the run has ended.
  package var question: TaskID? { outcome == nil ? questions.first : nil }

  /// The text of a `confirm`, with its values filled in. A long list of hosts is shortened, so that it does
  /// not bury the question.
  package func questionText(_ id: TaskID) -> String? {
    guard let step = index.step(id.step), let text = step.question else { return nil }
    return text.pieces.map { piece in
      let value = self.text(Template([piece]), for: id, environment: step.environment)
      guard case .name(let name) = piece,
        case .group? = plan.environments[step.environment].meanings[name]
      else { return ColouredText.plain(value) }
      let hosts = value.split(separator: " ")
      // No words here, since the question may be in any language.
      return hosts.count > 20
        ? hosts.prefix(3).joined(separator: " ") + " … (\(hosts.count))" : value
    }.joined()
  }

  /// A sentence that says who may answer the step's question; nil if anyone may.
  package func answerersText(_ step: StepPath, _ words: ReportWords = ReportWords(.en)) -> String? {
    guard let answerers = index.step(step)?.answerers else { return nil }
    let authors = authors(of: step)
    let names = answerers.names.filter { !answerers.isAnother || !authors.contains($0) }
    if names.isEmpty, !answerers.names.isEmpty {
      return words(
        "nobody can answer: \(words.list(answerers.names)) started or edited this run",
        "personne ne peut répondre : cette exécution est lancée ou modifiée par \(words.list(answerers.names))")
    }
    if names.isEmpty {
      return words(
        "someone other than \(words.list(authors)) must answer",
        "une autre personne que \(words.list(authors)) doit répondre")
    }
    return words(
      "only \(names.joined(separator: " or ")) may answer",
      "seul \(names.joined(separator: " ou ")) peut répondre")
  }

  /// Who may answer the task's question, and until when; nil if anyone may, at any time.
  ///
  /// - Parameter clock: nil for readers whose time zone is not known. They get the length of the time limit.
  package func answerTerms(_ id: TaskID, _ clock: ClockText?, _ words: ReportWords = ReportWords(.en)) -> String? {
    var terms: [String] = [answerersText(id.step, words)].compactMap(\.self)
    if let step = index.step(id.step), let limit = amount(step.timeout, environment: step.environment) {
      if let clock, let deadline = answerDeadline(of: id) {
        let time: String = clock.dateAndTime(deadline)
        terms.append(words("the step fails at \(time) without an answer", "sans réponse, l'étape échoue le \(time)"))
      } else {
        let length: String = DurationText.written(limit)
        terms.append(words("the step fails after \(length) without an answer", "sans réponse, l'étape échoue après \(length)"))
      }
    }
    return terms.isEmpty ? nil : terms.joined(separator: "; ")
  }

  /// How long a task took, in milliseconds: its last attempt from start to end, or to `now`. While it
  /// is being undone: how long that takes.
  ///
  /// Every screen, table and document shows this number.
  package func length(of task: TaskState, now: Timestamp) -> Int? {
    if atWork(undoing: task), let undoing = task.attempts.last.flatMap({ attempts[$0] }) {
      return max(0, now.milliseconds - undoing.startedAt.milliseconds)
    }
    // The time at which an operator accepted the task says nothing about the action's duration.
    if task.outcome?.isAccepted ?? false || task.outcome == .abandoned { return nil }
    // The only attempt started with the task, which saves looking it up.
    let only: Timestamp? = task.attempts.count == 1 ? task.startedAt : nil
    guard let start = only ?? lastForwardAttempt(of: task)?.startedAt else { return nil }
    let end = task.outcome == nil ? now : task.endedAt ?? now
    return max(0, end.milliseconds - start.milliseconds)
  }

  /// How long the rollback of a task took, excluding the task itself.
  func undoLength(of task: TaskState) -> Int? {
    guard let undo = task.attempts.last.flatMap({ attempts[$0] }),
      undo.attempt.purpose == .rollback, let end = task.undoneAt
    else { return nil }
    return max(0, end.milliseconds - undo.startedAt.milliseconds)
  }

  /// How many hosts of the enclosing `rolling` have not reached this step yet.
  func hostsToCome(_ step: Step, in iterations: [Instance: [Iteration]]) -> Int {
    guard outcome == nil, var id = index.node(of: step.path) else { return 0 }
    var scopes: [String] = []
    while let parent = index[id].parent {
      // It is not known which batches will need another alternative.
      if index.isAlternative(id), index[parent].children.first != id { return 0 }
      id = parent
      if index[id].loop?.items != nil { return 0 }
      guard let group = index[id].loop?.group else {
        scopes.append(index[id].name)
        continue
      }
      // If the step runs on a different group, its future hosts are unknown.
      guard group == step.group else { return 0 }
      return iterations.filter { $0.key.path == index[id].name }.reduce(0) { count, block in
        block.value.enumerated().reduce(count) { count, iteration in
          let batch: [Int] = block.key.batch + [iteration.offset + 1]
          guard steps[Instance(step.path, batch: batch)] == nil,
            !scopes.contains(where: { leftOutScopes.contains(Instance($0, batch: batch)) })
          else { return count }
          let hosts: [String] = iteration.element.hosts ?? []
          return count
            + targets(for: hosts.map(Target.host), at: Instance(step.path, batch: batch))
            .count { !Participation(of: TaskID(step.path, on: $0, batch: batch), in: self).isGone }
        }
      }
    }
    return 0
  }

  /// How often the task's action was tried, not counting rollback attempts.
  package func attemptCount(of task: TaskState) -> Int {
    task.attempts.count { attempts[$0]?.attempt.purpose == .forward }
  }

  private func atWork(undoing task: TaskState) -> Bool {
    switch task.undo {
    case .inFlight, .polling, .settling: true
    case .none, .inDoubt, .ended: false
    }
  }

  /// The run made a change that is still in effect and can be undone.
  package var hasSomethingToUndo: Bool {
    if !barrier().isEmpty {
      return permittedUndoOrder(index.root, Instance("")).joined().contains {
        tasks[$0]?.isUndoneWell != true && !isLeftBehind($0)
      }
    }
    let undoable = index.steps.filter { step in
      switch step.rollback {
      case .notNeeded, .refused, .noReturn: false
      case .code, .byAction: true
      }
    }
    let paths = Set(undoable.map(\.path))
    return !paths.isEmpty
      && tasks.values.contains {
        $0.isTouched && paths.contains($0.id.step) && !isLeftBehind($0.id)
          && (corrections.rewind == nil ? !isUndone($0.id) : !$0.isUndoneWell)
      }
  }

  /// A rollback is in progress.
  package var isRollingBack: Bool { outcome == nil && (rollbacks.values.contains(.underway) || corrections.rewind != nil) }

  /// Whether a rollback in progress covers this task.
  package func isRollingBack(_ id: TaskID) -> Bool {
    guard isRollingBack, let step = index.node(of: id.step) else { return false }
    if corrections.stretch(in: index)?.contains(id.instance) == true { return true }
    return rollbacks.contains { scope, rollback in
      guard rollback == .underway, let node = index.node(named: scope.path) else { return false }
      return index.contains(node, step) && id.batch.starts(with: scope.batch)
    }
  }

  /// The task's name in a command: `STEP`, or `STEP@HOST` if the step has several tasks. `STEP` is the full
  /// path only if the step's name is ambiguous.
  package func commandName(of id: TaskID) -> String {
    let name = index.step(id.step)?.name ?? id.step
    let isUnique = index.steps.filter { $0.name == name }.count < 2
    let step = isUnique ? name : id.step
    if itemNumber(at: id.instance) != nil {
      return TaskID(step, on: id.target, batch: id.batch).description
    }
    guard let host = id.target.label else { return step }
    let hasSiblings =
      steps[id.instance]?.hosts.count ?? 0 > 1 || tasks.keys.count { $0.step == id.step } > 1
    return hasSiblings ? step + "@" + host : step
  }

  /// The id that `resume` and the others are called with.
  package var runID: String { description?.id ?? "" }

  package var hostCount: Int { binding.hosts.count }

  /// The run's hosts, without those that were left behind or that an adoption has removed.
  package var remainingHosts: [String] {
    let kept: Set<String> = formerMembers.isEmpty ? [] : Set(binding.groups.values.joined())
    let gone: Set<String> = Set(formerMembers).subtracting(kept).union(namesLeftBehind)
    return binding.hosts.map(\.name).filter { !gone.contains($0) }
  }
}

extension PlanIndex {
  /// A node's name without its path; for an unnamed block, its kind.
  package func shortName(of id: Int) -> String {
    let node = self[id]
    let last = node.name.split(separator: "/").last.map(String.init) ?? node.name
    switch node.kind {
    case .step(let step): return step.name
    case .sequence: return last
    case .parallel: return "parallel"
    case .loop(let loop):
      switch loop.source {
      case .batches(let group, _): return "rolling " + group
      case .items(let source): return "for " + source.name
      }
    case .firstOf: return "first of"
    }
  }

  /// The path of a step or phase. A block without a name is known by its first words.
  package func displayName(of path: String) -> String {
    guard path.hasSuffix(")"), let node = node(named: path) else { return path }
    return "`\(shortName(of: node))`"
  }
}

extension TaskOutcome {
  /// A person took it as done.
  fileprivate var isAccepted: Bool {
    if case .accepted = self { return true }
    return false
  }
}

extension RunState {
  /// Where tasks of one step ran: ` on db-1`. A local step runs once per enclosing batch, and then the
  /// batch's hosts are named: ` for db-1`.
  func place(_ ids: [TaskID]) -> String {
    if let text = delegation(ids, ReportWords(.en)) { return itemSuffix(ids) + text }
    let text = Words.place(ids.map(\.host))
    guard text.isEmpty, let names = batchNames(ids) else { return itemSuffix(ids) + text }
    return itemSuffix(ids) + " for " + names
  }

  /// ` on lb-1 and lb-2 for web-1` for tasks of a delegated step; nil for any other step.
  package func delegation(_ ids: [TaskID], _ words: ReportWords) -> String? {
    guard let first = ids.first, first.host != nil, site(of: first) != first.target else { return nil }
    let bySite: [[TaskID]] = ReportPage.grouped(ids) { site(of: $0) }.sorted { site(of: $0[0]) < site(of: $1[0]) }
    return ReportPage.grouped(bySite) { Set($0.map(\.host)) }.map { alike in
      let sites: [String] = alike.compactMap { site(of: $0[0]).name }
      return (sites.isEmpty ? "" : words(" on ", " sur ") + words.list(sites)) + words(" for ", " pour ")
        + words.list(alike[0].compactMap(\.host).withoutRepeats)
    }.joined(separator: ",")
  }

  /// Describes tasks, grouping consecutive ones of the same step: `install on db-1 and db-2`.
  package func inWords(_ ids: [TaskID]) -> [String] {
    var steps: [[TaskID]] = []
    for id in ids {
      if steps.last?.first?.step == id.step {
        steps[steps.count - 1].append(id)
      } else {
        steps.append([id])
      }
    }
    return steps.map { $0[0].step + place($0) }
  }

  /// The name of a task's host in a list of them.
  package func hostName(_ id: TaskID) -> String {
    let name = id.target.label ?? batchNames([id]).map { "for " + $0 } ?? Words.host(nil)
    return name + itemSuffix([id])
  }

  /// The hosts of the innermost batches; nil outside of any.
  private func batchNames(_ ids: [TaskID]) -> String? {
    let names = ids.flatMap { batchHosts(of: $0) ?? [] }.withoutRepeats
    return names.isEmpty ? nil : Words.list(names, most: 4)
  }
}
