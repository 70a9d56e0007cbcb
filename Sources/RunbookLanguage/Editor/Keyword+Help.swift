import RunbookPlan

/// The help that an editor shows for each keyword. Completion takes the words that may follow from `form`.
extension Keyword {
  var help: (form: String, text: String) {
    switch self {
    case .inventory:
      (
        "inventory \"F\" { name COL  address COL  user COL  port COL }",
        "The file that lists the hosts."
      )
    case .input:
      (
        "input NAME [: TYPE] [= DEFAULT] [in LIST] [matching PATTERN] [from N] [to N] [restricted | reserved]",
        "A value that you set with `--input NAME=VALUE`."
      )
    case .secret:
      (
        "secret NAME from env \"VAR\" | file \"F\" [key \"K\"] | command CODE | prompt",
        "Read when a run needs it, never stored or shown. Only code can read it."
      )
    case .hosts:
      (
        "hosts NAME [optional] [single] [exported] [dispensable] where EXPR | is \"h1\", \"h2\" | in GROUP from output NAME | in GROUP where EXPR",
        "A group of hosts, selected by column, by name, or by outputs during the run."
      )
    case .shell:
      (
        "shell CODE | [NAME] from file \"F\" | NAME from directory \"D\" | is \"bash\" [login]",
        "Functions available to all shell code in the file. With NAME, a variable with the text of F, or with the path of a copy of D on the host. With `is`, the shell of all code without a `#!` line: `bash -euo pipefail`."
      )
    case .lock:
      ("lock \"TEXT\" [on GROUP] [yielding]", "Held for the whole run.")
    case .report:
      (
        "report \"PATH\" [section \"S\"] [language en | fr] [on GROUP] [summary \"NAME\", …]",
        "Written whenever the run ends or stops. With `summary`: one screen, with these outputs and tests."
      )
    case .notify:
      (
        "notify [on failure] \"URL\"",
        "Receives a message when a run starts, needs approval, fails, stops or ends; with `on failure`, only of failures and recoveries. The URL may contain a secret."
      )
    case .step:
      (
        "step NAME [\"TITLE\"] [on [any] GROUP] [for GROUP] [where EXPR] [after A, B] [when EXPR] { … }",
        "Evaluates `require` and `unless`, runs its action, evaluates `check`, then reads its outputs. "
          + "Without `on` it runs on this machine; with `any`, on one host that can be reached. "
          + "With `for`, it runs there once for each host of that group."
      )
    case .phase: ("phase NAME [\"TITLE\"] [when EXPR] { … }", "A named sequence of steps.")
    case .use:
      (
        "use PART(a: VALUE, g: GROUP) [as NAME] [when EXPR]",
        "Inserts the steps of `parts/PART.runbook` here."
      )
    case .parallel:
      ("parallel { … }", "Starts its statements together; `after A, B` makes a step wait.")
    case .rolling:
      (
        "rolling GROUP by N[%], … [in parallel [up to N]] { … }",
        "Runs the block for N hosts at a time; the last size repeats. `in parallel` lets the batches overlap."
      )
    case .for:
      (
        "for NAME in LIST { … }",
        "Runs the block once for each item, with its own checkpoint and rollback."
      )
    case .first:
      (
        "first of { … }",
        "Tries phases or uses in order until one succeeds; a failed one is rolled back."
      )
    case .on:
      (
        "on failure stop | rollback | continue [up to N[%]]",
        "What happens when something in this block fails. The default is `stop`."
      )
    case .require:
      (
        "require CHECK [for D] [within D] [every D] [else \"WHAT TO DO\"]",
        "A precondition: if it does not hold, the step fails before its action runs."
      )
    case .unless:
      ("unless CHECK", "If it holds, the action is skipped as already done.")
    case .run:
      (
        "run CODE | file \"F\"",
        "The step's action; exit status 0 is success. Needs `rollback` or `no rollback`."
      )
    case .write:
      (
        "write \"PATH\" { content … [mode \"0640\"] [owner \"USER:GROUP\"] }",
        "Writes a file atomically. Has a built-in rollback."
      )
    case .stash:
      (
        "stash \"GLOB\" … [to \"DIR\"]",
        "Moves files aside. Has a built-in rollback."
      )
    case .upload:
      (
        "upload \"LOCAL\" to \"PATH\" [without \"PATTERN\", …] [{ [mode \"0640\"] [owner \"USER:GROUP\"] }]",
        "Copies a local file or directory to each host. Has a built-in rollback."
      )
    case .download:
      ("download \"PATH\" to \"LOCAL\"", "Copies a file from each host and verifies its checksum.")
    case .reboot:
      ("reboot [CODE] [within D]", "Reboots the host once, with CODE if given, waits for a new boot id, then runs the checks.")
    case .reconnect: ("reconnect", "Logs in again, for example to pick up a new group membership.")
    case .line:
      (
        "line \"TEXT\" [matching \"REGEX\"] [before \"REGEX\"] [in section \"NAME\"] [create]",
        "Replaces the last matching line of the file, or appends the line if it is missing. `no line` removes lines."
      )
    case .validate:
      ("validate CODE", "Checks the new file, `$1`, before it replaces the old one.")
    case .confirm:
      (
        "confirm \"QUESTION\" [by \"PERSON\", … | by another [of \"PERSON\", …]]",
        "Asks for approval. `by` lists the approvers; `by another` excludes whoever started the run."
      )
    case .check:
      (
        "check [not] CODE | file \"F\" | tcp \"HOST:PORT\" | http \"URL\" [is 200] [says \"TEXT\"] | EXPR "
          + "[for D] [within D] [every D] [lasting] [else [result] \"WHAT TO DO\"]",
        "Exit status 0 holds, 1 does not, anything else is inconclusive. `within` polls until it holds; "
          + "`for` requires it to keep holding that long."
      )
    case .rollback:
      (
        "rollback [at end [or failure]] [anytime] CODE | { run CODE check CHECK }",
        "Undoes the step. With `at end`, it runs when the enclosing block ends; with `or failure`, also when the run fails. With `anytime`, it is safe even after a failed action."
      )
    case .no: ("no rollback \"WHY\"", "A rollback leaves this step's changes in place.")
    case .point:
      (
        "point of no return \"WHY\" [overridden by \"PATH\"]",
        "Once the action may have started, a rollback undoes only later steps."
      )
    case .ask:
      (
        "ask NAME: TYPE [= DEFAULT] \"QUESTION\" [by \"PERSON\", … | by another]",
        "Asks a person for a value. The default applies if the step is skipped."
      )
    case .output:
      (
        "output NAME [: TYPE] [= DEFAULT] [from CODE] [not secret] [agreed] [lasting] [fresh] [result]",
        "A value for later steps: what `run` or CODE prints. All hosts must give the same `agreed` value. "
          + "A `result` is shown first when the run ends or stops."
      )
    case .keep: ("keep nothing", "Discards everything that this step prints.")
    case .retry:
      ("retry N [every D [up to D]]", "The maximum number of attempts, including the first.")
    case .timeout: ("timeout D", "Stops the action after D: TERM, then KILL 10 s later. Fails a question that has no answer by then.")
    case .as: ("as \"USER\"", "Goes through `sudo -u USER`.")
    case .if:
      (
        "if interrupted rerun",
        "Restarts the action if its outcome is unknown."
      )
    case .content:
      (
        "content \"TEXT\" | CODE | from file \"F\" with a, b | from template \"F\"",
        "The file's content: a string, the output of CODE, or a file or Jinja template beside the runbook."
      )
    case .mode: ("mode \"0640\"", "The file's mode.")
    case .parents: ("parents [\"0755\"]", "Creates the missing directories above the file, with this mode.")
    case .owner: ("owner \"USER:GROUP\"", "The file's owner.")
    case .apply:
      (
        "apply CODE",
        "Runs on hosts where a file changed, to make the change take effect, and again after a rollback."
      )
    }
  }

  /// The words that can follow in this form.
  var options: [String] {
    var text = ""
    for (index, part) in help.form.split(separator: "\"", omittingEmptySubsequences: false)
      .enumerated() where index.isMultiple(of: 2)
    {
      text += part + " "
    }
    return text.split { !$0.isLetter }.map(String.init)
      .filter { $0.count > 1 && $0 == $0.lowercased() && $0 != word.description }
  }
}
