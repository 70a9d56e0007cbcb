/// `stash "GLOB" … [to "DIR"]`
struct StashAction: ActionKind {
  let globs: [Template]
  let directory: Template?

  var name: String { "stash" }
  var source: String {
    globs.map(\.source).joined(separator: "\n") + (directory.map { "\nto " + $0.source } ?? "")
  }
  var line: String { "stash " + globs.map(\.source).joined(separator: " ") }
  var deed: String? { "moves files aside" }
  var templates: [Template] { globs + [directory].compactMap(\.self) }
  var changesFiles: Bool { true }

  var script: ActionProgram? { call("reprise_stash") }
  var placeQuestion: ActionProgram? { call("reprise_foresee_stash") }

  func values(_ context: ActionContext) -> [String: String] {
    [
      "reprise_globs": globs.map(context.text).joined(separator: "\n"),
      "reprise_to": directory.map(context.text) ?? "",
    ]
  }

  func forecast(_ text: (Template) -> String) -> String? {
    "stash " + globs.map(text).joined(separator: " ") + (directory.map { " to " + text($0) } ?? "")
  }

  /// A service that the run started, from any host, keeps writing to the emptied directory.
  var rollback: BuiltInRollback? {
    BuiltInRollback(
      undo: call("reprise_unstash"), compare: call("reprise_compare_stash"),
      ownChanges: .whileRunIsActive, recheck: call("reprise_recheck_stash"),
      list: call("reprise_list_stash"), purge: call("reprise_purge_stash"),
      survives: call("reprise_stash_survives"))
  }

  private func call(_ function: String) -> ActionProgram {
    .builtIn(
      function,
      library: [
        Resource.files, Resource.acl, Resource.sshd, Resource.login, Resource.carry, Resource.stash,
      ])
  }
}
