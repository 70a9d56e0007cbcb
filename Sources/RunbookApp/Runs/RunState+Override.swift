import Glibc
import RunbookCore
import RunbookReport

extension RunState {
  /// The override that the runbook's `overridden by` files give, if all of them exist.
  package var fileOverride: NoReturnOverride? {
    let files = overrideFiles
    guard let last = files.last, files.allSatisfy({ access($0, F_OK) == 0 }) else { return nil }
    return .file(last)
  }

  /// What `reprise rollback` would do, with or without `--past-point-of-no-return`.
  package func rollbackPreview(pastPointOfNoReturn: Bool) -> RollbackPreview {
    let isOverridden = pastPointOfNoReturn || fileOverride != nil
    return RollbackPreview(assuming(isOverridden ? [.noReturnOverridden(by: "")] : []))
  }
}
