extension RunState {
  /// Everything that a state stores. Only `RunState.swift` can reach an instance.
  struct Parts: Sendable {
    var plan: Plan
    var binding: Binding
    var index: PlanIndex
    var hostIndex: HostIndex
    /// Steps that an adopted runbook removed. History and reports still show what they did.
    var removedSteps: [Step] = []
    /// The original names of steps that an adopted runbook renamed. Backups on the hosts use these names.
    var originalNames: [StepPath: StepPath] = [:]

    var description: RunDescription?
    var notes: [Annotation] = []
    var owner: Owner = .init()
    var timeline: Timeline = .init()
    var lifecycle: Lifecycle = .init()
    var hostLedger: HostLedger = .init()
    var lockLedger: LockLedger = .init()
    var scopeLedger: ScopeLedger = .init()
    var taskLedger: TaskLedger = .init()
    var attemptLedger: AttemptLedger = .init()
    var outputLedger: OutputLedger = .init()
    var proposalLedger: ProposalLedger = .init()
    var corrections: CorrectionLedger = .init()
    var cache: ScheduleCache = .init()
    /// Set only in the copy from which one rollback takes its values.
    var undoing: ChangeRecord?
  }

  /// A class, so that the many types that hold a state need no code of their own to copy and destroy its parts.
  ///
  /// It changes only in `RunState.parts`, while one state holds the only reference. So it is safe to share between
  /// threads, and the compiler's check of exclusive access to that state covers it too.
  final class Storage: @unchecked Sendable {
    @exclusivity(unchecked) var parts: Parts

    init(_ parts: Parts) { self.parts = parts }
  }
}
