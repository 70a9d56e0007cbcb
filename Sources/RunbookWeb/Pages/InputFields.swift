import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport

/// The form controls for a runbook's inputs.
struct InputFields {
  let inputs: GuestInputs
  /// The values to show instead of the defaults, by field name.
  let given: [String: String]
  let words: ReportWords
  /// The inputs of a run whose fields are blank because they hold a credential.
  var hidden: Set<String> = []
  var isForNewRun: Bool = true

  /// The inputs in a submitted form.
  static func read(_ form: [String: String], _ plan: Plan) -> [String: String] {
    plan.inputs.reduce(into: [:]) { values, input in values[input.name] = read(form, input) }
  }

  /// The required lists that were submitted with no box ticked. `read` leaves them out.
  static func unticked(_ form: [String: String], _ plan: Plan) -> [String] {
    plan.inputs.filter { form[field($0) + ".boxes"] != nil && read(form, $0) == nil }.map(\.name)
  }

  private static func read(_ form: [String: String], _ input: InputDeclaration) -> String? {
    // A browser sends the lines of a textarea with CRLF, and nothing for a box that is not ticked.
    guard form[field(input) + ".boxes"] != nil, input.type == .list else {
      return form[field(input)]?.replacing("\r\n", with: "\n")
    }
    let ticked = input.constraint?.choices?.indices.compactMap { form["\(field(input)).\($0)"] }
    // Boxes can't be `required`, so the missing input is reported later.
    if ticked == [], input.defaultValue == nil { return nil }
    return Value.list(ticked ?? []).inputText
  }

  /// A run's inputs by field name. A credential is blank, as no page shows one.
  static func values(of run: RunState, onlyGiven: Bool) -> [String: String] {
    let hidden = run.hiddenInputs
    return run.plan.inputs.reduce(into: [:]) { values, input in
      guard let text = run.binding.inputs[input.name]?.inputText,
        !onlyGiven || run.binding.isOwn(input)
      else { return }
      values[field(input)] = hidden.contains(input.name) ? "" : text
    }
  }

  static func field(_ input: InputDeclaration) -> String { "input-" + input.name }

  /// The site's inputs are folded away. Those that the reader can't set are left out, unless one is required
  /// or had another value.
  var markup: Markup {
    let plan = inputs.plan
    let shown = plan.inputs.filter {
      inputs.freedom(of: $0) != .closed || value($0) != $0.defaultValue?.inputText
    }
    func isMain(_ input: InputDeclaration) -> Bool {
      input.origin.file == plan.origin.file
        || value(input) != input.defaultValue?.inputText
        || input.defaultValue == nil
    }
    let others = shown.filter { !isMain($0) }
    let more: Markup? =
      others.isEmpty
      ? nil
      : "<details><summary>\(words("Site-wide inputs", "Paramètres de tout le site"))</summary>\(others.map(row))</details>"
    return "\(shown.filter(isMain).map(row))\(more)"
  }

  private func row(_ input: InputDeclaration) -> Markup {
    let control: Markup
    var hint = ""
    switch inputs.freedom(of: input) {
    case .closed:
      (control, hint) = (
        "",
        words("Only the command line can set this.", "Seule la ligne de commande peut le fixer.")
      )
      if let usual = input.defaultValue?.inputText, usual != value(input), isForNewRun {
        hint +=
          words(
            " The earlier run had another value; this one gets: ",
            " L'exécution précédente avait une autre valeur ; celle-ci reçoit : ")
          + CredentialMask()(usual)
      }
    case .fixed(let values):
      (control, hint) = (
        menu(input, values, isOptional: false),
        words("Fixed by your invitation.", "Fixé par votre invitation.")
      )
    case .free:
      if let boxes = boxes(input) { return boxes }
      control = self.control(input)
      if input.constraint?.choices == nil || input.type == .list { hint = limits(input.constraint) }
      if hidden.contains(input.name) {
        hint = words("Hidden. Leave it blank to keep it.", "Masqué. Laissez vide pour le garder.")
      }
    }
    return """
      <label class="field"><b>\(input.name)</b> <span class="quiet">\(input.documentation)</span>\(control)\
      \(hint.isEmpty ? "" : "<small class=\"quiet\">\(hint)</small>" as Markup)</label>
      """
  }

