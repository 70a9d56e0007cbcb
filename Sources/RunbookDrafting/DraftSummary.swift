import RunbookReport
import RunbookSystem

/// Tells the author what a new runbook still lacks.
struct DraftSummary {
  let draft: DraftedRunbook
  let file: String
  /// Whether `reprise run` finds the runbook by its name.
  let isFound: Bool
  var page: PageDraft?

  @MainActor func write(gaps: [String]) {
    let inputs: [String] =
      draft.usedInputs.filter { !$0.isSecret }.map {
        $0.name + ($0.isDecision ? "=BOOL" : "=VALUE")
      }
      + (draft.needsStart ? ["\(TypedShell.startInput)=DIR"] : [])
    let run: String =
      "reprise run " + (isFound ? draft.name : Commands.quoted(file))
      + inputs.map { " --input " + $0 }.joined()
    let isRollback: Bool = page.map { $0.drafts[0].name != draft.name } ?? false
    Output.standard.write(
      "\(file) has \(Words.count(draft.steps.count, "step"))"
        + (isRollback ? " from the page's rollback. If you need it" : ". Review it, then")
        + ":  \(run)\n")
    if !gaps.isEmpty {
      Output.error.write("Still to fill in:\n" + gaps.map { "  \($0)\n" }.joined())
    }
  }

  func gaps(ofHistory known: KnownHosts, isExample: Bool) -> [String] {
    var open: [String] = isExample ? ["what it should do: its only step is an example"] : []
    open += commonGaps
    for step in draft.steps where step.isByHand {
      let words = step.command.split(separator: " ")
      guard words.count == 2, words[0] == "ssh" else { continue }
      let isKnown = known.selection(ofLogin: String(words[1])) != nil
      let host =
        isKnown
        ? words[1].split(separator: "@").last.map { " --on " + Commands.quoted(String($0)) } ?? ""
        : ""
      open.append(
        "what was typed there:  ssh \(Commands.quoted(String(words[1]))) 'tail -n 20 ~/.bash_history' | "
          + "reprise new NAME --from -" + host)
    }
    return open + remoteGap
  }

  var gapsOfPage: [String] {
    guard let page else { return [] }
    var open: [String] = draft.choices.map { "before it can run, choose " + $0 }
    let automated: [DraftedRunbook.Step] = draft.steps.filter { !$0.isByHand }
    if let name = page.hosts.file?.name, automated.contains(where: { $0.hosts != nil }) {
      let path: String = Path.join(Path.directory(of: file), name)
      open.append("its hosts: \(path) has those that the page names; check that they are yours")
    }
    if let login = page.openLogin {
      open.append(
        "where the page leaves \(Printable.text(login)): without `exit`, all later steps run there")
    }
    open += gap(
      "what runs on this machine (add `on` for another)", automated.filter { $0.hosts == nil })
    open += gap(
      "what it must show (`check`)", automated.filter { $0.kind == .looks && $0.output == nil })
    return open + commonGaps + remoteGap
  }

  @MainActor func suggestInventory(_ known: KnownHosts) {
    guard draft.hosts == nil, known.hosts.isEmpty else { return }
    let inventory = Path.join(Path.directory(of: file), "servers.tsv")
    Output.error.write(
      """
      It runs on this machine. To use other hosts, list them in \(inventory), tab-separated:
        name    address
        web-1   10.0.0.11
      and create a runbook with `reprise new NAME --on all`.

      """)
  }

  private var commonGaps: [String] {
    let changes: [DraftedRunbook.Step] = draft.steps.filter { $0.kind == .changes }
    var open: [String] = gap("how to verify it (`check`)", changes.filter { $0.check == nil })
    open += gap("how to undo it (`rollback`)", changes.filter { $0.undo == nil })
    if !draft.foreignVariables.isEmpty {
      open.append(
        "what is defined only in your shell, such as \(Words.list(draft.foreignVariables.map { "$" + $0 })): set it in the "
          + "step, or make it an `input`")
    }
    return open + gap("manual steps that ask for confirmation", draft.steps.filter(\.isByHand))
  }

  private var remoteGap: [String] {
    gap(
      "what calls `ssh` from here",
      draft.steps.filter { !$0.isByHand && $0.command.hasPrefix("ssh ") }
    )
    .map { $0 + ". Add its host to the inventory, then write the step with `on` and without `ssh`" }
  }

  private func gap(_ what: String, _ steps: [DraftedRunbook.Step]) -> [String] {
    steps.isEmpty ? [] : ["\(what): " + Words.list(steps.map(\.name))]
  }
}
