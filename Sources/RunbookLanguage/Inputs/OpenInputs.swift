import RunbookPlan

extension Binder {
  /// Warns about each input that takes any text from anyone, and selects a path, an address or hosts. Only where there may be guests:
  /// on the command line, the operator can choose all of these anyway.
  package static func openInputs(of result: Compiler.Result) -> [Diagnostic] {
    guard let plan = result.plan else { return [] }
    var selected: [String: String] = [:]
    for group in plan.groups {
      guard case .condition(let condition) = group.selection else { continue }
      let meanings = plan.environments[group.environment].meanings
      for case .input(let name) in condition.names.flatMap({ meanings[$0]?.pieces ?? [] }) {
        selected[name] = "the hosts of `\(group.name)`"
      }
    }
    for use in TemplateUse.all(in: plan).reversed() {
      for piece in use.pieces {
        switch piece {
        case .value(let sources), .item(let sources):
          for case .input(let name) in sources {
            selected[name] =
              "the \(use.kind == .address ? "address" : "path") \"\(use.template.source)\""
          }
        case .fixed, .unknown: break
        }
      }
    }
    var binder = Binder(plan, nil, result.sources)
    for input in plan.inputs where input.constraint == nil && [.string, .list].contains(input.type)
    {
      guard let what = selected[input.name] else { continue }
      binder.report(
        .openInput, "input `\(input.name)` takes any text, and selects \(what)", at: input.origin,
        help:
          "limit its values with `in [\"…\"]` or `matching \"…\"`; or add `restricted`, so that people "
          + "whom you invite with limited rights can't set it",
        severity: .warning)
    }
    return binder.diagnostics.inReadingOrder()
  }
}
