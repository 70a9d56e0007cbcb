/// The action's part of an exchange: its script, its environment, and later probes of the files that it left.
extension ExchangeBuilder {
  func actionScript(
    _ id: TaskID, _ step: Step, _ purpose: Attempt.Purpose
  ) -> Exchange.Script? {
    var own: Exchange.Script
    switch step.action {
    case .run(let code)?: return script(code, id, step)
    case .write(_, .code(let code), _, _)?:
      own = ActionScript.write(content: script(code, id, step), purpose)
      // Restoring the old file does not need the secrets of the new content.
      if purpose == .rollback { own.missing = nil }
    case .write(_, .text, _, _)?: own = ActionScript.write(content: nil, purpose)
    case .stash?: own = ActionScript.stash(purpose)
    case .upload?: own = ActionScript.upload(purpose)
    case .confirm?, nil: return nil
    }
    return step.apply.map { own.applied(by: script($0, id, step)) } ?? own
  }

  /// The environment for an `apply`, and for the file actions that mark it as pending.
  func applyValues(_ id: TaskID, _ step: Step) -> [String: String] {
    var values: [String: String] = [:]
    var owed = state.applies(after: id).map(state.mark)
    if step.apply != nil { owed.append(state.mark(of: id)) }
    if !owed.isEmpty { values["reprise_owed"] = owed.joined(separator: "\n") }
    if let code = step.apply ?? (step.isApply ?? false ? step.action?.code : nil) {
      values["reprise_mark"] = state.mark(of: id)
      if code.interpreter != nil { values["reprise_code"] = code.text }
    }
    return values
  }

  /// The script that reports whether and how the action would change its file.
  func difference(_ id: TaskID, _ step: Step, isLocal: Bool) -> Exchange.Script? {
    switch step.action {
    case .write(_, .code(let code), _, _)?:
      ActionScript.difference(content: script(code, id, step))
    case .write(_, .text, _, _)?: ActionScript.difference(content: nil)
    case .upload?:
      isLocal ? ActionScript.difference(content: nil) : ActionScript.uploadDifference
    case .run?, .stash?, .confirm?, nil: nil
    }
  }

  /// The parameters of `write`, `stash` and `upload`, passed as environment variables like all values.
  func actionValues(_ id: TaskID, _ step: Step) -> [String: String] {
    func text(_ template: Template) -> String {
      state.text(template, for: id, environment: step.environment)
    }
    let mark = state.mark(of: id)
    let done = hasLeftSomething(id) ? "yes" : ""
    switch step.action {
    case .write(let path, let content, let mode, let owner)?:
      var values = [
        "reprise_path": text(path), "reprise_mode": mode ?? "", "reprise_owner": owner ?? "",
        "reprise_mark": mark, "reprise_closed": "", "reprise_idle": "", "reprise_done": done,
      ]
      switch content {
      case .text(let template): values["reprise_content"] = text(template)
      case .code(let code):
        values["reprise_content"] = code.interpreter == nil ? nil : code.text
        if writesSecret(id, step) { values["reprise_closed"] = "o-rwx" }
      }
      return values
    case .stash(let globs, let to)?:
      return [
        "reprise_globs": globs.map(text).joined(separator: "\n"),
        "reprise_to": to.map(text) ?? "", "reprise_mark": mark, "reprise_idle": "",
        "reprise_done": done,
      ]
    case .upload(let local, let path, let mode, let owner)?:
      let digest = localPath(of: id).flatMap { state.files[FileSlot(step: id.step, path: $0)] }
      return [
        "reprise_path": text(path), "reprise_mode": mode ?? "", "reprise_owner": owner ?? "",
        "reprise_mark": mark, "reprise_idle": "", "reprise_done": done,
        "reprise_local": text(local),
        "reprise_closed": digest?.mode.map(Self.closed) ?? "",
        "reprise_size": String(digest?.size ?? 0), "reprise_sha256": digest?.sha256 ?? "",
      ]
    case .run?, .confirm?, nil: return [:]
    }
  }

  /// Whether the step is a `write` whose content code mentions a secret.
  func writesSecret(_ id: TaskID, _ step: Step) -> Bool {
    guard case .write(_, .code(let code), _, _)? = step.action else { return false }
    return !script(code, id, step).secrets.isEmpty
  }

  /// Whether the host must still have the task's backup: the action succeeded, and no earlier rollback was
  /// interrupted (an interrupted rollback may have finished and removed the backup).
  private func hasLeftSomething(_ id: TaskID) -> Bool {
    guard state.description?.leavesNotes ?? false else { return false }
    let attempts = state.tasks[id]?.attempts.compactMap { state.attempts[$0] } ?? []
    let earlier = attempts.last?.attempt.purpose == .rollback ? attempts.dropLast() : attempts[...]
    return earlier.contains { $0.attempt.purpose == .forward && $0.end?.status == 0 }
      && !earlier.contains { $0.attempt.purpose == .rollback && $0.end?.status == nil }
  }

