import RunbookCore
import RunbookReport

/// The fields of the start form that choose steps.
struct StepFields {
  let plan: Plan
  let given: [String: String]
  let words: ReportWords

  static func read(_ form: [String: String]) -> StepSelection {
    // A field with only a comma is an error of `run`, not a run of all steps.
    func text(_ field: String) -> String? { form[field].flatMap { $0.isEmpty ? nil : $0 } }
    return StepSelection(
      only: text("only").map { [$0] } ?? [], skip: text("skip").map { [$0] } ?? [],
      startAt: text("start-at"))
  }

  static func values(of selection: StepSelection?) -> [String: String] {
    guard let selection else { return [:] }
    return [
      "only": selection.only.joined(separator: ","), "skip": selection.skip.joined(separator: ","),
      "start-at": selection.startAt ?? "",
    ]
  }

  var markup: Markup {
    let names = PlanIndex(plan).selectableNames
    if names.count < 2 { return "" }
    let labels = [
      ("start-at", words("Start at", "Commencer à")),
      ("only", words("Run only these", "Seulement celles-ci")),
      ("skip", words("Skip these", "Omettre celles-ci")),
    ]
    let fields = labels.map { name, label -> Markup in
      "<label class=\"field\"><b>\(label)</b><input name=\"\(name)\" list=\"step-names\" value=\"\(given[name] ?? "")\"></label>"
    }
    let options = names.prefix(1000).map { name -> Markup in "<option value=\"\(name)\"></option>" }
    return """
      <details class="choose"\(Self.read(given).isEmpty ? "" : " open")><summary>\(words("Choose steps", "Choisir les étapes"))</summary>\(fields)\
      <p class="quiet">\(words("Steps or phases, separated by commas", "Étapes ou phases, séparées par des virgules"))\(words.colon) \(words.list(names, most: 30))</p>\
      <datalist id="step-names">\(options)</datalist></details>
      """
  }
}
