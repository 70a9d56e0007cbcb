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
    var seen: Set<PlanDifference.Part> = []
    let changed: [HistoryRow.Change] = parts.filter { seen.insert($0.part).inserted }.map {
      step, part in
      let owner: String = part.name.hasPrefix("$") ? "" : step.map { $0 + ", " } ?? ""
      let isContent: Bool =
        step.map(files.contains) == true
        && ["write", "action"].contains { part.name.hasPrefix($0) }
      let (old, new) =
        isContent ? (CredentialMask.hidden, CredentialMask.hidden) : Self.excerpts(of: part)
      return HistoryRow.Change(name: owner + part.name, before: old, after: new)
    }
    let steps: [HistoryRow.Change] =
      difference.added.map { .init(name: "step", before: nil, after: $0) }
      + difference.removed.map { .init(name: "step", before: $0, after: nil) }
    return Array((steps + changed).prefix(Self.mostChanges))
  }

  /// Both texts without the lines at their start and end that they share, and beginning near the first difference.
  private static func excerpts(of part: PlanDifference.Part) -> (String?, String?) {
    let (old, new) = (
      part.before?.split(separator: "\n") ?? [], part.after?.split(separator: "\n") ?? []
    )
    let head: Int = zip(old, new).prefix(while: ==).count
    let tail: Int = zip(old.dropFirst(head).reversed(), new.dropFirst(head).reversed()).prefix(
      while: ==
    ).count
    let texts: [String] = [old, new].map {
      $0.dropFirst(head).dropLast(tail).joined(separator: " ⏎ ")
    }
    let shared: Int = zip(texts[0], texts[1]).prefix(while: ==).count
    let skipped: Int = shared > mostCharacters / 2 ? shared - 40 : 0
    func excerpt(_ text: String, of whole: String?) -> String? {
      if text.isEmpty { return whole?.isEmpty == true ? "" : nil }
      let rest: Substring = text.dropFirst(skipped)
      return (skipped > 0 ? "…" : "") + rest.prefix(mostCharacters)
        + (rest.count > mostCharacters ? "…" : "")
    }
    return (excerpt(texts[0], of: part.before), excerpt(texts[1], of: part.after))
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
