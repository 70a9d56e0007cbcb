import RunbookCore

/// Makes the exchanges with which a person works in a task's place: as its user, with its values and its `shell` functions.
///
/// For a task whose rollback has failed, those are the rollback's.
package struct TaskShell {
  package let id: TaskID
  package let step: Step
  private let isUndoing: Bool
  private let builder: ExchangeBuilder

  /// Nil if the run no longer has the task's step.
  package init?(_ id: TaskID, in state: RunState, _ vault: SecretVault) {
    let pass: UndoPlan.Pass? =
      state.tasks[id]?.isUndoneBadly == true ? UndoPlan(of: id, in: state).passes.first : nil
    guard let step = pass?.step ?? state.index.step(id.step) else { return nil }
    (self.id, self.step, isUndoing) = (id, step, pass != nil)
    builder = ExchangeBuilder(state.asSeen(by: id, in: pass), vault)
  }

  package var user: String? { builder.state.user(of: id) }

  package func checks(_ stage: ProbeStage) -> [Check] {
    stage == .require ? step.requires : isUndoing ? step.rollbackChecks : step.checks
  }

  /// The secrets that the task's code or the command mentions.
  package func secrets(for command: String?) -> Set<SecretID> {
    Set((step.codes + [code(command ?? "")]).flatMap { Mentions(in: $0, table).secrets.values })
  }

  package func running(_ command: String) -> Exchange {
    var script: Exchange.Script = builder.script(code(command), id, step)
    provideForTask(&script)
    return exchange("command", .action(script, timeout: nil))
  }

  /// A check's code with `set -x`, and the check itself. They are apart because the host judges a check by both of
  /// its streams, and keeps little of them. Nil for a check that needs no host.
  package func repeating(_ stage: ProbeStage, _ position: Int) -> (
    trace: Exchange, verdict: Exchange
  )? {
    let all: [Exchange.Item] = builder.probes(stage, checks(stage), id, step)
    for case .probe(let probe) in all where probe.index == position {
      var traced: Exchange.Script = probe.script
      if case .code(var code, _) = checks(stage)[position].subject {
        // A trace would show the text of a private file.
        let isPrivate: Bool = code.isPrivate == true || table.privateShell != nil
        let start: String =
          isPrivate ? "echo 'There is no trace of code from a private file.' >&2" : "set -x"
        if code.isShell { code.text = start + "\n" + code.text }
        traced.text = builder.text(of: code, step)
      } else {
        traced.text = "set -x\n" + traced.text
      }
      return (
        exchange("trace", .action(traced, timeout: probe.limit)), exchange("verdict", .probe(probe))
      )
    }
    return nil
  }

  /// Prints the path of a FIFO, from which one interactive shell can read the task's surroundings. So no value is on
  /// a command line or on a disk.
  package var offering: Exchange {
    let login: String =
      interpreter?.contains("reprise_login=yes") == true ? "reprise_login=yes" : ""
    let prompt: String = id.description.filter {
      $0.isLetter || $0.isNumber || "-_./@#".contains($0)
    }
    let rest: String = [login, table.shell, "set +eu", "unset ENV", "PS1='\(prompt)> '"].joined(
      separator: "\n")
    var script: Exchange.Script = Exchange.Script(
      text: #"""
        for _directory in /dev/shm /tmp "$HOME"; do
          _fifo=$_directory/reprise-shell.\#(RunID.newTag())
          ! mkfifo -m 600 "$_fifo" || break
        done 2>/dev/null
        [ -p "$_fifo" ] || { echo "a FIFO can't be created in /dev/shm, /tmp or $HOME" >&2; exit 1; }
        trap 'rm -f -- "$_fifo"' EXIT
        trap 'exit 143' HUP TERM
        printf '%s\n' "$_fifo"
        unset TERM SHLVL
        export reprise_start="$PWD"
        (
          export -p
          printf '%s\n' "umask $(umask)" 'cd -- "$reprise_start"' 'unset reprise_start' \#(ShellQuoting.word(rest))
        ) >"$_fifo"
        """#)
    provideForTask(&script)
    return exchange("offer", .action(script, timeout: 600_000))
  }

  /// The command line of the interactive shell that reads that FIFO.
  package func opening(_ fifo: String) -> [String] {
    let start: String =
      interpreter == nil ? #"export ENV="$1"; exec /bin/sh -i"# : #"exec bash --rcfile "$1" -i"#
    let sudo: [String] = user.map { ["sudo", "-H", "-u", $0, "--"] } ?? []
    return sudo + ["/bin/sh", "-c", start, "sh", fifo]
  }

  private var table: NameTable { builder.state.plan.environments[step.environment] }

  /// What `shell is` has chosen. The plan has that only in each piece of code without a `#!` line.
  private var interpreter: String? {
    builder.state.index.steps.flatMap(\.codes).first { !$0.text.hasPrefix("#!") }?.interpreter
  }

  private func code(_ command: String) -> Code {
    Code(text: command, interpreter: interpreter, origin: step.origin)
  }

  /// A secret that can't be read stops only code that mentions it.
  private func provideForTask(_ script: inout Exchange.Script) {
    let missing: String? = script.missing
    for code in step.codes { script.provide(for: builder.script(code, id, step)) }
    script.missing = missing
  }

  private func exchange(_ key: String, _ item: Exchange.Item) -> Exchange {
    let attempt: Int = max(1, builder.state.tasks[id]?.attempts.count ?? 1)
    return builder.exchange(key, [item], id, step, attempt: attempt, isUndoing: isUndoing)
  }
}
