import RunbookCore

/// What an approver is shown besides the question.
///
///     Inputs: amount=90000
///     Edited: amount, by bob@desk
///     Hosts:  web-2
///     Skips:  drain
///     Files:  /srv/runbooks/app.conf (sha256 5891b5b522d5)
///     Diffs:  reprise diff 7f3c
package struct ProposalText {
  private static let mostItems: Int = 8

  private let state: RunState
  private let proposal: Proposal

  package init(_ state: RunState) {
    self.state = state
    proposal = Proposal(state)
  }

  /// Everything but the inputs, the worst first.
  package func facts(_ words: ReportWords) -> [(label: String, items: [String])] {
    let files = proposal.files.map { path, checksum in
      "\(path) (\(checksum.map { "sha256 " + $0.prefix(12) } ?? words("missing", "absent")))"
    }
    let edits = proposal.edits.reversed().map { words.text(of: $0) }.withoutRepeats
    let skips = proposal.skippedSteps.isEmpty ? [] : [words.list(proposal.skippedSteps, most: 12)]
    let hosts = proposal.hosts.isEmpty ? [] : [words.list(proposal.hosts, most: Self.mostItems)]
    let all = [
      (words("Edited", "Modifié"), edits), (words("Skips", "Omet"), skips),
      (words("Hosts", "Hôtes"), hosts),
      (words("Where", "Où"), PlaceText.items(state.binding.hosts, words)),
      (words("Files", "Fichiers"), files),
    ]
    return all.filter { !$1.isEmpty }.map { label, items in
      let rest = items.count - Self.mostItems
      return (
        label,
        items.prefix(Self.mostItems)
          + (rest > 0 ? [words("and \(rest) more", "et \(rest) de plus")] : [])
      )
    }
  }

  /// Whether `reprise diff` has anything to compare.
  package var hasDiffs: Bool {
    state.index.steps.contains {
      ($0.action?.file != nil || $0.action?.transfer != nil) && !state.tasksToCome(of: $0).isEmpty
    }
  }

  /// - Parameter maxLines: if more are needed, the last line refers to `reprise show` instead.
  package func lines(_ commands: Commands, width: Int = 79, maxLines: Int = .max) -> [Line] {
    let rows = facts(ReportWords(.en)) + (hasDiffs ? [("Diffs", [commands.diff(state.runID)])] : [])
    let own = rows.flatMap { label, items in
      items.enumerated().map { position, item in
        var line = Line(position == 0 ? label + ":" : "", .quiet)
        line.pad(to: 8)
        line.append(item, ["Edited", "Skips"].contains(label) ? .attention : nil)
        return line
      }
    }
    let all = RunInput.lines(of: state, width: width) + own
    guard all.count > maxLines else { return all }
    return all.prefix(maxLines - 1) + [Line("        … `reprise show` lists them all", .quiet)]
  }
}

extension ReportWords {
  package func text(of edit: ProposalEdit) -> String {
    switch edit {
    case .inputs(let names, let by): list(names) + self(", by \(by)", ", par \(by)")
    case .runbook(let by):
      self("the runbook or its hosts, by \(by)", "la procédure ou ses hôtes, par \(by)")
    case .hostLeftBehind(let host, let by):
      self("\(host) left behind, by \(by)", "\(host) abandonné, par \(by)")
    case .file(let path, _): self("the content of \(path)", "le contenu de \(path)")
    }
  }
}
