import RunbookCore
import RunbookReport

/// What a rollback will and will not undo. What stays comes first.
struct RollbackList {
  let view: RunView
  let preview: RollbackPreview

  private var words: ReportWords { view.words }

  var markup: Markup {
    let kept = section(
      words("Will not be undone", "Ne sera pas défait"), id: "kept", .failed,
      [.pointOfNoReturn, .protected, .cannotUndo, .skipped])
    let doubts = section(
      words("In doubt, to be decided first", "En doute, à décider d'abord"), id: "doubts", .inDoubt,
      [.inDoubt])
    let undone = section(
      words("Will be undone, in this order", "Sera défait, dans cet ordre"), id: "undone",
      .rolledBack, [.wouldUndo])
    let nothing: Markup =
      "<h2>\(words("There is nothing to undo", "Il n'y a rien à défaire"))</h2>"
    return """
      \(kept)\(doubts)\(undone ?? nothing)<p class="quiet">\
      \(words(
        "This list comes from the journal. The hosts have not been checked for newer changes.",
        "Cette liste vient du journal. Les changements plus récents sur les hôtes n'ont pas été recherchés."))</p>
      """
  }

  private func section(
    _ heading: String, id: String, _ shown: ShownState, _ verdicts: [RollbackPreview.Verdict]
  ) -> Markup? {
    let items = preview.entries.filter { verdicts.contains($0.verdict) }.map { entry -> Markup in
      let code: Markup =
        entry.code.isEmpty ? "" : "<pre>\(entry.code.joined(separator: "\n"))</pre>"
      return """
        <li>\(shown.glyph.markup)<div><b>\(view.name(of: entry.tasks[0].step))</b>\
        \(view.place(of: entry.tasks))<p class="quiet">\(detail(of: entry))</p>\(code)</div></li>
        """
    }
    return items.isEmpty
      ? nil : "<h2>\(heading)</h2><ol id=\"\(id)\" class=\"signed\">\(items)</ol>"
  }

  private func detail(of entry: RollbackPreview.Entry) -> Markup {
    let task = view.state.tasks[entry.tasks[0]]
    switch entry.verdict {
    case .wouldUndo:
      guard case .code(let code, _)? = view.state.index.step(entry.tasks[0].step)?.rollback else {
        return "<code>\(entry.detail)</code>"
      }
      return "<code>\(code.firstLine)</code>"
    case .cannotUndo where entry.detail == RollbackPreview.lostBackup.english:
      return "\(words(entry.detail, RollbackPreview.lostBackup.french))"
    case .cannotUndo: return "\(entry.detail)"
    case .pointOfNoReturn:
      return "\(words("point of no return", "point de non-retour"))\(words.colon) \(entry.detail)"
    case .protected: return "\(words(entry.detail, "protégé par le point de non-retour"))"
    case .skipped:
      let french = task?.rollbackSkippedBy.map { "ignoré par " + $0 } ?? "son hôte est abandonné"
      return "\(words(entry.detail, french))"
    case .inDoubt where !entry.code.isEmpty: return "\(words.doubt(.actionUnfinished))"
    case .inDoubt: return "\(task?.doubt.map(words.doubt) ?? entry.detail)"
    }
  }
}