  /// For a list with choices, unless its value has an order or items that boxes can't show.
  private func boxes(_ input: InputDeclaration) -> Markup? {
    guard let choices = input.constraint?.choices,
      case .list(let items)? = input.value(of: value(input)),
      choices.filter(items.contains) == items
    else { return nil }
    let boxes = choices.enumerated().map { number, choice -> Markup in
      """
      <label><input type="checkbox" name="\(Self.field(input)).\(String(number))" value="\(choice)"\
      \(items.contains(choice) ? " checked" : "" as Markup)> \(choice)</label>
      """
    }
    return """
      <fieldset class="boxes buttons"><legend><b>\(input.name)</b> <span class="quiet">\(input.documentation)</span></legend>\
      \(Markup.hidden(Self.field(input) + ".boxes", ""))\(boxes)</fieldset>
      """
  }

  private func value(_ input: InputDeclaration) -> String {
    Self.read(given, input) ?? input.defaultValue?.inputText ?? ""
  }

  private func control(_ input: InputDeclaration) -> Markup {
    let (constraint, value) = (input.constraint, value(input))
    let named = named(input)
    func attribute(_ name: Markup, _ text: String?) -> Markup? { text.map { " \(name)=\"\($0)\"" } }
    if let choices = constraint?.choices, input.type != .list {
      return menu(input, choices, isOptional: true)
    }
    switch input.type {
    case .bool: return menu(input, ["true", "false"], isOptional: true)
    case .int:
      let range = [
        attribute("min", constraint?.least?.inputText),
        attribute("max", constraint?.most?.inputText),
      ]
      return
        "<input type=\"number\" step=\"1\" \(named) value=\"\(value)\"\(range.compactMap(\.self))>"
    case .duration:
      return
        "<input \(named) value=\"\(value)\" placeholder=\"30s\" pattern=\"[0-9]+(ms|s|m|h|d)\">"
    case .list: return "<textarea \(named) placeholder=\"a, b\">\(value)</textarea>"
    // A browser drops the first line break of a textarea, and all those of an input.
    case .string where value.utf8.contains(10): return "<textarea \(named)>\n\(value)</textarea>"
    case .string:
      let pattern = constraint?.pattern.flatMap { try? InputPattern($0).javaScript }
      return "<input \(named) value=\"\(value)\"\(attribute("pattern", pattern))>"
    }
  }

  /// - Parameter isOptional: it also offers to choose nothing, if the default is none of the choices.
  private func menu(_ input: InputDeclaration, _ choices: [String], isOptional: Bool) -> Markup {
    let options = choices.map { choice -> Markup in
      "<option value=\"\(choice)\"\(choice == value(input) ? " selected" : "" as Markup)>\(choice)</option>"
    }
    let hasBlank = isOptional && !choices.contains(input.defaultValue?.inputText ?? "")
    let blank: Markup? =
      hasBlank ? "<option value=\"\">\(words("Choose…", "Choisir…"))</option>" : nil
    return "<select \(named(input))>\(blank)\(options)</select>"
  }

  private func named(_ input: InputDeclaration) -> Markup {
    let isRequired = input.defaultValue == nil && !hidden.contains(input.name)
    return "name=\"\(Self.field(input))\"\(isRequired ? " required" : "" as Markup)"
  }

  private func limits(_ constraint: InputConstraint?) -> String {
    [
      constraint?.choices.map { words("Any of ", "Parmi ") + $0.joined(separator: ", ") },
      constraint?.pattern.map { words("Must match ", "Doit correspondre à ") + $0 },
      constraint?.least.map { words("At least ", "Au moins ") + $0.inputText },
      constraint?.most.map { words("At most ", "Au plus ") + $0.inputText },
    ].compactMap(\.self).joined(separator: " · ")
  }
}
