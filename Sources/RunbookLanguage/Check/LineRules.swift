import RunbookPlan

/// Rejects `line` forms that can't work, as far as their text is known.
struct LineRules: FilePass {
  let scope: FileScope

  func check(_ edit: WriteSyntax.Edit) {
    for (string, what) in [
      (edit.text, "the line"), (edit.pattern, "the pattern"), (edit.section, "the section"),
    ] {
      guard let string else { continue }
      literalRules.checkText(string, what)
      let hasBreak = string.pieces.contains {
        if case .text(let text) = $0.content { text.utf8.contains(10) } else { false }
      }
      if hasBreak {
        report(
          .badLine, "\(what) contains a line break", string.range,
          help: "write one `line` for each line")
      }
    }
    if let section = edit.section, section.literal?.hasPrefix("[") == true {
      report(
        .badLine, "a section is named without its brackets", section.range, help: "remove them")
    }
    guard let pattern = edit.pattern, let text = pattern.literal, text != "?",
      let flaw = PatternFlaw(in: text)
    else { return }
    loader.report(
      Diagnostic(
        .badLine, flaw.summary, at: Place(scope.file, pattern.range), help: flaw.help,
        severity: flaw.isFatal ? .error : .warning))
  }
}
