extension EffectRunbook.Step {
  static let condition = " when tag != \"\(EffectRunbook.skippingTag)\""

  var statementName: String { has(.inPart) ? "u\(id)" : name }

  /// Declares the step's own group, if it has one.
  var declaration: String? {
    if has(.onLeader) { return "hosts \(group) in g from output leader" }
    return has(.onFiltered) ? "hosts \(group) optional in g where host == leader" : nil
  }

  /// The earlier step that reads the value which the rollback restores.
  var reading: String? {
    guard readsOldValue else { return nil }
    return "step before\(id)\(place) { output old\(id) from `get \(id)` }"
  }

  var use: String { "use u\(id)(\(parameters.map(\.name).joined(separator: ", ")))" }

  func part(_ setting: EffectSetting) -> String {
    let list = parameters.map { $0.name + $0.type }.joined(separator: ", ")
    return "part u\(id)(\(list)) { \(reading ?? "") \(text(setting, after: "")) }"
  }

  func text(_ setting: EffectSetting, after: String) -> String {
    let clauses = guards + [action(setting)] + outputs + checks + rollback + options(setting)
    return block + "step \(name)\(place)\(after)\(has(.when) ? Self.condition : "") "
      + "{ \(clauses.compactMap(\.self).joined(separator: " ")) }"
  }

  /// Its step has the same name, so that the oracle takes the two for one.
  private var block: String {
    guard has(.undoneByBlock) else { return "" }
    let account = user.map { " as \"\($0)\"" } ?? ""
    return "rollback b\(id) { step \(name)\(place) { run `drop \(id) \(object)`\(account) } }\n"
  }

  private var group: String { has(.onLeader) || has(.onFiltered) ? "g\(id)" : "g" }
  private var readsOldValue: Bool { has(.value) && !has(.onAny) && !isChosen }
  private var object: String { makesItsOwnName ? "$o\(id)" : "$tag" }
  private var leader: String { has(.readsLeader) ? " $leader" : "" }

  /// The group that runs it for others.
  var delegateGroup: String? {
    has(.twoDelegates) ? "lbs" : has(.delegated) && !has(.delegatedToEngine) ? "lb" : nil
  }

  private var place: String {
    has(.local)
      ? ""
      : " \(has(.delegatedToEngine) ? "" : "on ")\(has(.onAny) ? "any " : "")\(delegateGroup.map { $0 + " " } ?? "")\(has(.delegated) ? "for " : "")\(group)\(has(.onOneHost) ? " where host == \"db2\"" : "")"
  }

  private var parameters: [(name: String, type: String)] {
    [("g", ": hosts"), ("tag", "")] + (group == "g" ? [] : [(group, ": hosts")])
      + (delegateGroup.map { [($0, ": hosts")] } ?? [])
      + (has(.items) ? [("item", "")] : []) + (has(.readsLeader) ? [("leader", "")] : [])
  }

  private func clause(_ form: EffectForm, _ text: String) -> String? { has(form) ? text : nil }

  private var guards: [String?] {
    [
      clause(.require, "require `ready \(id)`"),
      clause(.unless, "unless `has \(id) \(makesItsOwnName ? "any" : "$tag")`"),
      clause(.unlessExpression, "unless tag == \"\(EffectRunbook.skippingTag)\""),
    ]
  }

  private func action(_ setting: EffectSetting) -> String {
    if has(.looks) { return "check `ready \(id)\(leader)`" }
    if let approvers { return "confirm \"Go on?\" \(approvers)" }
    if has(.confirms) { return "confirm \"Go on with $tag\(leader)?\"" }
    if has(.asks) { return "ask a\(id): int \"How many of $tag\(leader)?\"" }
    if has(.reboots) { return "reboot" }
    if has(.reconnects) { return "reconnect" }
    guard has(.file) else { return "run `make \(id) \(makesItsOwnName ? "new" : "$tag")\(leader)`" }
    let host = has(.local) ? has(.rolling) ? "${g}" : "local" : "${host}"
    return
      "write \"\(setting.directory)/\(id)-\(host)-\(has(.items) ? "${item}" : "").file\" { content \"$tag\(leader)\" }"
  }

  private var outputs: [String?] {
    let (fallback, secret) = (
      has(.defaultOutput) ? " = \"none\"" : "", has(.secretOutput) ? " $token" : ""
    )
    return [
      clause(.stepApply, "apply `reload \(id)`"), clause(.printedOutput, "output o\(id)"),
      clause(.fetchedOutput, "output o\(id)\(fallback) from `newest \(id)\(secret)`"),
      clause(.lastingOutput, "output l\(id) from `leader \(id)` lasting"),
      clause(.freshOutput, "output f\(id) from `leader \(id)` fresh result"),
      clause(.agreedOutput, "output a\(id) from `leader \(id)` agreed"),
    ]
  }

  var isChecked: Bool {
    !forms.isDisjoint(with: [.check, .within, .holdsFor, .lastingCheck, .ownOutputCheck])
  }

  private var checks: [String?] {
    let healthy = "check `healthy \(id)`"
    return [
      clause(.check, healthy), clause(.within, healthy + " within 2s every 1s"),
      clause(.holdsFor, healthy + " for 1s"), clause(.lastingCheck, healthy + " lasting"),
      clause(.ownOutputCheck, "check `healthy \(id) $o\(id)`"),
      clause(.expressionCheck, "check tag != \"\""),
    ]
  }

  private var rollback: [String?] {
    if has(.undoneByBlock) { return [] }
    let refusals = [
      clause(.noRollback, "no rollback \"a test\""),
      clause(.noReturn, "point of no return \"a test\""),
    ]
    let isSpelledOut = !forms.isDisjoint(with: [
      .atEnd, .partialRollback, .rollbackCheck, .cleansUp,
    ])
    guard isSpelledOut || !isIdle && !has(.file) && refusals == [nil, nil] else { return refusals }
    let head =
      (has(.atEnd) ? "rollback at end" : "rollback") + (has(.orFailure) ? " or failure" : "")
      + (has(.anytime) ? " anytime" : "")
    let code: String? =
      if has(.partialRollback) {
        "`keep \(id) \(object) $reprise_partly`"
      } else if has(.value) {
        "`put \(id) \(readsOldValue ? "$old\(id)" : "start")`"
      } else {
        has(.file) ? nil : isIdle ? "`tidy \(id)`" : "`drop \(id) \(object)`"
      }
    guard has(.rollbackCheck) else { return refusals + [head, code] }
    return refusals + [head, "{", code.map { "run " + $0 }, "check not `has \(id) \(object)` }"]
  }

  private func options(_ setting: EffectSetting) -> [String?] {
    [
      clause(.retry, has(.backsOff) ? "retry 3 every 100ms up to 200ms" : "retry 2 every 100ms"),
      clause(.timeout, "timeout \(setting.timeout)"),
      clause(.rerunIfInterrupted, "if interrupted rerun"),
      user.map { "as \"\($0)\"" }, clause(.stepRollsBack, "on failure rollback"),
      clause(.stepContinues, "on failure continue"),
    ]
  }
}
