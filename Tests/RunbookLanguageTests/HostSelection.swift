import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// What a filter selects from an inventory.
struct HostSelection {
  var binding: Binding?
  var diagnostics: [Diagnostic]

  var names: [String]? { binding?.groups["g"] }
  var codes: [DiagnosticCode] { diagnostics.map(\.code) }
  var messages: String { DiagnosticRenderer.render(diagnostics) }
  var logins: [String]? {
    binding?.hosts.map { "\($0.user ?? "-") \($0.address) \($0.port?.description ?? "-")" }
  }

  init(
    _ content: some Sequence<UInt8>, where filter: String = #"name != """#,
    body: String = "step s on g { check `true` }", inputs: [String: String] = [:]
  ) throws {
    let text = "runbook r {\ninventory \"hosts\"\nhosts g where \(filter)\n\(body)\n}\n"
    let result = Compiler.compile(file: SourceFile(name: "r.runbook", text: text))
    let plan = try #require(result.plan, "\(DiagnosticRenderer.render(result.diagnostics))")
    let (inventory, problems) = Inventory.parse(
      SourceFile(name: "hosts", bytes: Array(content)), declaration: try #require(plan.inventory))
    diagnostics = problems
    if problems.contains(where: \.isError) { return }
    let bound = Binder.bind(plan, inventory: inventory, inputs: inputs, sources: result.sources)
    binding = bound.binding
    diagnostics += bound.diagnostics
  }
}
