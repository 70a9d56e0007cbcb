import RunbookApp
import RunbookCore
import RunbookReport

/// The form that begins a run.
enum StartPage {
  static func list(
    _ runbooks: [(name: String, title: String)], language: ReportWords.Language
  ) -> Markup {
    let words = ReportWords(language)
    let rows = runbooks.map { runbook -> Markup in
      """
      <li><a href="\(Markup.address("start", runbook.name))"><b>\(runbook.name)</b> <span>\(runbook.title)</span></a></li>
      """
    }
    return """
      <div class="heading"><h1>\(words("Start a runbook", "Lancer une procédure"))</h1></div>
      <ul class="panel catalog">\(rows)</ul>
      """
  }

  /// A new nonce for each form, so that submitting a form twice starts only one run.
  static var once: String { String(UInt64.random(in: .min ... .max), radix: 36) }

  /// - Parameters:
  ///   - given: the submitted values, by field name.
  ///   - preview: for these values; nil if there is none yet.
  ///   - isOutdated: the reader tried to start the run from an earlier preview, which no longer applied.
  static func form(
    _ plan: Plan, given: [String: String], preview: RunLauncher.Preview?, isOutdated: Bool,
    language: ReportWords.Language
  ) -> Markup {
    let words = ReportWords(language)
    let main = plan.inputs.filter { $0.origin.file == plan.origin.file || $0.defaultValue == nil }
    let others = plan.inputs.filter { input in !main.contains { $0.name == input.name } }
    let more: Markup? =
      others.isEmpty
      ? nil
      : """
      <details><summary>\(words("Site-wide inputs", "Paramètres de tout le site"))</summary>
      \(others.map { field($0, given, words) })</details>
      """
    let found = preview.map {
      String(decoding: $0.program.output, as: UTF8.self) + $0.program.errors
    }
    let outdated = words(
      "Nothing was started, because the runbook, its inputs or its hosts had changed since the preview. This is the new one.",
      "Rien n'a été lancé, car la procédure, ses paramètres ou ses hôtes avaient changé depuis l'aperçu. Voici le nouveau."
    )
    let note: Markup = isOutdated ? "<p class=\"note\" role=\"alert\">\(outdated)</p>" : ""
    let forecast = Markup.panel(
      words("What it would do", "Ce qu'elle ferait"), found.map(Markup.terminal) ?? "")
    let run: Markup? = preview?.digest.map {
      """
      \(Markup.hidden("digest", $0.description))\
      <button name="do" value="run" class="primary">\(words("Start the run", "Lancer l'exécution"))</button>
      """
    }
    return """
      <div class="heading"><p><a href="\(Markup.address("start"))">← \(words("All runbooks", "Toutes les procédures"))</a></p>
      <h1>\(plan.title ?? plan.name)</h1><p class="quiet">\(plan.documentation)</p></div>\(note)
      <div class="start"><form method="post" class="panel" action="\(Markup.address("start", plan.name))">
      <input type="hidden" name="token" value="\(RunPage.token)">
      <input type="hidden" name="once" value="\(once)">
      \(main.map { field($0, given, words) })\(more)
      <label class="field"><b>\(words("Only on these hosts or groups", "Seulement sur ces hôtes ou groupes"))</b>
      <input name="limit" value="\(given["limit"] ?? "")" placeholder="\(words("all", "tous"))"></label>
      <div class="buttons"><button name="do" value="plan"\(run == nil ? " class=\"primary\"" : "" as Markup)>\
      \(words("Show what it would do", "Montrer ce qu'elle ferait"))</button>\(run)</div></form>\(forecast)</div>
      """
  }

  private static func field(
    _ input: InputDeclaration, _ given: [String: String], _ words: ReportWords
  ) -> Markup {
    let name = "input-" + input.name
    let value = given[name] ?? input.defaultValue.map(\.inputText) ?? ""
    let required: Markup = input.defaultValue == nil ? " required" : ""
    let control: Markup
    switch input.type {
    case .bool:
      let options = ["true", "false"].map { option -> Markup in
        "<option\(option == value ? " selected" : "" as Markup)>\(option)</option>"
      }
      let placeholder: Markup =
        input.defaultValue == nil
        ? "<option value=\"\">\(words("Choose…", "Choisir…"))</option>" : ""
      control = "<select name=\"\(name)\"\(required)>\(placeholder)\(options)</select>"
    case .int:
      control = "<input type=\"number\" step=\"1\" name=\"\(name)\" value=\"\(value)\"\(required)>"
    case .duration:
      control = """
        <input name="\(name)" value="\(value)"\(required) placeholder="30s" pattern="[0-9]+(ms|s|m|h|d)">
        """
    case .list:
      control = "<textarea name=\"\(name)\"\(required) placeholder=\"a, b\">\(value)</textarea>"
    case .string: control = "<input name=\"\(name)\" value=\"\(value)\"\(required)>"
    }
    return """
      <label class="field"><b>\(input.name)</b> <span class="quiet">\(input.documentation)</span>\(control)</label>
      """
  }
}

extension Markup {
  /// Converts the terminal output of one of our commands to HTML, keeping its colours.
  static func terminal(_ text: String) -> Markup {
    var markup: Markup = ""
    for (position, piece) in text.split(separator: "\u{1B}[", omittingEmptySubsequences: false)
      .enumerated()
    {
      guard position > 0, let end = piece.firstIndex(of: "m") else {
        markup += "\(String(piece))"
        continue
      }
      let words = String(piece[piece.index(after: end)...])
      let tone = Tone(rawValue: String(piece[..<end]))
      markup += tone.map { "<span class=\"\($0.name)\">\(words)</span>" } ?? "\(words)"
    }
    return "<pre>\(markup)</pre>"
  }
}
