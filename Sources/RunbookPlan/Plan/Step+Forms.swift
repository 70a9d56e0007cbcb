/// Which forms of the language a step uses.
extension Step {
  /// False for a step that the engine can decide by itself.
  package var needsHost: Bool {
    changesHost || (requires + unless + checks).contains(where: \.isAskedOnHost)
      || outputs.contains { $0.source != nil }
  }

  /// Whether its code runs on the engine's machine, be it once or for each host of a group.
  package var runsOnEngine: Bool { group == nil || isDelegatedToEngine == true }

  /// Whether its tasks run elsewhere than on the hosts that they are for.
  package var isDelegated: Bool { delegate != nil || isDelegatedToEngine == true }

  package var hasAgreedOutputs: Bool { outputs.contains { $0.isAgreed == true } }

  package var hasFreshOutputs: Bool { outputs.contains { $0.isFresh == true } }

  /// Whether the step has an `output … lasting`, which is read again after the run has waited.
  package var isLastingDiscovery: Bool { outputs.contains { $0.isLasting == true } }

  /// Whether the check reads an output of this step whose code may give another value next time.
  package func rereads(for check: Check) -> Bool {
    outputs.contains { $0.source != nil && check.ownOutputs?.contains($0.name) == true }
  }

  /// The code that may read the step's own outputs.
  package var codesAfterOutputs: [Code] {
    rollbackCodes
      + checks.filter(\.readsOwnOutputs).compactMap { check in
        if case .code(let code, _) = check.subject { code } else { nil }
      }
  }
}

extension Check {
  /// False for an expression, which the engine decides by itself.
  package var isAskedOnHost: Bool {
    if case .expression = subject { return false }
    return true
  }

  package var readsOwnOutputs: Bool { ownOutputs != nil }
}
