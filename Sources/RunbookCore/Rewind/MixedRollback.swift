/// A rollback that would get another value than an earlier change that still stands has had. If `name` is corrected
/// here and `backup` is kept, the rollback of `migrate` restores one database from the dump of another:
///
///     step backup { run `dump "$name" >saved` rollback `rm saved` }
///     step migrate { run `migrate "$name"` rollback `restore "$name" <saved` }
///
/// Only an operator can tell whether that does harm, so it waits for a decision, like a rollback whose value is lost.
package struct MixedRollback: Hashable, Sendable {
  package let step: StepPath
  package let earlier: StepPath
  /// The name whose values differ; nil if the earlier step's code was edited.
  package let name: String?

  /// - Parameter isToCome: judges the task's next action, which gets the present values.
  package init?(of id: TaskID, in state: RunState, isToCome: Bool = false) {
    guard state.corrections.hasKept, let pass = UndoPlan(of: id, in: state).passes.first,
      let code = pass.step.rollbackText?.first, pass.step.isUndoneAtEnd != true,
      pass.step.isApply != true
    else { return nil }
    let own = Use(id, pass.step, [isToCome ? nil : pass.record], state)
    // Its own outputs may carry anything that the step has read.
    let names = own.names(inRollback: pass.step.outputsInRollback?.isEmpty != false)
    let (words, isEdited) = (
      Self.words(of: code), state.corrections.editedRollbacks.contains(id.step)
    )
    // It would undo its own change in another environment, as after an edit of `export PGDATABASE=app`.
    if own.redefinedWords.contains(ShellDefinitions.rest[...]) {
      (step, earlier, name) = (id.step, id.step, nil)
      return
    }
    for change in Self.changes(before: id, in: state) where change.isPast || own.isPast {
      let name = names.first { own.differs(from: change, in: $0) }
      let edited = change.redefinedWords.union(isEdited ? change.substitutedWords : [])
      guard name != nil || !words.isDisjoint(with: edited) else { continue }
      (step, earlier, self.name) = (id.step, change.id.step, name)
      return
    }
    return nil
  }

  /// One for each step that has or would get one, in the batch or item where the run stands.
  package static func foreseen(in state: RunState) -> [MixedRollback] {
    guard state.corrections.hasKept else { return [] }
    let current = state.tasks.values.last { !$0.id.batch.isEmpty }?.id.batch ?? []
    return state.index.steps.compactMap { step in
      let depth = state.index.node(of: step.path).map(state.index.batchDepth) ?? 0
      let batch = Array((current + repeatElement(1, count: depth)).prefix(depth))
      let targets = state.steps[Instance(step.path, batch: batch)]?.hosts ?? [.local]
      let ids = targets.map { TaskID(step.path, on: $0, batch: batch) }
      let due = ids.first { state.tasks[$0]?.hasSucceeded != true }
      return (due ?? ids.first).flatMap { MixedRollback(of: $0, in: state, isToCome: due != nil) }
    }
  }

  /// Of each earlier step, nearest first, the task on the same host or else its first. A loop that only the earlier
  /// step is in counts by its first iteration, which is the oldest.
  private static func changes(before id: TaskID, in state: RunState) -> [Use] {
    func loops(_ path: StepPath) -> [String] {
      state.index.node(of: path).map { state.index.loops[$0].map(\.name) } ?? []
    }
    let earlier = state.index.steps.prefix { $0.path != id.step }.filter(\.changesHost)
    let iterations = Dictionary(zip(loops(id.step), id.batch)) { $1 }
    return earlier.reversed().compactMap { step in
      let place = Instance(step.path, batch: loops(step.path).map { iterations[$0] ?? 1 })
      let own = id.host.map { state.tasks(of: place, for: $0).map(\.target) } ?? []
      let targets = [id.target] + own + (state.steps[place]?.hosts.prefix(1) ?? [])
      let tasks = targets.compactMap { state.tasks[TaskID(step.path, on: $0, batch: place.batch)] }
      guard let task = tasks.first, task.hasSucceeded, task.isTouched, !task.isUndoneWell,
        state.index.follows(id.instance, place)
      else { return nil }
      let standing = UndoPlan(of: task.id, in: state).passes.map(\.record)
      return Use(
        task.id, step,
        standing.isEmpty ? [ChangeRecord.all(of: task.id, in: state).last] : standing, state)
    }
  }

  /// Without options, which unrelated commands share. All code uses the rest of `shell`.
  fileprivate static func words(of code: String) -> Set<Substring> {
    let words = code.filter { $0 != "{" }.split {
      !$0.isLetter && !$0.isNumber && !"_-$".contains($0)
    }
    return Set(words.filter { $0.first != "-" } + [ShellDefinitions.rest[...]])
  }
}

