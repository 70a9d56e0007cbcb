/// Identifies the local file of an `upload` for all the tasks that must get the same content.
package struct FileSlot: Codable, Hashable, Sendable {
  package var step: StepPath
  package var path: String
  /// The tasks' batch, with 0 for each loop whose iterations share the file, and without zeros at the end.
  package var batch: [Int] = []
}

extension ExchangeEnd {
  /// The exit status of a file action or an `apply` that had nothing to do. Its script gets it as `reprise_unchanged`.
  package static let unchangedStatus: Int = 198
}

extension Step {
  /// The position of the probe that a file action adds to the step's requirements.
  package var guardPosition: Int { requires.count }
}

/// A probe that only tells the engine something. It counts as a requirement, at a position that no edit of the step moves.
package enum Survey: Int, Sendable {
  /// Prints something if an `apply` is pending.
  case pendingApply = 9998
  /// Prints the host's time.
  case clock = 9999
}

extension ProbeAnswer {
  package var survey: Survey? { stage == .require ? Survey(rawValue: index) : nil }
}

/// What a run knows about the files of its tasks.
extension RunState {
  /// The task has succeeded, and found its files as they should be.
  package func isUnchanged(_ task: TaskState) -> Bool {
    task.outcome == .done
      && index.step(task.id.step).map { $0.changesFiles || $0.isApply == true } == true
      && lastForwardAttempt(of: task).map {
        $0.end?.isUnchanged == true && !task.changeLog.applying.contains($0.id)
      } == true
  }

  /// The end of an attempt as it is journaled. A script that has changed nothing ends its exchange, like one that
  /// has failed, so the step's checks have yet to run.
  package func end(_ end: ExchangeEnd, of attempt: AttemptState) -> ExchangeEnd {
    if case .requireFailed(let position) = end.verdict, Survey(rawValue: position) != nil {
      // No requirement of the runbook has failed: the host can't run the step's code.
      let complaint = attempt.answers.last?.complaint ?? "the host could not run a script"
      var end = end
      end.verdict = .notStarted(end.cancelled ? "cancelled before it started" : complaint)
      return end
    }
    guard end.verdict == .actionFailed, end.status == ExchangeEnd.unchangedStatus,
      attempt.attempt.purpose == .forward,
      let step = index.step(attempt.task.step), step.changesFiles || step.isApply == true
    else { return end }
    var end = end
    let hasProbes =
      step.checks.contains(where: \.isAskedOnHost) || step.outputs.contains { $0.source != nil }
    (end.verdict, end.status, end.isUnchanged) = (hasProbes ? .interrupted : .complete, 0, true)
    return end
  }

  /// The items of a `for` have their own files. The batches of a `rolling` share one, unless a step in it can
  /// write files on this machine.
  package func fileSlot(of id: TaskID, path: String) -> FileSlot {
    var batch = zip(loops(around: id.instance), id.batch).map { loop, number in
      let steps = index.paths(in: loop.id).compactMap(index.step)
      let isOwn =
        loop.loop?.items != nil
        || steps.contains {
          $0.runsOnEngine && $0.changesHost
            || $0.action?.localPath != nil && $0.action?.transfer == nil
        }
      return isOwn ? number : 0
    }
    while batch.last == 0 { batch.removeLast() }
    return FileSlot(step: id.step, path: path, batch: batch)
  }

  /// The content that the slot's tasks get. Version 1.1 pinned one content for all items of a loop.
  package func pinnedContent(of slot: FileSlot) -> FileDigest? {
    if let own = files[slot] { return own }
    guard let shared = files[FileSlot(step: slot.step, path: slot.path)] else { return nil }
    return isBound(slot) ? shared : nil
  }

  /// Whether another batch of a `rolling`, in the same item, has got other content.
  package func differsFromOtherBatches(_ digest: FileDigest, of id: TaskID, path: String) -> Bool {
    let own = fileSlot(of: id, path: path)
    let items = loops(around: id.instance).enumerated().filter { $1.loop?.items != nil }.map(
      \.offset)
    return files.contains { slot, content in
      slot != own && slot.step == own.step && slot.path == path && !content.hasContent(of: digest)
        && items.allSatisfy { slot.batch.dropFirst($0).first ?? 0 == id.batch[$0] }
    }
  }

  /// Whether another content in the slot would leave hosts with different files: a task that will not run again has
  /// the old one, or an earlier owner has begun to send it. A host that was left behind does not count.
  package func isBound(_ slot: FileSlot) -> Bool {
    tasks.values.contains { task in
      guard task.id.step == slot.step, !(task.isUndoneWell && isUndone(task.id)),
        !isLeftBehind(task.id),
        fileSlot(of: task.id, path: slot.path) == slot
      else {
        return false
      }
      if task.phase == .inFlight {
        return task.attempts.last?.hasSuffix(".\(owner.epoch)") == false
      }
      return task.isTouched && task.phase != .toCome && !task.hasFailed && !task.isPausing
    }
  }

  /// Why the task's local path must not be used: a name from a host or the inventory leads out of its directory.
  func pathEscape(of id: TaskID) -> String? {
    guard let step = index.step(id.step), let path = step.action?.localPath else { return nil }
    func climbs(_ template: Template) -> Int {
      text(template, for: id, environment: step.environment).utf8.split(
        separator: UInt8(ascii: "/")
      )
      .count { $0.elementsEqual("..".utf8) }
    }
    let neutral = Template(
      path.pieces.map { piece in
        if case .name(let name) = piece, isForeign(name, for: id, step) {
          .text("name")
        } else {
          piece
        }
      })
    func isAbsolute(_ template: Template) -> Bool {
      text(template, for: id, environment: step.environment).utf8.first == UInt8(ascii: "/")
    }
    // An inventory's column may name an absolute directory for a download; an output may not.
    let withoutOutputs = Template(
      path.pieces.map { piece in
        guard case .name(let name) = piece, hostVariables(of: id.host)[name] == nil,
          isForeign(name, for: id, step)
        else { return piece }
        return .text("name")
      })
    let isRooted =
      path.pieces.first == .name("host") && id.host?.utf8.first == UInt8(ascii: "/")
      || step.action?.transfer == nil && isAbsolute(path) && !isAbsolute(withoutOutputs)
    guard isRooted || climbs(path) > climbs(neutral) else { return nil }
    return "a name from the inventory or an output leads out of the local directory: "
      + text(path, for: id, environment: step.environment)
  }

  private func isForeign(_ name: String, for id: TaskID, _ step: Step) -> Bool {
    func isFromHost(_ names: [String], _ environment: Int) -> Bool {
      outputs(named: Set(names), in: environment).contains {
        // Local code can pass on a host's text, for example from a file that the run has downloaded.
        step.action?.transfer == nil || $0.writers.contains { index.step($0)?.group != nil }
      }
    }
    if hostVariables(of: id.host)[name] != nil || isFromHost([name], step.environment) {
      return true
    }
    return (plan.environments[step.environment].meanings[name]?.pieces ?? []).contains { piece in
      if case .group = piece { return true }
      guard case .item(let variable) = piece else { return false }
      return loops(around: id.instance).compactMap(\.loop).contains { loop in
        loop.items.map { $0.variable == variable && isFromHost($0.list.names, loop.environment) }
          ?? false
      }
    }
  }
}

extension TaskState {
  fileprivate var isPausing: Bool { if case .pausing = phase { true } else { false } }
}

extension AttemptState {
  /// It found someone else's change, and left the decision to a person.
  package var isStoppedByGuard: Bool {
    if case .requireFailed? = end?.verdict { wasInDoubt } else { false }
  }
}
