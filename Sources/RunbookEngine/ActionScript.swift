import RunbookCore

/// The action's part of an exchange: its script and its environment.
extension ExchangeBuilder {
  func actionScript(
    _ id: TaskID, _ step: Step, _ purpose: Attempt.Purpose
  ) -> Exchange.Script? {
    guard let action = step.action?.kind,
      let program = purpose == .forward ? action.script : action.rollback?.undo
    else { return nil }
    var own = script(for: program, id, step)
    own.readsInput = purpose == .forward && action.transfer != nil
    if purpose == .forward, let code = step.validate {
      let body = script(code, id, step)
      own.text = ActionScript.function("validating", body) + "\n" + own.text
      own.provide(for: body)
    }
    return step.apply.map { own.applied(by: script($0, id, step)) } ?? own
  }

  func script(for program: ActionProgram, _ id: TaskID, _ step: Step) -> Exchange.Script {
    switch program {
    case .runbook(let code): return script(code, id, step)
    case .builtIn(let function, let library, let content):
      var own = Exchange.Script(text: ScriptLinker.link(library, for: function))
      switch content {
      case .code(let code)?:
        let body = script(code, id, step)
        own.text += ActionScript.function("content", body)
        own.provide(for: body)
      case .text(let text)?: addContent(text, to: &own, id, step)
      case .jinja?:
        own.text += Self.printingFilledContent
        (own.takesRendering, own.missing) = (true, contentReader(id, step).missing)
      case nil: break
      }
      own.text += "\n" + function
      return own
    }
  }

  /// The environment for an `apply`, and for the file actions that mark it as pending.
  func applyValues(_ id: TaskID, _ step: Step) -> [String: String] {
    var values: [String: String] = [:]
    var owed = state.applies(after: id).map(state.mark)
    if step.apply != nil { owed.append(state.mark(of: id)) }
    if !owed.isEmpty { values["reprise_owed"] = owed.joined(separator: "\n") }
    if step.apply != nil || step.isApply == true { values["reprise_mark"] = state.mark(of: id) }
    return values
  }

  /// The script that reports whether and how the action would change its file.
  func difference(_ id: TaskID, _ step: Step, isLocal: Bool) -> Exchange.Script? {
    step.action?.kind.preview(hasLocalText: isLocal).map { script(for: $0, id, step) }
  }

  /// The parameters of a built-in action, passed as environment variables like all values.
  func actionValues(_ id: TaskID, _ step: Step) -> [String: String] {
    guard let action = step.action?.kind else { return [:] }
    var values = action.values(
      ActionContext(
        text: { state.text($0, for: id, environment: step.environment) },
        mentionsSecret: { !script($0, id, step).secrets.isEmpty },
        transferred: localPath(of: id).flatMap { state.files[state.fileSlot(of: id, path: $0)] },
        sourceMode: step.sourceMode))
    if step.validate != nil { values["reprise_validate"] = "yes" }
    values["reprise_parents"] = step.parentsMode
    if case .stash? = step.action, let host = state.site(of: id).name.flatMap(state.host(named:)),
      host.route == nil
    {
      values["reprise_by_ssh"] = "yes"
    }
    if action.handover != nil { values["reprise_handover"] = action.name }
    if action.rollback != nil {
      values["reprise_mark"] = state.mark(of: id)
      values["reprise_key"] = "t" + (state.tasks[id]?.attempts.first ?? "").replacing(".", with: "_")
      values["reprise_done"] = ""
      values["reprise_idle"] = ""
    }
    return values
  }

  /// Whether the step installs a file whose content mentions a secret.
  func writesSecret(_ id: TaskID, _ step: Step) -> Bool {
    guard step.action?.file != nil, let code = step.action.flatMap({ $0.code ?? $0.contentNames }) else { return false }
    return !script(code, id, step).secrets.isEmpty
  }
}

/// The engine's own scripts. They are real shell files, so that shellcheck and the tests read the same code that
/// hosts run.
enum ActionScript {
  /// Wraps runbook code in a shell function.
  fileprivate static func function(_ name: String, _ script: Exchange.Script) -> String {
    guard let interpreter = script.interpreter else { return "\(name)() (\n\(script.text)\n)" }
    let quoted = script.text.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined()
    return """
      \(name)() (
        _code=$(mktemp)
        trap 'rm -f -- "$_code"' EXIT
        trap 'exit 143' HUP TERM
        printf '%s\\n' '\(quoted)' > "$_code"
        \(interpreter) "$_code" "$@"
      )
      """
  }

  /// The `apply` of a phase: runs its code where a file of the phase has changed.
  static func apply(_ script: Exchange.Script) -> Exchange.Script {
    calling(":").applied(by: script)
  }

  static var takingOverApply: Exchange.Script { calling("reprise_take_over_apply") }

  static func lock(isRelease: Bool) -> Exchange.Script {
    calling(isRelease ? "reprise_unlock" : "reprise_lock", HostScripts.lock)
  }

  /// - Parameter call: a function of `left.sh`.
  static func left(_ call: String) -> Exchange.Script {
    calling(call, HostScripts.left)
  }

  static var report: Exchange.Script {
    calling("reprise_report_write", HostScripts.inode, HostScripts.report)
  }

  /// The name of an action's backup on the host. Unique per run and task, because two hosts of an inventory
  /// may share a filesystem.
  static func mark(run: String, _ id: TaskID) -> String {
    let batch = id.batch.map { ".\($0)" }.joined()
    let name = id.step + batch + (id.host.map { "@" + $0 } ?? "")
    return "reprise-\(run)-" + String(name.map { $0 == "/" ? "." : $0 })
  }

  /// - Parameter library: the files that `call` needs after `files.sh`.
  private static func calling(_ call: String, _ library: [UInt8]...) -> Exchange.Script {
    Exchange.Script(
      text: ScriptLinker.link([HostScripts.files] + library, for: call) + call)
  }
}

extension Exchange.Script {
  /// This action script followed by the `apply` code, which runs if a file has changed. The script's last
  /// line calls the action and may `exit`, so it is wrapped in a subshell.
  func applied(by code: Exchange.Script) -> Exchange.Script {
    var script = self
    let end = text.lastIndex(of: "\n").map { text.index(after: $0) } ?? text.startIndex
    let function = ActionScript.function("applying", code)
    script.text = text[..<end] + "(\(text[end...]))\n\(function)\nreprise_apply"
    script.provide(for: code)
    return script
  }
}
