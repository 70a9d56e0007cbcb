/// `write "PATH" { line "TEXT" [matching "REGEX"] }`
struct LineAction: ActionKind {
  private static let library: [[UInt8]] = FileDestination.library + [PackageResources.line_sh]

  let text: Template
  let pattern: Template?
  let destination: FileDestination

  var name: String { "write" }
  var source: String {
    let line = "line " + text.source + (pattern.map { " matching " + $0.source } ?? "")
    return ([destination.path.source, line] + destination.options).joined(separator: "\n")
  }
  var line: String { "set a line of " + destination.path.source }
  var deed: String? { "sets a line of a file" }
  var templates: [Template] { [destination.path, text] + [pattern].compactMap(\.self) }
  var file: Template? { destination.path }

  var script: ActionProgram? { .builtIn("reprise_set_line", library: Self.library) }

  func values(_ context: ActionContext) -> [String: String] {
    var values = destination.values(context, restriction: "")
    values["reprise_line"] = context.text(text)
    values["reprise_pattern"] = pattern.map(context.text) ?? ""
    return values
  }

  func forecast(_ text: (Template) -> String) -> String? {
    "set a line of " + text(destination.path)
  }

  func preview(hasLocalText: Bool) -> ActionProgram? {
    .builtIn("reprise_foresee", library: Self.library + [PackageResources.difference_sh])
  }
  var rollback: BuiltInRollback? { FileDestination.rollback }
  var recovery: RecoveryRule { .undoableAtAnyPoint }
}
