/// The one definition of a guard: a step that protects the changes after it. It is derived from the step's forms, so
/// it also holds for the plans of stored runs.
extension Step {
  /// Whether the step is a guard. Leaving one out takes an override, where any other step only has to be named.
  package var isGuard: Bool {
    isReadOnlyGuard || !requires.isEmpty || answerers != nil || hasAgreedOutputs
      || pointOfNoReturn != nil || action == nil && !rollbackCodes.isEmpty
  }

  /// Whether the step is a guard that changes nothing, and so can be passed again: a `confirm`, or a `require` or
  /// `check` without an action.
  package var isReadOnlyGuard: Bool {
    !changesHost && (question != nil && askedValue == nil || !requires.isEmpty || !checks.isEmpty)
  }

  /// Whether guards protect the step: it changes a host, or is a point of no return.
  package var isChange: Bool { changesHost || pointOfNoReturn != nil }
}