extension Code {
  /// Whether it starts a script on the host. All inputs are in that script's environment, and it may read any of them.
  package var runsScript: Bool { text.contains(#/(?:^|\s)\./\S|\.(?:sh|py|pl|rb)(?:$|[\s"';])/#) }
}

/// The values with which a task has acted.
private struct Use {
  let id: TaskID
  private let step: Step
  /// One for each distinct change; nil stands for the present values.
  private let records: [ChangeRecord?]
  private let state: RunState

  init(_ id: TaskID, _ step: Step, _ records: [ChangeRecord?], _ state: RunState) {
    (self.id, self.step, self.records, self.state) = (id, step, records, state)
  }

  private var table: NameTable { state.plan.environments[step.environment] }

  var isPast: Bool { records.contains { $0 != nil } }

  /// The inputs, arguments, columns and outputs of other steps that it reads.
  func names(inRollback: Bool) -> [String] {
    let reads = StepReads(step, table, isRollback: inRollback)
    let values = table.meanings.filter { name, meaning in
      switch meaning {
      case .input, .joined, .literal: true
      case .output: !step.outputs.contains { $0.name == name }
      case .secret, .group, .item: false
      }
    }
    let runsScript: Bool = (inRollback ? step.rollbackCodes : step.codes).contains(
      where: \.runsScript)
    return (Array(values.keys) + state.hostVariables(of: id.host).keys).filter { name in
      if runsScript, case .input? = values[name] { return true }
      return reads.reads(name, evenWithFallback: true)
    }.sorted()
  }

  /// A part may know the same value by another name.
  func differs(from other: Use, in name: String) -> Bool {
    let meaning = table.meanings[name]
    let isSameEverywhere = meaning?.pieces.allSatisfy { piece in
      if case .output(let output) = piece { !output.isByHost } else { true }
    }
    guard isSameEverywhere == true || id.host == other.id.host else { return false }
    let aliases =
      meaning == nil ? [name] : other.table.meanings.filter { $0.value == meaning }.map(\.key)
    return aliases.contains { alias in
      !values(of: name).isSubset(of: other.values(of: alias))
        && other.names(inRollback: false).contains(alias)
    }
  }

  /// The words that an edit has put into the action in place of those that it ran with.
  var substitutedWords: Set<Substring> {
    guard let old = records.first??.action?.code?.text, let new = step.action?.code?.text,
      old != new
    else { return [] }
    let (before, after) = (MixedRollback.words(of: old), MixedRollback.words(of: new))
    return before.isSubset(of: after) ? [] : after.subtracting(before)
  }

  /// The `shell` functions and variables that its action used, and that were edited afterwards.
  var redefinedWords: Set<Substring> {
    guard state.corrections.outdatedTasks.contains(id), state.tasks[id]?.changeLog.pinned != nil,
      let code = step.action?.code?.text
    else { return [] }
    return MixedRollback.words(of: code).filter {
      state.corrections.editedDefinitions.contains(String($0))
    }
  }

  private func values(of name: String) -> Set<Value> {
    let present = state.evaluate(
      .name(name), environment: step.environment, at: id.instance, on: id.host)
    return Set(records.compactMap { $0?.values[name] ?? present })
  }
}
