/// What all actions share that replace one file through `write.sh`.
struct FileDestination: Sendable {
  static let library: [[UInt8]] = [
    Resource.files, Resource.acl, Resource.inode,
    Resource.history,
    Resource.write, Resource.plain,
    Resource.sshd, Resource.hba, Resource.edit, Resource.turn, Resource.merge,
    Resource.compare, Resource.undo,
  ]
  static let rollback: BuiltInRollback = BuiltInRollback(
    undo: .builtIn("reprise_undo_write", library: library),
    compare: .builtIn("reprise_compare_write", library: library),
    ownChanges: .duringLaterTasksOnHost,
    recheck: .builtIn("reprise_recheck_write", library: library),
    survives: .builtIn("reprise_survives", library: library))
  static let retryGuard: ActionProgram = .builtIn("reprise_recheck_retry", library: library)

  static func preview(of content: Action.Content) -> ActionProgram {
    .builtIn(
      "reprise_foresee", library: library + [Resource.difference], content: content)
  }

  /// The `chmod` argument that denies access to group and others if they can't read the source file.
  static func restriction(by mode: Int) -> String {
    let clauses: [String?] = [mode & 0o040 == 0 ? "g-rwx" : nil, mode & 0o004 == 0 ? "o-rwx" : nil]
    return clauses.compactMap(\.self).joined(separator: ",")
  }

  let path: Template
  let mode: String?
  let owner: String?

  /// `mode` and `owner` as source text.
  var options: [String] {
    [mode.map { "mode " + $0 }, owner.map { "owner " + $0 }].compactMap(\.self)
  }

  /// - Parameter restriction: a `chmod` argument that applies if the step gives no mode.
  func values(_ context: ActionContext, restriction: String) -> [String: String] {
    [
      "reprise_path": context.text(path), "reprise_mode": mode ?? "", "reprise_owner": owner ?? "",
      "reprise_closed": restriction,
    ]
  }
}
