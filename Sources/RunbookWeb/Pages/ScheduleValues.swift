import RunbookApp
import RunbookCore
import RunbookReport

/// What "Run now" shows in place of the start form's fields. The values never pass through the browser, since it sees no
/// credentials.
struct ScheduleValues {
  let schedule: Schedule
  let plan: Plan
  let mayOverride: Bool
  let words: ReportWords

  var markup: Markup {
    let heading: String = words(
      "With the settings of the schedule \(schedule.name)",
      "Avec les réglages de la planification \(schedule.name)")
    let list: [Markup] = rows.map { name, value -> Markup in "<dt>\(name)</dt><dd>\(value)</dd>" }
    let other: String = StartPage.address(of: schedule.identity, isChosen: true)
    return """
      <div class="field"><b>\(heading)</b><dl>\(list)</dl>\
      <small><a href="\(other)">\(words("Start with other values", "Lancer avec d'autres valeurs"))</a></small></div>
      """
  }

  private var rows: [(String, String)] {
    let mask = CredentialMask(
      plan, Binding(hosts: [], groups: [:], inputs: schedule.inputs.mapValues(Value.string)))
    var rows: [(String, String)] = schedule.inputs.sorted { $0.key < $1.key }.map {
      ($0.key, mask($0.value))
    }
    if let limit = schedule.limit { rows.append((words("Only on", "Seulement sur"), limit)) }
    if schedule.overrides.isEmpty { return rows }
    let label: String =
      mayOverride
      ? words("Overrides", "Passe outre")
      : words("Not overridden without the role force", "Maintenu sans le rôle force")
    return rows + [(label, schedule.overrides.map(\.rawValue).joined(separator: ", "))]
  }
}
