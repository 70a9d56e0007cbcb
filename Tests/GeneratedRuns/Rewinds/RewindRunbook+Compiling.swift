import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookLanguage

extension RewindRunbook {
  /// - Parameter inputs: those that the runbook does not declare are ignored.
  func compile(_ files: [String: String], inputs: [String: String]) throws -> (
    plan: Plan, binding: Binding
  ) {
    func file(_ name: String) -> SourceFile { SourceFile(name: name, text: files[name] ?? "") }
    let compiled = Compiler.compile(
      file: file("\(Self.name).runbook"), site: file("site.runbook"),
      parts: { file("parts/\($0).runbook") })
    guard let plan = compiled.plan, let declaration = plan.inventory else {
      throw TestFailure(DiagnosticRenderer.render(compiled.diagnostics) + text)
    }
    let bound = Binder.bind(
      plan, inventory: Inventory.parse(file("hosts.tsv"), declaration: declaration).inventory,
      inputs: inputs.filter { name, _ in plan.inputs.contains { $0.name == name } },
      sources: compiled.sources)
    guard let binding = bound.binding else {
      throw TestFailure(DiagnosticRenderer.render(bound.diagnostics) + text)
    }
    return (plan, limit.isEmpty ? binding : binding.limited(to: Set(limit)))
  }
}
