/// The help that an editor shows for each keyword. Completion takes the words that may follow from `form`.
extension Keyword {
  var help: (form: String, text: String) {
    switch self {
    case .inventory:
      (
        "inventory \"F\" { name COL  address COL  user COL  port COL }",
        "The file of the hosts: TSV, CSV, or the JSON of `ansible-inventory --list`."
      )
    case .input:
      ("input NAME [: TYPE] [= DEFAULT]", "A value that `--input NAME=VALUE` gives.")
    case .secret:
      (
        "secret NAME from env \"VAR\" | file \"F\" [key \"K\"] | command CODE | prompt",
        "Read when a run needs it, never stored or shown. Only code can read it."
      )
    case .hosts:
      (
        "hosts NAME where EXPR | is \"h1\", \"h2\" | in GROUP from output NAME",
        "A group of hosts: by their columns, by name, or found while the run goes on."
      )
    case .shell:
      ("shell CODE", "Functions that stand before every piece of shell code in the file.")
    case .lock:
      ("lock \"TEXT\" [on GROUP]", "Held from the beginning of a run to its end.")
    case .report:
      (
        "report \"PATH\" [section \"S\"] [language en | fr] [on GROUP]",
        "Written whenever the run ends or stops."
      )
    case .notify:
      (
        "notify \"URL\"",
        "Gets a message when a run begins, asks, fails, stops or ends. A secret may stand in the address."
      )
    case .step:
      (
        "step NAME [\"TITLE\"] [on GROUP [where EXPR]] [after A, B] [when EXPR] { … }",
        "Asks `require`, asks `unless`, does its one action, asks `check`, reads its outputs. "
          + "Without `on` it runs on this machine."
      )
    case .phase: ("phase NAME [\"TITLE\"] [when EXPR] { … }", "Steps in order, with a name.")
    case .use:
      (
        "use PART(a: VALUE, g: GROUP) [as NAME] [when EXPR]",
        "Puts the steps of `parts/PART.runbook` in this place."
      )
    case .parallel:
      ("parallel { … }", "Starts its statements together; `after A, B` lets a step wait.")
    case .rolling: ("rolling GROUP by N { … }", "Does the block for N hosts at a time.")
    case .first:
      (
        "first of { … }",
        "Tries phases or uses in order until one succeeds; what a failed one changed is undone."
      )
    case .on:
      (
        "on failure stop | rollback | continue [up to N]",
        "What happens when something in this block fails. Without it: stop."
      )
    case .require:
      (
        "require CHECK [for D] [within D] [every D] [else \"WHAT TO DO\"]",
        "Asked before anything else of the step; where it does not hold, the step fails."
      )
    case .unless:
      ("unless CHECK", "Where it holds, the action is already done and does not run.")
    case .run:
      ("run CODE", "The action: 0 is success. Say how it is undone: `rollback` or `no rollback`.")
    case .write:
      (
        "write \"PATH\" { content … [mode \"0640\"] [owner \"USER:GROUP\"] }",
        "Puts a file in place, whole or not at all. It undoes itself."
      )
    case .stash:
      (
        "stash \"GLOB\" … [to \"DIR\"]",
        "Moves files out of the way. It undoes itself."
      )
    case .upload:
      (
        "upload \"LOCAL\" to \"PATH\" [{ [mode \"0640\"] [owner \"USER:GROUP\"] }]",
        "Copies a file of this machine to each host. It undoes itself."
      )
    case .confirm:
      (
        "confirm \"QUESTION\" [by \"PERSON\", … | by another [of \"PERSON\", …]]",
        "Asks a person; with `by` only these may answer, or somebody else than who started the run."
      )
    case .check:
      (
        "check [not] CODE | tcp \"HOST:PORT\" | http \"URL\" [is 200] [says \"TEXT\"] | EXPR "
          + "[for D] [within D] [every D] [lasting] [else \"WHAT TO DO\"]",
        "Status 0 holds, 1 does not, anything else can't tell. `within` asks again until it holds, "
          + "`for` wants it to hold that long."
      )
    case .rollback:
      (
        "rollback [at end] CODE | { run CODE check CHECK }",
        "What undoes the step. `at end` does it when the block around it ends."
      )
    case .no: ("no rollback \"WHY\"", "The step stays as it is when others are undone.")
    case .output:
      (
        "output NAME [: TYPE] [= DEFAULT] [from CODE]",
        "What later steps see: what `run` printed, or what CODE prints."
      )
    case .keep: ("keep nothing", "Nothing of what this step prints is kept.")
    case .retry: ("retry N [every D [up to D]]", "How often the action is tried in all.")
    case .timeout: ("timeout D", "Ends the action: TERM, and KILL 10 s later.")
    case .as: ("as \"USER\"", "Goes through `sudo -u USER`.")
    case .if:
      (
        "if interrupted rerun",
        "Starts the action again where nobody can know how it ended."
      )
    case .content:
      (
        "content \"TEXT\" | CODE | from file \"F\" with a, b",
        "What is in the file: a text, what CODE prints, or a file beside the runbook."
      )
    case .mode: ("mode \"0640\"", "The file's mode.")
    case .owner: ("owner \"USER:GROUP\"", "The file's owner.")
    case .apply:
      (
        "apply CODE",
        "Runs where a file has changed, so that the change takes effect; after a rollback again."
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
