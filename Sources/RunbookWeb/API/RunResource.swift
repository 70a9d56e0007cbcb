import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// A run as the API describes it: its line of `runs --json`, and all that a decision about it needs.
@MainActor enum RunResource {
  /// Reads the journal, not the pages' cache: a caller expects to see its own decision.
  static func json(of id: String, in runs: RunCache, for guest: Invitations.Guest) async throws
    -> JSON
  {
    var run = try await runs.store.summary(of: id)
    let state = try await runs.store.state(of: id)
    run.addDetails(of: state)
    guard case .object(let members) = try JSONReader.parse(RunsTable.json(run).utf8) else {
      throw JournalError.other("run \(id) has no summary")
    }
    let decisions = guest.mayWrite ? RunDecision.available(for: run, state) : []
    let questions = run.isOver ? [] : state.questions
    let marks = Dictionary(
      uniqueKeysWithValues: Set(questions.map(\.instance)).map { ($0, state.mark(of: $0)) })
    var writer = JSONWriter()
    state.hostsLeftBehind.write(to: &writer)
    let leftBehind = try JSONReader.parse(writer.bytes)
    let more: [(String, JSON)] = [
      ("listedName", .string(state.description?.listedName ?? run.runbook)),
      ("revision", .string(Revision(run, state).description)),
      (
        "questions",
        .array(questions.map { question($0, mark: marks[$0.instance] ?? "", state, guest) })
      ),
      ("doubts", .array(state.unsettled.map { doubt($0, state) })),
      ("decisions", .array(decisions.map(decision))),
      ("leftBehind", leftBehind),
    ]
    return .object(members + more.map(JSON.Member.init))
  }

  private static func question(
    _ id: TaskID, mark: String, _ state: RunState, _ guest: Invitations.Guest
  ) -> JSON {
    [
      "task": .string(id.description), "text": .string(state.questionText(id) ?? ""),
      "mark": .string(mark),
      "type": .string(state.index.step(id.step)?.askedValue?.type.rawValue ?? "confirm"),
      "mayAnswer": .bool(guest.mayWrite && state.mayAnswer(id.step, guest.name, isKnown: true)),
    ]
  }

  private static func doubt(_ id: TaskID, _ state: RunState) -> JSON {
    let reason = state.tasks[id]?.doubt.map(ReportWords(.en).doubt)
    return ["task": .string(id.description), "reason": .string(reason ?? "its outcome is unknown")]
  }

  private static func decision(_ decision: RunDecision) -> JSON {
    var members = [JSON.Member(key: "decision", value: .string(decision.name))]
    if let task = decision.task { members.append(.init(key: "task", value: .string("\(task)"))) }
    if let option = decision.option { members.append(.init(key: option.rawValue, value: true)) }
    if !decision.hostsToLeave.isEmpty {
      members.append(.init(key: "without", value: .array(decision.hostsToLeave.map(JSON.string))))
    }
    return .object(members)
  }
}
