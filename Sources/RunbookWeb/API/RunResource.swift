import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// A run as the API describes it: its line of `runs --json`, and all that a decision about it needs.
struct RunResource: Encodable {
  private let row: RunRow
  private let details: Details
  /// For a new run: what the one before has left half done.
  var warning: String?

  /// Reads the journal, not the pages' cache: a caller expects to see its own decision.
  @MainActor init(_ id: String, in runs: RunCache, for guest: Invitations.Guest) async throws {
    var run = try await runs.store.summary(of: id)
    let state = try await runs.store.state(of: id)
    run.addDetails(of: state)
    let situation = RunSituation(
      state, status: run.state, owner: run.owner, evidence: await runs.store.evidence(of: state))
    let reader = RunPage.Reader(guest, of: state, language: .en)
    row = RunRow(run)
    details = Details(
      commit: state.description?.provenance?.commit,
      modified: state.description?.provenance?.isModified,
      startReason: state.description?.reason,
      notes: state.notes.map { Note(time: $0.time.rfc3339, by: $0.by, text: $0.note ?? "") },
      revision: Revision(run, state).description,
      questions: run.isOver ? [] : Question.all(in: state, for: reader),
      proposal: run.isOver || state.question == nil ? nil : Proposed(state),
      doubts: state.unsettled.map { Doubt($0, state) },
      failures: situation.failures.filter { !$0.isCancelled }.prefix(Self.mostFailures).map {
        Failure($0, result: situation.result)
      },
      awaitedHosts: situation.awaitedHosts.map {
        Awaited(
          host: $0.host.name, reason: $0.reason, since: $0.since.rfc3339, deadline: $0.until.rfc3339
        )
      },
      waitingChecks: situation.waitingChecks.prefix(Self.mostFailures).map { Waiting($0, state) },
      notUndoneYet: situation.stillChanged.temporary.map(\.description),
      notAppliedYet: situation.stillChanged.unapplied.map(\.description),
      leftHalfDone: situation.stillChanged.dropped.map(\.description),
      fromBeforeCorrection: situation.stillChanged.outdated.map(\.description),
      undoneAcrossVersions: situation.stillChanged.mixed.map(\.description),
      rollouts: Rollout.all(in: state).map {
        Progress(
          of: $0.isOfHosts ? "hosts" : "items", total: $0.total, done: $0.done,
          notReached: $0.notReached)
      },
      decisions: situation.decisions.filter(reader.mayMake).map { Decision($0, state) },
      leftBehind: situation.leftBehind.map(LeftBehind.init),
      skippedByLimit: situation.skippedByLimit, notSelected: situation.notSelected,
      result: situation.result)
  }

  /// All parts share one object.
  func encode(to encoder: any Encoder) throws {
    try row.encode(to: encoder)
    try details.encode(to: encoder)
    if let warning { try ["warning": warning].encode(to: encoder) }
  }

  private static let mostFailures: Int = 100

  private struct Details: Encodable {
    let commit: String?
    let modified: Bool?
    let startReason: String?
    let notes: [Note]
    let revision: String
    let questions: [Question]
    let proposal: Proposed?
    let doubts: [Doubt]
    let failures: [Failure]
    let awaitedHosts: [Awaited]
    let waitingChecks: [Waiting]
    let notUndoneYet: [String]
    let notAppliedYet: [String]
    let leftHalfDone: [String]
    let fromBeforeCorrection: [String]
    let undoneAcrossVersions: [String]
    let rollouts: [Progress]
    let decisions: [Decision]
    let leftBehind: [LeftBehind]
    let skippedByLimit: [String]
    let notSelected: [String]
    let result: StatedResult?
  }

  private struct Note: Encodable {
    let time: String
    let by: String
    let text: String
  }

  private struct Progress: Encodable {
    let of: String
    let total: Int
    let done: Int
    let notReached: [String]
  }

  private struct Proposed: Encodable {
    struct File: Encodable {
      let path: String
      let sha256: String?
    }

    let inputs: [String: String]
    let hosts: [String]
    let skippedSteps: [String]
    let files: [File]
    let edits: [String]
    let authors: [String]

