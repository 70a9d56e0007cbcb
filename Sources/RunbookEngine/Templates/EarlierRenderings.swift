import RunbookCore

/// The templates that earlier owners have rendered with secrets. Hosts may still print what those have computed, and nothing
/// of it is stored, so a new owner renders them again to learn what to mask.
package struct EarlierRenderings: Sendable {
  /// Each task with the run as it was when the task still had that template.
  private var tasks: [(id: TaskID, state: RunState)] = []

  package init() {}

  /// Call this before the event is applied: a correction may replace a template, or forget its task.
  package mutating func note(_ event: Event, in state: RunState) {
    switch event {
    case .adopted, .rewindEnded: add(state)
    default: break
    }
  }

  package mutating func add(_ state: RunState) {
    if state.plan.secrets.isEmpty { return }
    let steps: Set<StepPath> = Set(state.index.steps.filter { $0.jinjaTemplate != nil }.map(\.path))
    if steps.isEmpty { return }
    tasks += state.tasks.values.filter { steps.contains($0.id.step) && !$0.attempts.isEmpty }.map {
      ($0.id, state)
    }
  }

  /// Removes those whose secrets are in the vault.
  mutating func takeJobs(with vault: SecretVault) -> [TemplateJob] {
    var jobs: [TemplateJob] = []
    tasks.removeAll { id, state in
      guard let job = try? ExchangeBuilder(state, vault).templateJob(for: id) else { return false }
      if job.hasSecrets { jobs.append(job) }
      return true
    }
    return jobs
  }
}

extension SecretVault {
  /// A redactor that also masks what the run's present templates have computed from these secrets.
  package func redactor(for state: RunState, renderingWith files: any LocalFiles) async -> Redactor
  {
    var (earlier, result): (EarlierRenderings, Redactor) = (EarlierRenderings(), redactor)
    earlier.add(state)
    for job in earlier.takeJobs(with: self) {
      if case .success(let rendering) = await job.render(with: files) { result.add(rendering) }
    }
    return result
  }
}
