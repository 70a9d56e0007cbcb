/// What a yes approves, besides the inputs. If any of it is edited afterwards, the question may be asked again: see `TaskValues.lapsed`.
package struct Proposal: Sendable {
  package let hosts: [String]
  /// The steps that a selection, `--limit` or a host that was left behind keeps from running.
  package let skippedSteps: [StepPath]
  /// The local files that are still to be uploaded, with their SHA-256; nil for one that does not exist yet.
  package let files: [(path: String, checksum: String?)]
  package let edits: [ProposalEdit]

  package init(_ state: RunState) {
    let members = Set(state.binding.groups.values.joined())
    hosts = state.binding.hosts.map(\.name).filter {
      members.contains($0) && state.abandonedHosts[$0] == nil
    }
    let lost =
      state.abandonedHosts.isEmpty
      ? [] : state.stepsWithNoOtherHost(than: Array(state.abandonedHosts.keys))
    skippedSteps = (state.omittedSteps + Narrowing(state).skippedSteps + lost).withoutRepeats
    let known = state.proposedFiles
    let pending =
      known.isEmpty ? [] : state.uploadedPaths(from: state.description?.directory ?? ".")
    files = pending.sorted().compactMap { path in known[path].map { (path, $0.isEmpty ? nil : $0) }
    }
    edits = state.proposalEdits
  }
}

extension RunState {
  /// Who has started the run or edited its proposal. None of them is "another".
  package var authors: [String] {
    ([description?.operator ?? ""] + proposalEdits.compactMap(\.editor)).withoutRepeats
  }

  /// The `authors`, and whoever has chosen a value that the question shows without being named to do so.
  package func authors(of question: StepPath) -> [String] {
    guard let step = index.step(question) else { return authors }
    let asks = Set(
      outputs(named: Set(step.question?.names ?? []), in: step.environment).flatMap(\.writers)
    ).filter {
      index.step($0).map { $0.askedValue != nil && $0.answerers == nil } ?? false
    }
    let choosers =
      asks.isEmpty
      ? [] : tasks.values.filter { asks.contains($0.id.step) }.compactMap(\.confirmedBy)
    return (authors + choosers.sorted()).withoutRepeats
  }

  /// Whether the guard at this node comes before an `upload`, or in a loop with one.
  func guardsUpload(_ node: Int) -> Bool {
    guard let last = index.uploads.last else { return false }
    return node < last || index.batchDepth(of: node) > 0
  }
}

/// The engine reads the files before a question, so that the approver sees their checksums, and again after a wait,
/// so that nothing starts on an approval for other content. Each function returns true while that is underway.
extension SchedulingPass {
  mutating func awaitsFiles(beforeQuestion step: Step, isOpen: Bool) -> Bool {
    let isRead =
      isOpen ? state.owner.filesRead != .never : state.owner.filesRead == .sinceLastAttempt
    guard waits, !isRead, state.index.node(of: step.path).map(state.guardsUpload) == true else {
      return false
    }
    request(.readFiles)
    return true
  }

  /// Takes note of what local actions have built, so that a later change is not taken for their work.
  mutating func awaitsBuiltFiles() -> Bool {
    guard waits, state.mayHaveBuiltFiles, state.cancelledBy == nil, !state.isActingOnThisMachine
    else { return false }
    request(.readFiles)
    return true
  }

  mutating func awaitsFiles(beforeActionOf id: TaskID) -> Bool {
    guard waits, state.needsFiles(before: id) else { return false }
    request(.readFiles)
    return true
  }
}

extension RunState {
  fileprivate func needsFiles(before id: TaskID) -> Bool {
    let isUnread = owner.filesRead == .never
    if isUnread, !proposedFiles.isEmpty, index.step(id.step)?.changesHost == true { return true }
    // A local step may check a file, or look at it to decide whether a named approver is asked.
    guard site(of: id) == .local, owner.filesRead != .sinceLastAttempt,
      index.namedQuestions.contains(where: guardsUpload)
        || index.node(of: id.step).map(guardsUpload) == true
          && index.step(id.step)?.mayCheckFiles == true
    else { return false }
    return isUnread || mayHaveBuiltFiles && !isActingOnThisMachine
      || !uploadedPaths(from: description?.directory ?? ".").isSubset(of: proposedFiles.keys)
  }
}