    init(_ state: RunState) {
      let proposal = Proposal(state)
      inputs = Dictionary(
        RunInput.all(of: state).filter { $0.source != .secret }.map { ($0.name, $0.value) }
      ) { $1 }
      (hosts, skippedSteps) = (proposal.hosts, proposal.skippedSteps)
      authors =
        state.questions.map(\.step).withoutRepeats.flatMap(state.authors(of:)).withoutRepeats
      files = proposal.files.map { File(path: $0, sha256: $1) }
      edits = proposal.edits.map { ReportWords(.en).text(of: $0) }
    }
  }

  private struct Question: Encodable {
    let task: String
    let text: String
    let mark: String
    let type: String
    let mayAnswer: Bool
    let deadline: String?

    static func all(in state: RunState, for reader: RunPage.Reader) -> [Question] {
      let ahead: [TaskID] = state.questionsAhead.map { TaskID($0.path) }.filter {
        state.answerAhead(to: $0.step) == nil
      }
      let (ids, now) = (state.questions + ahead, SystemClock().now())
      let marks = Dictionary(
        uniqueKeysWithValues: Set(ids.map(\.instance)).map { ($0, state.mark(of: $0)) })
      return ids.map { id in
        Question(
          task: id.description, text: state.questionText(id) ?? "", mark: marks[id.instance] ?? "",
          type: state.index.step(id.step)?.askedValue?.type.rawValue ?? "confirm",
          mayAnswer: reader.answerable.contains(id.step) && !state.isTooLate(toAnswer: id, at: now),
          deadline: state.answerDeadline(of: id)?.rfc3339)
      }
    }
  }

  private struct Doubt: Encodable {
    let task: String
    let reason: String

    init(_ id: TaskID, _ state: RunState) {
      task = id.description
      reason = state.tasks[id]?.doubt.map(ReportWords(.en).doubt) ?? "its outcome is unknown"
    }
  }

  private struct Failure: Encodable {
    let task: String
    let reason: String
    let isRollback: Bool
    let remedy: String?

    init(_ failure: TaskFailure, result: StatedResult?) {
      task = failure.task.id.description
      reason = failure.reason
      isRollback = failure.isRollback
      remedy = failure.remedy ?? (failure.isVerdict ? result?.text : nil)
    }
  }

  private struct Awaited: Encodable {
    let host: String?
    let reason: String
    let since: String
    let deadline: String
  }

  private struct Waiting: Encodable {
    let task: String
    let check: String
    let isRollback: Bool
    let exitStatus: Int
    let isInconclusive: Bool
    let found: String?
    let remedy: String?
    let deadline: String

    init(_ waiting: WaitingCheck, _ state: RunState) {
      (task, check, isRollback) = (
        waiting.task.id.description, waiting.check.text, waiting.isRollback
      )
      (exitStatus, isInconclusive, found) = (
        waiting.answer.status, waiting.isInconclusive, waiting.found
      )
      remedy = waiting.remedies(in: state, ReportWords(.en)).unlessEmpty?.joined(separator: "; ")
      deadline = waiting.deadline.rfc3339
    }
  }

  private struct Decision: Encodable {
    let decision: String
    let task: String?
    let override: [String]?
    let allHosts: Bool?
    let pastPointOfNoReturn: Bool?
    let without: [String]?

    init(_ offered: RunDecision, _ state: RunState) {
      decision = offered.name
      task = offered.task?.description
      let overrides = offered == .resumeAnyway ? state.offeredOverrides : []
      override = overrides.map(\.rawValue).unlessEmpty
      allHosts = offered.option == .allHosts ? true : nil
      pastPointOfNoReturn = offered.option == .pastPointOfNoReturn ? true : nil
      without = offered.hostsToLeave.unlessEmpty
    }
  }

  private struct LeftBehind: Encodable {
    let host: String
    let by: String
    let unknown: [String]
    let changed: [String]
    let failed: [String]
    let notRun: [String]
    let keepsLock: Bool

    init(_ left: HostLeftBehind) {
      (host, by, keepsLock) = (left.name, left.by, left.keepsLock)
      unknown = left.unknown.map(\.description)
      changed = left.changed.map(\.description)
      failed = left.failed.map(\.description)
      notRun = left.notRun.map(\.description)
    }
  }
}
