import RunbookPlan

/// Rejects `line` forms that can't work, as far as their text is known.
struct LineRules: FilePass {
  let scope: FileScope

  func check(_ edit: WriteSyntax.Edit) {
    for (string, what) in [
      (edit.text, "the line"), (edit.pattern, "the pattern"), (edit.section, "the section"),
      (edit.before, "the pattern"),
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
    for pattern in [edit.pattern, edit.before].compactMap(\.self) {
      guard let text = pattern.literal, text != "?", let flaw = PatternFlaw(in: text) else {
        continue
      }
      report(.badLine, flaw.summary, pattern.range, help: flaw.help)
    }
  }
}
