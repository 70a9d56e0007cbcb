/// `point of no return "why" [overridden by "PATH"]`
package struct PointOfNoReturn: Codable, Hashable, Sendable {
  package var reason: String
  /// A file on the engine's machine that has the effect of `--past-point-of-no-return`.
  package var overrideFile: Template?

  package init(reason: String, overrideFile: Template? = nil) {
    self.reason = reason
    self.overrideFile = overrideFile
  }
}

extension Step {
  package var pointOfNoReturn: PointOfNoReturn? {
    if case .noReturn(let point) = rollback { point } else { nil }
  }

  /// The runbook's reason why the step can't be undone.
  package var reasonForNoRollback: String? {
    if case .refused(let reason) = rollback { reason } else { pointOfNoReturn?.reason }
  }
}
