import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport

/// Every error that a person can meet, in words: what happened, where, what to do next.
package struct ErrorText {
  package let commands: Commands
  package let style: Style

  package init(commands: Commands, style: Style) {
    self.commands = commands
    self.style = style
  }

  package func text(_ error: CommandError) -> String {
    switch error {
    case .mistakes(let diagnostics):
      return DiagnosticRenderer.render(diagnostics, color: style.isColored)
    case .usage(let what, let help), .forbidden(let what, let help), .server(let what, let help, _): return text(what, help)
    case .usageWithWays(let what, let help, let ways):
      return text(what, help) + ways.flatMap { Line($0.lead + ":  ").ending(with: $0.command) }.rendered(style)
    case .blackout(let blackout):
      return text(blackout.reason, "nothing was started. Wait, or add" + Safeguard.flag(blackout.safeguards))
    case .collision(let collision): return text(collision.problem, collision.remedy(commands))
    case .unreadable(let path, let reason, let help):
      return text("\(path) can't be read: \(reason)", help)
    case .noSuchRunbook(let name, let directory, let known):
      // The usual cause is being in the wrong directory.
      if directory == BuiltInRunbooks.directory, !TextFile.exists(name + ".runbook"),
        Suggestion.nearest(to: name, among: known) == nil
      {
        return text(
          "no runbook named `\(name)`: there is no runbooks/ here or above",
          "change to your project or pass --runbooks DIR; the built-in runbooks are "
            + Words.list(known, most: 8))
      }
      return text(
        "no runbook named `\(name)` in "
          + (directory == BuiltInRunbooks.directory ? "this program" : directory),
        TextFile.exists(name + ".runbook")
          ? "a path ends in .runbook: `\(name).runbook`"
          : Suggestion.nearest(to: name, among: known).map { "did you mean `\($0)`?" }
            ?? (known.isEmpty
              ? "there are none here: change to the directory that contains runbooks/, or pass --runbooks DIR"
              : "there are " + Words.list(known, most: 8)))
    case .journal(let error): return text(error)
    case .noRuns(let directory):
      return text(
        "there are no runs in \(directory) yet",
        "for a run started elsewhere, change to that directory or pass "
          + DefaultPlaces.whereOtherRunsAre(than: directory)
          + "; `reprise run NAME` starts a new one")
    case .noSuchTask(let name, let run, let steps):
      return text(
        "run \(run) has no task `\(name)`",
        Suggestion.nearest(to: name, among: steps).map { "did you mean `\($0)`?" }
          ?? "`\(commands.show(run))` shows its steps")
    case .nothingToDecide(let name, let run, let doubts):
      return text(
        "no task of run \(run) matching `\(name)` is in doubt",
        doubts.isEmpty
          ? "--rerun also takes a finished step, and --accept one whose action has failed; otherwise continue with `\(commands.resume(run))`"
          : "in doubt: " + Words.list(doubts.map(\.name), most: 8))
    case .cannotAdopt(let problems, let run):
      return problems.map { text($0, run: run) }.joined()
    case .secret(let problem):
      return text("the secret \(problem.name) can't be read: \(problem.reason)", problem.remedy)
    case .rolledBack(let run, let again):
      return text(
        "run \(run) was rolled back completely: there is nothing to resume or undo",
        "start again with `\(again)`")
    case .output(let reason):
      return text(
        "the output can't be written: \(reason)",
        "choose a writable file on a disk with free space")
    }
  }

  private func text(_ problem: AdoptionProblem, run: String) -> String {
    switch problem {
    case .underway(let id):
      return text(
        "\(id.name) is running, and the edited runbook changes it",
        "let it finish first: `\(commands.resume(run, " --original"))`, or `reprise cancel \(run)`")
    case .inDoubt(let id):
      return text(
        "\(id.name) is in doubt, and the edited runbook changes it",
        "resolve it too: `--rerun \(Commands.quoted(id.name))` or "
          + "`--accept \(Commands.quoted(id.name))`")
    case .pointOfNoReturn(let step):
      return text(
        "run \(run) has crossed the point of no return at \(step), and the edited runbook removes or moves it",
        "keep it; only `reprise rollback --past-point-of-no-return` overrides it")
    case .redelegated(let step):
      return text(
        "\(step) has run, and the edit changes the host that runs it",
        "leave it on that host, or give the edited step a new name")
    case .moved(let step):
      return text(
        "\(step) has run, and the edited runbook moves it to another loop or kind of host",
        "leave it where it was. A step from outside all loops can move into one with "
          + "`--rerun \(Commands.quoted(step))`")
    case .rollbackBlock(let block):
      return text(
        "the run has passed the place of the rollback block \(block), so its steps are fixed",
        "change only their code and their checks")
    case .neverUndone(let step):
      return text(
        "\(step) is still to be undone at the end of its block, and the edited runbook moves it into one that may be skipped",
        "leave it where it was")
    case .undoRemoved(let step):
      return text(
        "the temporary change of \(step) is in effect, and the edited runbook removes the step that would undo it",
        "keep that step until this run has ended")
    case .nameTaken(let step):
      return text("an earlier step of run \(run) was called \(step)", "choose another name")
    case .hostRenamed(let old, let new):
      return text(
        "\(new) has the address of \(old), on which run \(run) has made changes",
        "keep the name \(old). If \(new) is a new machine, add `--without \(Commands.quoted(old))`")
    case .hostReplaced(let host):
      return text(
        "\(host) is another machine now: it has nothing of run \(run), whose steps would count as done there",
        "if the old machine is gone, give the new one a new name in the inventory, and add `--without \(Commands.quoted(host))`. "
          + "If the new one has what those steps did, add `--override \(Safeguard.replacedHost.rawValue)` instead")
    case .hostReturns(let host):
      return text(
        "run \(run) has passed the batch of \(host) without it, and the inventory lists it again",
        "finish without it, then give it a run of its own with `--limit \(Commands.quoted(host))`")
    case .builtUpon(let scope):
      return text(
        "\(scope) has finished, and a failure on an added host would roll it back on all hosts",
        "finish with the hosts as they were, then give the new ones a run of their own with --limit")
    case .uncertainHosts(let step):
      return text(
        "\(step) has started on hosts that an output selected, and might select others after the edit",
        "keep its hosts as they were, and give new hosts a run of their own with --limit")
    case .locks:
      return text(
        "the edited runbook declares different locks from those that run \(run) holds",
        "leave its locks and their hosts as they were, or roll this run back or close it, and start a new one. For a host that is gone, add --without HOST")
    case .rolledBack(let scope):
      let what = scope.isEmpty ? "the runbook" : scope
      return text(
        "\(what) was rolled back, or is being rolled back, and the edited runbook changes it",
        "leave it as it was, rewind, or start a new run")
    case .loop(let variable):
      return text(
        "the loop `for \(variable)` has started, and the edited runbook changes it",
        "keep its variable, its list and its position, rewind, or start a new run")
    case .listReadAgain(let variable):
      return text(
        "the loop `for \(variable)` has made changes, so it can't take the list that --rerun would read again",
        "rewind, or keep the old list with --accept in place of --rerun")
    case .rolling(let block):
      return text(
        "the rolling block \(block) has started, and the edited runbook changes it",
        "keep its group and its position, or rewind")
    case .noValue(let id, let output):
      return text(
        "\(id.name) can't be accepted: it produced no value for its output \(output)",
        "start it again with `--rerun`, or give the output a default")
    }
  }

  package func text(_ error: JournalError) -> String {
    switch error {
    case .notFound(let path):
      return text(
        "there is no directory \(path), and it can't be created",
        "choose another one with --state DIR"
      )
    case .noSuchRun(nil, _):
      return text("there are no runs yet", "`reprise run NAME` starts one")
    case .noSuchRun(let name?, let suggestions):
      return text(
        "no run matches `\(name)`",
        suggestions.isEmpty
          ? "`\(commands.runs())` shows them all"
          : "did you mean " + suggestions.map { "`\($0)`" }.joined(separator: " or ") + "?")
    case .ambiguousRun(let name, let matches):
      return text("several runs match `\(name)`", "specify one: " + Words.list(matches))
    case .notWritable(let path, let reason):
      if TextFile.isFile(path) {
        return text(
          "\(path) is a file: the state needs a directory", "name a directory with --state DIR")
      }
      return text(
        "the state in \(path) can't be written: \(reason)",
        "make the directory writable, or choose another one with --state DIR")
    case .full(let path):
      return text("the disk of \(path) is full", "free up space and try again: nothing is lost")
    case .damaged(let path, let detail):
      return text(
        "\(path) is damaged: \(detail)",
        "restore a good copy of it, or choose another directory with --state DIR; do not edit it")
    case .newerVersion(let path, let found, let supported):
      return text(
        "\(path) was written by a newer reprise (version \(found), this one supports \(supported))",
        "use the reprise that wrote it, or a newer one")
    case .networkFilesystem(let path, let kind):
      return text(
        "\(path) is on a network filesystem (\(kind)), where its locks can't be relied on",
        "choose a directory on a local disk with --state DIR")
    case .foreign(let path, let owner):
      return text(
        "\(path) belongs to \(owner): runs in it could have been written by somebody else",
        "run reprise as \(owner), or choose a directory of your own with --state DIR")
    case .tracked(let path):
      return text(
        "\(path) is part of a git repository: whoever committed it decides what would run",
        "if it is yours, untrack it with `git rm --cached \(Commands.quoted(path + "*"))`; otherwise remove it, "
          + "or choose another directory with --state DIR")
    case .busy(let path, let seconds):
      return text(
        "\(path) was in use by other processes for \(seconds)s",
        "try again; `\(commands.runs())` shows the active runs")
    case .away(let place, let reason):
      return text(
        "the state at \(place) can't be used now: \(reason)",
        "check the host and port, and that the server is up; actions keep running, and nothing is lost"
      )
    case .misconfigured(let place, let reason, let remedy):
      return text("the state in \(place) can't be used: \(reason)", remedy)
    case .owned(let run, let process, _, let machine?):
      return text(
        "run \(run) is running in process \(process) on \(machine)",
        "watch it with `\(commands.logs(run, "--follow"))`; `kill \(process)` there makes it detach"
      )
    case .owned(let run, let process, let isStopped, nil):
      return text(
        "run \(run) is running in process \(process)" + (isStopped ? ", which is stopped" : ""),
        isStopped
          ? "continue it with `kill -CONT \(process)`, or end it with `kill -KILL \(process)`"
          : "watch it with `\(commands.logs(run, "--follow"))`; `kill \(process)` makes it detach")
    case .lockHeld(let name, let run):
      return text(
        "the lock \"\(name)\" is held by run \(run)",
        "wait for it to finish. If no process is running it (`\(commands.show(run))`), resume it with "
          + "`\(commands.resume(run))`, or cancel it with `\(commands.cancel(run))`")
    case .copied(let run, let place):
      let there = Commands(stateFlags: ["--state", place])
      return text(
        "run \(run) was copied and continues in \(place)",
        "resume it or roll it back there: `\(there.resume(run))`. If that copy is lost: "
          + "`\(commands.resume(run, Safeguard.flag([.lostCopy])))`, or `rollback` or `close` with --copy-is-lost"
      )
    case .superseded(let run, _):
      return text(
        "another process has taken over run \(run)",
        "see its status: `\(commands.show(run))`")
    case .outdated(let run, let detail):
      return text(
        "the journal of run \(run) is older than what its hosts have done: \(detail)",
        "use the newest copy of the state directory; nothing was started")
    case .forgotten(let run, let host):
      return text(
        "\(host) has nothing left of run \(run): this journal is an older copy of a run that has "
          + "ended, or \(host) was reinstalled",
        "use the newest copy of the state directory; nothing was started. If that host was reinstalled "
          + "or its state removed, continue with `\(commands.resume(run, Safeguard.flag([.reinstalledHost])))`"
          + (host == Words.host(.local)
            ? ""
            : ". If it is another machine, it lacks the steps so far: "
              + "`\(commands.resume(run, Commands.without([host])))`"))
    case .other(let detail): return text("the state can't be used: \(detail)", nil)
    }
  }

  /// `error: …`, then `  = help: …`, in the style of a diagnostic that has no file.
  private func text(_ what: String, _ help: String?) -> String {
    let shown = style.paint("error", .bad) + ": " + Printable.text(what) + "\n"
    guard let help else { return shown }
    return shown + "  = " + style.paint("help", .active) + ": " + Printable.text(help) + "\n"
  }
}
