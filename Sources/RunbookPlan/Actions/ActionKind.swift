/// Everything that the engine needs to know about one kind of action. `docs/extending.md` says how to add one.
package protocol ActionKind: Sendable {
  /// The keyword in a runbook.
  var name: String { get }
  /// The full source text. Two actions with different text count as different actions.
  var source: String { get }
  /// One line for a person: the first line of its code, or what it does.
  var line: String { get }
  /// A short label for diagrams.
  var deed: String? { get }
  /// The runbook's own code in the action.
  var code: Code? { get }
  var templates: [Template] { get }
  /// The names in a content that the engine fills in. They come as code that never runs, so that the content gets secrets
  /// by the same rule as code does.
  var contentNames: Code? { get }

  /// Whether it writes, moves or copies files, which triggers `apply`.
  var changesFiles: Bool { get }
  /// The one file that it installs on the host.
  var file: Template? { get }
  /// The file that the engine transfers to the host before the script starts.
  var transfer: FileTransfer? { get }
  /// The path on the engine's machine that it reads or writes.
  var localPath: Template? { get }

  /// What the host runs; nil if the action involves no host.
  var script: ActionProgram? { get }
  /// What the engine does after the script.
  var handover: Handover? { get }
  /// The parameters of all its scripts, as environment variables.
  func values(_ context: ActionContext) -> [String: String]

  /// One line for `reprise plan`, with values filled in by `text`.
  func forecast(_ text: (Template) -> String) -> String?
  /// Its own words for a timeout, where the general ones would mislead.
  var timeoutExplanation: Phrase? { get }
  /// A read-only script that prints what would change, and exits with 0 if nothing would.
  ///
  /// - Parameter hasLocalText: `$reprise_content` holds the text of the file to transfer.
  func preview(hasLocalText: Bool) -> ActionProgram?
  /// A read-only script that runs no code of the runbook. It exits with 66 if a path that the action needs is missing
  /// now, and with 64 if the action would refuse one.
  var placeQuestion: ActionProgram? { get }
  /// The paths on the host that `placeQuestion` looks at.
  var paths: [Template] { get }

  /// Runs before a further attempt. Exits with 1 and names the files that it would replace, and that someone has
  /// changed since the last one.
  var retryGuard: ActionProgram? { get }
  /// Nil if the runbook has to say how the step is undone.
  var rollback: BuiltInRollback? { get }
}

/// Script and rollback have no default: every action has to decide them.
extension ActionKind {
  var code: Code? { nil }
  var contentNames: Code? { nil }
  var changesFiles: Bool { file != nil }
  var file: Template? { nil }
  var paths: [Template] { file.map { [$0] } ?? templates }
  var transfer: FileTransfer? { nil }
  var localPath: Template? { transfer?.localPath }
  var retryGuard: ActionProgram? { nil }
  var handover: Handover? { nil }
  func values(_ context: ActionContext) -> [String: String] { [:] }
  var timeoutExplanation: Phrase? { nil }
  func preview(hasLocalText: Bool) -> ActionProgram? { nil }
  var placeQuestion: ActionProgram? {
    guard case .builtIn(_, let library, _)? = preview(hasLocalText: false) else { return nil }
    return .builtIn("reprise_foresee_place", library: library)
  }
}

/// Half a sentence, in the languages of reports.
package struct Phrase: Hashable, Sendable {
  package var english: String
  package var french: String

  package init(english: String, french: String) {
    self.english = english
    self.french = french
  }
}

/// A script, before the engine adds `shell` declarations and secrets.
package enum ActionProgram: Sendable {
  case runbook(Code)
  /// Calls a function of the shell files in `library`. With `content`, that function can call `content`.
  case builtIn(_ function: String, library: [[UInt8]], content: Action.Content? = nil)
}

package struct FileTransfer: Sendable {
  package var localPath: Template
  /// Exits with 0 if the host needs the file. Fails if the host already has it, or would refuse it. For a directory,
  /// it prints which entries differ.
  package var isNeeded: ActionProgram
  package var isDirectory: Bool = false
  /// What to leave out of a directory.
  package var patterns: [String] = []
}

/// The facts about a task from which an action computes its parameters.
package struct ActionContext {
  /// Fills in the task's values.
  var text: (Template) -> String
  var mentionsSecret: (Code) -> Bool
  /// The transferred file, once the engine has read it.
  var transferred: FileDigest?
  /// See `Step.sourceMode`.
  var sourceMode: Int?

  package init(
    text: @escaping (Template) -> String, mentionsSecret: @escaping (Code) -> Bool,
    transferred: FileDigest? = nil, sourceMode: Int? = nil
  ) {
    self.text = text
    self.mentionsSecret = mentionsSecret
    self.transferred = transferred
    self.sourceMode = sourceMode
  }
}

/// How an action undoes itself. Its scripts also get `reprise_key`, `reprise_mark`, `reprise_done` and `reprise_idle`.
package struct BuiltInRollback: Sendable {
  /// When a later change to the action's files counts as the run's own, so that a rollback need not ask.
  package enum OwnChanges: Sendable {
    case duringLaterTasksOnHost, whileRunIsActive
  }

  package var undo: ActionProgram
  /// Exits with 1 and names the files that are no longer as the action left them, or whose backups are gone.
  package var compare: ActionProgram
  package var ownChanges: OwnChanges
  /// Like `compare`, but runs just before `undo`, when the later steps are undone. A `stash` looks only for its backups.
  package var recheck: ActionProgram?
  /// Lists what the action keeps outside the host's common backup directory.
  package var list: ActionProgram?
  /// Permanently deletes what `list` lists.
  package var purge: ActionProgram?
  /// Succeeds in a replaced container whose volumes still have the change, and what `undo` needs.
  package var survives: ActionProgram?
}
