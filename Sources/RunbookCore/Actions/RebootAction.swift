/// `reboot [CODE] [within D]`
struct RebootAction: ActionKind {
  private static let defaultLimit: Amount = .literal(600_000)

  let within: Amount?
  /// Replaces the `reboot` command.
  let code: Code?

  var name: String { "reboot" }
  var source: String {
    (code.map { $0.text + "\n" } ?? "") + "within " + (within ?? Self.defaultLimit).duration
  }
  var line: String { code.map { "reboot with " + $0.firstLine } ?? name }
  var deed: String? { "reboots the host" }
  var templates: [Template] { [] }

  var script: ActionProgram? {
    .builtIn(
      code == nil ? "reprise_reboot" : "reprise_reboot_by_command",
      library: [Resource.handover], content: code.map(Action.Content.code))
  }
  func values(_ context: ActionContext) -> [String: String] {
    code?.interpreter == nil ? [:] : ["reprise_content": code?.text ?? ""]
  }
  var handover: (any Handover)? { self }
  func forecast(_ text: (Template) -> String) -> String? { line }
  var rollback: BuiltInRollback? { nil }
  var recovery: RecoveryRule { .needsDecision }

  func explanation(of failure: Failure) -> Phrase? {
    guard case .action(_, timedOut: true) = failure else { return nil }
    return Phrase(
      english: "the host did not go down in time; its boot id is unchanged",
      french: "l'hôte ne s'est pas arrêté à temps ; son identifiant de démarrage n'a pas changé")
  }
}

/// The proof of a reboot is a new boot id.
extension RebootAction: Handover {
  var scriptChangesHost: Bool { true }

  func endWithoutStart(of attempt: AttemptState, in state: RunState) -> ExchangeEnd? {
    if attempt.bootID == "unknown" {
      return ExchangeEnd(verdict: .notStarted("the host has no boot id to prove a reboot"))
    }
    return hasRebootedEarlier(attempt.task, in: state) ? .handedOver : nil
  }

  func isComplete(_ attempt: AttemptState, in state: RunState) -> Bool {
    state.hasRebooted(since: attempt)
  }

  func nextStep(of attempt: AttemptState, in state: RunState, now: Timestamp) -> HandoverStep {
    let since = max(attempt.startedAt, state.owner.since ?? attempt.startedAt)
    let guards = attempt.answers.compactMap(\.duration).reduce(0, +)
    let deadline = since + guards + (outage(during: attempt, in: state) ?? 0)
    return now < deadline ? .wait : .end(.stopped(timedOut: true))
  }

  /// The same limit applies to going down and to returning.
  func outage(during attempt: AttemptState, in state: RunState) -> Int? {
    state.index.step(attempt.task.step).flatMap {
      state.amount(within ?? Self.defaultLimit, environment: $0.environment)
    }
  }

  /// Whether an earlier attempt got its reboot, and then failed a check or gave up waiting too early.
  private func hasRebootedEarlier(_ id: TaskID, in state: RunState) -> Bool {
    guard let task = state.tasks[id] else { return false }
    return task.attempts.dropFirst(task.attemptsBeforeRerun).compactMap { state.attempts[$0] }
      .contains { ($0.end?.status != nil || $0.wasInDoubt) && state.hasRebooted(since: $0) }
  }
}
