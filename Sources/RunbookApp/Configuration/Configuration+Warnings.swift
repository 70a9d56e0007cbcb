import RunbookCore
import RunbookLanguage

extension Configuration {
  /// Why the schedule's every start would be refused.
  private func obstacle(to name: String, _ plan: Plan) -> String? {
    guard let schedule = schedules.first(where: { $0.name == name }), !schedule.isExternal else {
      return nil
    }
    let environment = environment(named: schedule.identity.environment)
    if let secret = (environment?.applied(to: plan) ?? plan).promptedSecrets.first {
      return "nobody can enter its secret `\(secret)`"
    }
    return plan.inputs.first { input in
      guard let text = schedule.inputs[input.name] ?? environment?.inputs[input.name] else {
        return input.defaultValue == nil
      }
      return input.value(of: text).map(input.allows) != true
    }.map { "its input `\($0.name)` has no valid value" }
  }

  /// What does not fit the runbooks and files of this machine, each with its line. These may arrive later than the
  /// configuration, so they are no reason to refuse it. Nothing is executed.
  package func warnings(for runbooks: RunbookDirectory) -> [String] {
    let names = runbooks.startableNames
    var plans: [String: Plan?] = [:]
    func plan(_ name: String) -> Plan? {
      if let known = plans[name] { return known }
      let plan = try? RunbookDirectory.load(name, in: runbooks.path).plan
      plans[name] = .some(plan)
      return plan
    }
    return file.sections.filter { !$0.name.isEmpty }.flatMap { section -> [String] in
      let environment = section.kind == .environment ? environment(named: section.name) : nil
      let meant =
        environment.map { names.filter($0.offers) } ?? section.all("runbook").compactMap(\.value)
      func isInput(_ name: String) -> Bool {
        meant.contains { plan($0)?.inputs.map(\.name).contains(name) == true }
      }
      return section.settings.compactMap { setting in
        let value = setting.value ?? ""
        let name = String(value.prefix { $0 != "=" && !$0.isWhitespace })
        let problem: String? =
          switch setting.name {
          case "offer" where !names.contains(where: RunbookPattern(stored: value).matches):
            "this matches no runbook of `reprise list`"
          case "runbook" where plan(value) == nil: "the runbook \(value) is missing or has errors"
          case "runbook"
          where section.kind == .alert && section.all("environment").isEmpty
            && environments.contains { $0.offers(value) }:
            "an environment offers \(value), so this alert needs `environment`"
          case "runbook" where section.kind == .schedule:
            plan(value).flatMap { obstacle(to: section.name, $0) }
          case "inventory" where environment?.inventory.map(TextFile.exists) == false:
            "there is no such inventory"
          case "input" where !isInput(name), "input-from" where !isInput(name):
            "no runbook of this \(section.kind) has an input `\(name)`"
          case "secret"
          where !meant.contains { plan($0)?.allSecrets.map(\.name).contains(name) == true }:
            "no runbook of this environment has a secret `\(name)`"
          default: nil
          }
        return problem.map { "\(path):\(setting.line): \($0)" }
      }
    }
  }
}
