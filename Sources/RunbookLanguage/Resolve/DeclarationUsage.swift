import RunbookPlan

/// The inputs, secrets and groups that any file reads, directly or through parameters.
final class DeclarationUsage {
  private(set) var secrets: Set<SecretID> = []
  private(set) var groups: Set<GroupID> = []
  private var inputs: Set<String> = []
  /// The inputs in the `where` of each site group. They count as used only if the group is used.
  private var groupInputs: [GroupID: Set<String>] = [:]

  func mark(_ meaning: NameTable.Meaning) {
    switch meaning {
    case .input(let input): inputs.insert(input)
    case .secret(let id): secrets.insert(id)
    case .group(let id): groups.insert(id)
    case .joined(let pieces): pieces.forEach(mark)
    case .literal, .output, .item: break
    }
  }

  func isUsed(input: String) -> Bool {
    inputs.contains(input) || groups.contains { groupInputs[$0]?.contains(input) ?? false }
  }

  /// Runs `body`, and records the inputs that it reads as those of `group`.
  func attributingInputs<Result>(to group: GroupID, _ body: () -> Result) -> Result {
    let outer = inputs
    inputs = []
    defer {
      groupInputs[group] = inputs
      inputs = outer
    }
    return body()
  }
}
