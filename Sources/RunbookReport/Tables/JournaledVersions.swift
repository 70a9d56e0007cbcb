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

  private static let mostChanges: Int = 40
  private static let mostCharacters: Int = 300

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

  /// Each difference once, with credentials masked.
  mutating func adopt(_ adoption: Adoption) -> [HistoryRow.Change] {
    defer { (plan, binding, index) = (adoption.plan, adoption.binding, nil) }
    guard let plan, let binding else { return [] }
    let difference = PlanDifference(from: plan, binding, to: adoption.plan, adoption.binding)
    let parts: [(step: StepPath?, part: PlanDifference.Part)] =
      difference.changed.flatMap { change in change.parts.map { (change.step, $0) } }
      + difference.around.map { (nil, $0) }
    var seen: Set<PlanDifference.Part> = []
    let changed: [HistoryRow.Change] = parts.filter { seen.insert($0.part).inserted }.map {
      step, part in
      let owner: String = part.name.hasPrefix("$") ? "" : step.map { $0 + ", " } ?? ""
      return HistoryRow.Change(
        name: owner + part.name, before: Self.lines(of: part.before, notIn: part.after),
        after: Self.lines(of: part.after, notIn: part.before))
    }
    let steps: [HistoryRow.Change] =
      difference.added.map { .init(name: "step", before: nil, after: $0) }
      + difference.removed.map { .init(name: "step", before: $0, after: nil) }
    return Array((steps + changed).prefix(Self.mostChanges))
  }

  private static func lines(of text: String?, notIn other: String?) -> String? {
    guard let text else { return nil }
    let common: Set<Substring> = Set(other?.split(separator: "\n") ?? [])
    let own: [Substring] = text.split(separator: "\n").filter { !common.contains($0) }
    let joined: String = own.joined(separator: " ⏎ ")
    if own.isEmpty, !text.isEmpty { return nil }
    return joined.count > mostCharacters ? joined.prefix(mostCharacters) + "…" : joined
  }
}

extension HistoryRow {
  /// One thing that a correction has replaced. Of a text with several lines, it has those that differ.
  package struct Change: Hashable, Sendable, Encodable {
    package let name: String
    package let before: String?
    package let after: String?

    /// `v2 → v3`
    package func text(_ words: ReportWords) -> String {
      let none: String = words("none", "rien")
      return "\(before ?? none) → \(after ?? none)"
    }
  }

  /// The items that the task had at the time, after a space.
  package var itemSuffix: String { items.isEmpty ? "" : " " + ItemText.label(items) }

  /// What was asked and found, or what was corrected, each with its label.
  package func details(_ words: ReportWords) -> [(label: String, text: String)] {
    (check.map { [(words("check", "contrôle"), $0)] } ?? [])
      + found.map { (words("found", "constaté"), $0) } + changes.map { ($0.name, $0.text(words)) }
  }
}
