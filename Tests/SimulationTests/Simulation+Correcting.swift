import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

extension Simulation {
  /// What `resume --adopt` or `--rewind` makes of an edit; without one, what `--rewind-to` does.
  func correction(
    _ body: String?, hosts: Int = 2, rewinds: Bool = false, to target: String? = nil,
    rerun: [String] = [], accept: [String] = []
  ) async throws -> CorrectionReview {
    let edit = try body.map { try TestRunbook($0, hosts: hosts) }
    return CorrectionReview(
      await state,
      adopting: edit.map { Adoption(plan: $0.plan, binding: $0.binding, sources: [:], by: "test") },
      wish: .init(
        rerun: rerun.map { TaskName($0) }, accepted: accept.map { TaskName($0) }, rewinds: rewinds,
        target: target.map { TaskName($0) }),
      by: "test")
  }

  /// Resumes as the command does: after a rewind, a second owner goes on.
  func resume(_ correction: CorrectionReview? = nil, rerun: [String] = [], accept: [String] = [])
    async throws -> DriveEnd
  {
    var options = ResumeOptions()
    options.correction = correction
    (options.rerun, options.accepted) = (rerun.map { TaskName($0) }, accept.map { TaskName($0) })
    let end = try await drive(options)
    return end == .stopped(.rewound) ? try await drive(.init(afterRewindOf: state)) : end
  }

  var situation: RunSituation {
    get async { RunSituation(asJournaled: await state) }
  }
}

extension ChangingWorld {
  /// The actions that `work` starts.
  func actions(of work: () async throws -> Void) async throws -> [String] {
    let known = log.count
    try await work()
    return Array(log.dropFirst(known))
  }
}