  /// The `chmod` argument that denies access to group and others if they can't read the source file.
  private static func closed(by mode: Int) -> String {
    [mode & 0o040 == 0 ? "g-rwx" : nil, mode & 0o004 == 0 ? "o-rwx" : nil].compactMap { $0 }
      .joined(separator: ",")
  }

  /// The exchange that lists or permanently deletes the files that a task's `stash` moved aside.
  package func kept(of id: TaskID, key: String, isPurge: Bool, limit: Int) -> Exchange? {
    keptExchange(of: id, key: key, isPurge ? .purge : .list, limit: limit)
  }

  /// The exchange that checks whether a task's files are still as its action left them.
  func comparison(of id: TaskID, key: String, now: Timestamp) -> Exchange? {
    var exchange = keptExchange(of: id, key: key, .compare, limit: Self.checksumLimit)
    exchange?.environment["reprise_idle"] = periods(after: id, until: now).map { period in
      [period.lowerBound, period.upperBound]
        .map { String(now.milliseconds - $0.milliseconds) }.joined(separator: ":")
    }.joined(separator: " ")
    return exchange
  }

  private func keptExchange(
    of id: TaskID, key: String, _ question: ActionScript.KeptQuestion, limit: Int
  ) -> Exchange? {
    guard let step = state.index.step(id.step),
      let script = ActionScript.kept(by: step.action, question)
    else { return nil }
    let probe = Exchange.Probe(stage: .require, index: 0, script: script, limit: limit)
    return exchange(key, [.probe(probe)], id, step, attempt: 1)
  }

  /// The periods in which the run itself may have changed a task's files. For `write` and `upload`: while
  /// later tasks ran on that host or locally. For `stash`: whenever the run was active afterwards, because a
  /// service that the run started, from any host, keeps writing to the emptied directory.
  private func periods(after id: TaskID, until now: Timestamp) -> [ClosedRange<Timestamp>] {
    func last(_ task: TaskState) -> ClosedRange<Timestamp>? {
      let key = task.attempts.last { state.attempts[$0]?.attempt.purpose == .forward }
      guard let attempt = key.flatMap({ state.attempts[$0] }), let end = attempt.endedAt else {
        return nil
      }
      return attempt.startedAt...max(attempt.startedAt, end)
    }
    guard let own = state.tasks[id].flatMap(last) else { return [] }
    if case .stash? = state.index.step(id.step)?.action {
      let ends = state.tasks.values.filter { $0.id.step == id.step }.compactMap(\.endedAt)
      var periods = state.workPeriods
        .filter { $0.upperBound > ends.max() ?? own.upperBound }.suffix(100)
      // If the rollback directly follows a period of work, extend that period: a service started in it may
      // keep writing until its own step is undone.
      if let last = periods.last, last == state.workPeriods.last, last.lowerBound < last.upperBound
      {
        periods.removeLast()
        periods.append(last.lowerBound...max(last.upperBound, now + 3_600_000))
      }
      return Array(periods)
    }
    return state.tasks.values
      .filter { $0.id != id && $0.isTouched && ($0.id.host == id.host || $0.id.host == nil) }
      .compactMap(last).filter { $0.upperBound > own.upperBound }
      .sorted { $0.upperBound > $1.upperBound }.prefix(100).map(\.self)
  }
}

/// The scripts of the built-in actions. They are real shell files, so that shellcheck and the tests read the
/// same code that hosts run.
enum ActionScript {
  /// - Parameter content: prints the content; nil: `$reprise_content` is the content.
  static func write(content: Exchange.Script?, _ purpose: Attempt.Purpose) -> Exchange.Script {
    write(content, writeText, purpose == .forward ? "reprise_write" : "reprise_undo_write")
  }

  /// Reports whether and how a `write` would change the file. Exit status 0 means no change.
  static func difference(content: Exchange.Script?) -> Exchange.Script {
    write(content, writeText + text(PackageResources.difference_sh), "reprise_foresee")
  }

  /// Like `difference`, for an `upload` that is compared by checksum only.
  static var uploadDifference: Exchange.Script {
    Exchange.Script(
      text: uploadText + text(PackageResources.difference_sh) + "reprise_foresee_bytes")
  }

