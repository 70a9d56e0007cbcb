@testable import RunbookCore
@testable import RunbookRehearsal

extension GeneratedRunbook.Step {
  /// Actions that leave no mark. One of them may precede a step.
  static let preludes = ["reboot", "reconnect", "download \"/etc/motd\" to \"$host\""]

  /// A `write` as a `line` with `validate`, or an `upload` as a directory, each with a rollback check.
  func variant(_ order: String) -> String {
    let form =
      action == .write
      ? "write \"\(path)\" { line \"\(order)\" validate `test -e \"$1\"` }"
      : "upload \"\(order)/\" to \"\(path)/\""
    return form + " rollback { check `true` }"
  }
}

extension SimulatedFleet.Call {
  private static let plainFunctions = [
    "reprise_set_line": "reprise_write", "reprise_upload_tree": "reprise_upload",
    "reprise_judge_tree": "reprise_upload_wanted", "reprise_undo_tree": "reprise_undo_write",
    "reprise_compare_tree": "reprise_compare_write",
    "reprise_recheck_tree_retry": "reprise_recheck_retry",
  ]

  /// In the simulated world a file has one line and a directory has one file, so the variants of `write` and
  /// `upload` act like the plain forms.
  var plain: Self {
    guard values["reprise_edits"] != nil || values["reprise_path"]?.last == "/" else { return self }
    var call = self
    call.script = Self.plainFunctions.reduce(String(script.suffix(200))) {
      $0.replacing($1.key, with: $1.value)
    }
    call.values["reprise_content"] =
      values["reprise_edits"]?.split(separator: "\n").last.map(String.init)
    for name in ["reprise_path", "reprise_local"] where values[name]?.last == "/" {
      call.values[name]?.removeLast()
    }
    return call
  }

  /// These change nothing, so the engine starts them again if the host has lost their claim.
  var isRepeatable: Bool { ["reconnect", "download"].contains(values["reprise_handover"]) }
}
