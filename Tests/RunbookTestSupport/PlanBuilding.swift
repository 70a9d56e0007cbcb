@testable import RunbookCore

/// A plan of plain steps, for tests that write the events themselves and need only steps to name.
/// Everything else starts from a `TestRunbook`.
package enum TestPlan {
  private static let origin = Origin(file: "test.runbook", line: 1, column: 1)

  package static func make(_ body: [Statement]) -> Plan {
    var plan = Plan(name: "test", origin: origin)
    plan.environments = [
      NameTable(meanings: ["db": .group("db")])
    ]
    plan.groups = [GroupDeclaration(id: "db", name: "db", selection: .names([]), origin: origin)]
    plan.body = body
    return plan
  }

  package static func binding(hosts count: Int) -> Binding {
    let names = (1...max(count, 1)).map { "db\($0)" }
    return Binding(
      hosts: names.map { Host(name: $0, address: "127.0.0.1") }, groups: ["db": names])
  }

  /// A step whose action is the script of its own path.
  package static func step(
    _ path: String, on group: GroupID? = "db", check: String? = nil,
    within: Int? = nil, rollback: String? = nil, _ change: (inout Step) -> Void = { _ in }
  ) -> Statement {
    var step = Step(
      path: path, name: path, environment: 0,
      origin: origin)
    step.group = group
    step.action = .run(code(path))
    if let check { step.checks = [self.check(check, within: within)] }
    step.rollback = rollback.map { .code(code($0), checks: []) } ?? .refused("a test")
    change(&step)
    return .step(step)
  }

  private static func code(_ text: String) -> Code { Code(text: text, origin: origin) }

  private static func check(_ text: String, within: Int?) -> Check {
    var check = Check(subject: .code(code(text), says: nil), text: "`\(text)`", origin: origin)
    check.within = within.map(Amount.literal)
    return check
  }
}
