import RunbookCore

/// Follows the versions of a run's runbook through its events, so that a history can say what a correction has changed
/// and what a check had asked at the time.
struct JournaledVersions {
  private var plan: Plan?
  private var binding: Binding?
  /// Made when it is first needed, since most histories have no failed check.
  private var index: PlanIndex?
  private var checksums: [Upload: String] = [:]

  private struct Upload: Hashable {
    let step: StepPath
    let path: String
    let batch: [Int]
  }

  init(plan: Plan?, binding: Binding?) { (self.plan, self.binding) = (plan, binding) }

  /// The text of the check that has failed; nil if the failure has another cause.
  mutating func check(_ failure: Failure, of step: StepPath, isRollback: Bool) -> String? {
    if index == nil { index = plan.map { PlanIndex($0) } }
    return index?.step(step).flatMap { failure.check(of: $0, isRollback: isRollback) }?.text
  }

  /// The change, if the step has uploaded other content from this path before.
  mutating func upload(by step: StepPath, batch: [Int], of path: String, _ digest: FileDigest)
    -> HistoryRow.Change?
  {
    let upload: Upload = Upload(step: step, path: path, batch: batch)
    guard let old = checksums.updateValue(digest.sha256, forKey: upload), old != digest.sha256
    else { return nil }
    return HistoryRow.Change(
      name: path, before: "SHA-256 \(old.prefix(12))", after: "SHA-256 \(digest.sha256.prefix(12))")
  }

  /// Each difference once, with credentials masked. So is what a step writes, since its file may be private on the host.
  mutating func adopt(_ adoption: Adoption) -> [HistoryRow.Change] {
    defer { (plan, binding, index) = (adoption.plan, adoption.binding, nil) }
    guard let plan, let binding else { return [] }
    let difference = PlanDifference(from: plan, binding, to: adoption.plan, adoption.binding)
    let parts: [(step: StepPath?, part: PlanDifference.Part)] =
      difference.changed.flatMap { change in change.parts.map { (change.step, $0) } }
      + difference.around.map { (nil, $0) }
    let files: Set<StepPath> = Set(
      [plan, adoption.plan].flatMap { PlanIndex($0).steps }.filter(\.changesFiles).map(\.path))
    let changed: [HistoryRow.Change] = ReportPage.grouped(parts, by: \.part).map { alike in
      let (steps, part) = (alike.compactMap(\.step).withoutRepeats, alike[0].part)
      let owners: String =
        part.name.hasPrefix("$") || steps.isEmpty ? "" : Words.list(steps, most: 12) + ", "
      let isContent: Bool =
        steps.contains(where: files.contains)
        && ["write", "action"].contains { part.name.hasPrefix($0) }
      var change: HistoryRow.Change =
        isContent
        ? HistoryRow.Change(
          name: owners + part.name, before: CredentialMask.hidden, after: CredentialMask.hidden)
        : HistoryRow.Change(name: owners + part.name, linesOf: part.before, part.after)
      change.steps = steps.map { adoption.renamed[$0] ?? $0 }
      return change
    }
    return difference.added.map { HistoryRow.Change(name: "step", before: nil, after: $0) }
      + difference.removed.map { HistoryRow.Change(name: "step", before: $0, after: nil) } + changed
  }
}