  private static func write(
    _ content: Exchange.Script?, _ text: String, _ call: String
  ) -> Exchange.Script {
    let own =
      content.map { function("content", $0, code: "reprise_content") }
      ?? #"content() { printf '%s' "$reprise_content"; }"#
    return Exchange.Script(
      text: text + own + "\n" + call, secrets: content?.secrets ?? [:], missing: content?.missing)
  }

  /// Wraps runbook code in a shell function. Code with its own interpreter is read from `variable`.
  fileprivate static func function(
    _ name: String, _ script: Exchange.Script, code variable: String
  ) -> String {
    guard let interpreter = script.interpreter else { return "\(name)() (\n\(script.text)\n)" }
    return """
      \(name)() (
        _code=$(mktemp)
        trap 'rm -f -- "$_code"' EXIT
        trap 'exit 143' HUP TERM
        printf '%s\\n' "$\(variable)" > "$_code"
        \(interpreter) "$_code"
      )
      """
  }

  /// The `apply` of a phase: runs its code where a file of the phase has changed.
  static func apply(_ script: Exchange.Script) -> Exchange.Script {
    Exchange.Script(text: text(PackageResources.files_sh) + ":").applied(by: script)
  }

  static func stash(_ purpose: Attempt.Purpose) -> Exchange.Script {
    let call = purpose == .forward ? "reprise_stash" : "reprise_unstash"
    return Exchange.Script(text: stashText + call)
  }

  /// Like `write`, with the bytes that were transferred for the attempt as content.
  static func upload(_ purpose: Attempt.Purpose) -> Exchange.Script {
    let call = purpose == .forward ? "reprise_upload" : "reprise_undo_write"
    var script = Exchange.Script(text: uploadText + call)
    script.readsInput = purpose == .forward
    return script
  }

  /// Exits with 0 if the file must be transferred, 1 if the host already has it.
  static var uploadWanted: Exchange.Script {
    Exchange.Script(text: uploadText + "reprise_upload_wanted")
  }

  private static var writeText: String {
    text(PackageResources.files_sh) + text(PackageResources.inode_sh)
      + text(PackageResources.write_sh)
  }
  private static var uploadText: String { writeText + text(PackageResources.upload_sh) }
  private static var stashText: String {
    text(PackageResources.files_sh) + text(PackageResources.stash_sh)
  }

  static func lock(isRelease: Bool) -> Exchange.Script {
    Exchange.Script(
      text: text(PackageResources.files_sh) + text(PackageResources.lock_sh)
        + (isRelease ? "reprise_unlock" : "reprise_lock"))
  }

  /// An operation on the files that an action replaced or moved aside.
  enum KeptQuestion: String {
    /// Exits with 1 and names the files that are no longer as the action left them.
    case compare
    /// Lists what `stash` moved aside. `left.sh` lists the backups of `write` and `upload`.
    case list
    /// Permanently deletes what `stash` moved aside.
    case purge
  }

  /// Nil if the action does not support the operation.
  static func kept(by action: Action?, _ question: KeptQuestion) -> Exchange.Script? {
    switch action {
    case .write?, .upload?:
      question == .compare ? Exchange.Script(text: writeText + "reprise_compare_write") : nil
    case .stash?: Exchange.Script(text: stashText + "reprise_\(question)_stash")
    case .run?, .confirm?, nil: nil
    }
  }

  /// - Parameter call: a function of `left.sh`.
  static func left(_ call: String) -> Exchange.Script {
    Exchange.Script(text: text(PackageResources.files_sh) + text(PackageResources.left_sh) + call)
  }

  static var report: Exchange.Script {
    Exchange.Script(
      text: text(PackageResources.files_sh) + text(PackageResources.inode_sh)
        + text(PackageResources.report_sh) + "reprise_report_write")
  }

  /// The name of an action's backup on the host. Unique per run and task, because two hosts of an inventory
  /// may share a filesystem.
  static func mark(run: String, _ id: TaskID) -> String {
    let batch = id.batch.map { ".\($0)" }.joined()
    let name = id.step + batch + (id.host.map { "@" + $0 } ?? "")
    return "reprise-\(run)-" + String(name.map { $0 == "/" ? "." : $0 })
  }

  private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}

extension Exchange.Script {
  /// This action script followed by the `apply` code, which runs if a file has changed. The script's last
  /// line calls the action and may `exit`, so it is wrapped in a subshell.
  func applied(by code: Exchange.Script) -> Exchange.Script {
    var script = self
    let end = text.lastIndex(of: "\n").map { text.index(after: $0) } ?? text.startIndex
    let function = ActionScript.function("applying", code, code: "reprise_code")
    script.text = text[..<end] + "(\(text[end...]))\n\(function)\nreprise_apply"
    script.secrets.merge(code.secrets) { $1 }
    script.missing = script.missing ?? code.missing
    return script
  }
}
