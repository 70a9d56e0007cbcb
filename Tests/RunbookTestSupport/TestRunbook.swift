@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookLanguage
@testable import RunbookRehearsal

/// A runbook of a few lines, compiled and bound to its hosts. Its site declares the group `db` of all
/// hosts. A mistake in the text is thrown with its diagnostics, which fails the test.
///
///     let plan = try TestRunbook("step look on db { check `true` }").plan
package struct TestRunbook {
  package var plan: Plan
  package var binding: Binding

  /// - Parameters:
  ///   - body: what stands between the braces of `runbook test { … }`.
  ///   - hosts: how many there are: `db1`, `db2` and so on.
  ///   - parts: the whole text of each part, by its name.
  package init(_ body: String, hosts: Int = 3, parts: [String: String] = [:]) throws {
    try self.init(body, hostNames: (0..<hosts).map { "db\($0 + 1)" }, parts: parts)
  }

  package init(_ body: String, hostNames: [String], parts: [String: String] = [:]) throws {
    let compiled = Compiler.compile(
      // The body begins on the first line, so that diagnostics count lines as the test does.
      file: SourceFile(name: "test.runbook", text: "runbook test { \(body)\n}\n"),
      site: SourceFile(
        name: "site.runbook", text: #"inventory "hosts.tsv" hosts db where role == "db""#),
      parts: { name in parts[name].map { SourceFile(name: "parts/\(name).runbook", text: $0) } })
    guard let plan = compiled.plan, let declaration = plan.inventory else {
      throw TestFailure(DiagnosticRenderer.render(compiled.diagnostics))
    }
    let table = "name\taddress\trole\n" + hostNames.map { "\($0)\t127.0.0.1\tdb\n" }.joined()
    let (inventory, mistakes) = Inventory.parse(
      SourceFile(name: "hosts.tsv", text: table), declaration: declaration)
    let bound = Binder.bind(plan, inventory: inventory, inputs: [:], sources: compiled.sources)
    guard let binding = bound.binding else {
      throw TestFailure(DiagnosticRenderer.render(mistakes + bound.diagnostics))
    }
    self.plan = plan
    self.binding = binding
  }

  /// The state of a run before its first event.
  package var initialState: RunState { RunState(plan: plan, binding: binding) }
}

extension Simulation {
  /// Approves every `confirm`, and answers every `ask` with 1.
  package mutating func answerEverything() {
    options.confirmsAll = "test"
    options.answers = PlanIndex(plan).steps.map {
      PresetAnswer(.every($0.path), text: "1", by: "test")
    }
  }

  /// A run of a `TestRunbook`. On the default fleet every script succeeds at once.
  package init(_ body: String, hosts: Int = 3, fleet: SimulatedFleet = SimulatedFleet()) throws {
    let runbook = try TestRunbook(body, hosts: hosts)
    self.init(runbook.plan, binding: runbook.binding, fleet: fleet)
  }
}
