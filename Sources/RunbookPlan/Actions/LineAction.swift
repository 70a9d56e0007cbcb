/// `write "PATH" { line … no line … }`
struct LineAction: ActionKind {
  private static let library: [[UInt8]] = FileDestination.library + [Resource.line]

  let edits: [LineEdit]
  let destination: FileDestination

  private var isOneLine: Bool { edits.count == 1 && !edits[0].isRemoval }
  private var verb: String { isOneLine ? "set a line of " : "edit " }

  var name: String { "write" }
  var source: String {
    ([destination.path.source] + edits.map(\.source) + destination.options).joined(separator: "\n")
  }
  var line: String { verb + destination.path.source }
  var deed: String? { isOneLine ? "sets a line of a file" : "edits a file" }
  var templates: [Template] {
    [destination.path]
      + edits.flatMap { [$0.text, $0.pattern, $0.section, $0.before] }.compactMap(\.self)
  }
  var file: Template? { destination.path }

  var script: ActionProgram? { .builtIn("reprise_set_line", library: Self.library) }

  func values(_ context: ActionContext) -> [String: String] {
    var values = destination.values(context, restriction: "")
    let fields: [String] = edits.flatMap { edit in
      let verb: String =
        edit.isRemoval ? "remove" : edit.before.map { "set " + context.text($0) } ?? "set"
      return [verb, edit.section.map { "[" + context.text($0) } ?? ""]
        + [edit.pattern, edit.text].map { $0.map(context.text) ?? "" }
    }
    values["reprise_edits"] = fields.joined(separator: "\n")
    if edits.contains(where: { $0.creates == true }) { values["reprise_creates"] = "yes" }
    values["reprise_edit_count"] = String(edits.count)
    return values
  }

  func forecast(_ text: (Template) -> String) -> String? { verb + text(destination.path) }

  func preview(hasLocalText: Bool) -> ActionProgram? {
    .builtIn("reprise_foresee", library: Self.library + [Resource.difference])
  }
  var rollback: BuiltInRollback? { FileDestination.rollback }
}
