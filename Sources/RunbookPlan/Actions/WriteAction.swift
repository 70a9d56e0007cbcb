/// `write "PATH" { content … }`
struct WriteAction: ActionKind {
  let content: Action.Content
  let destination: FileDestination

  var name: String { "write" }
  var source: String {
    let text: String =
      switch content {
      case .code(let code): code.text
      case .text(let text): text.source
      case .jinja(let template): template.source
      }
    return ([destination.path.source, text] + destination.options).joined(separator: "\n")
  }
  var line: String { "write " + destination.path.source }
  var deed: String? { "writes a file" }
  var code: Code? { if case .code(let code) = content { code } else { nil } }
  var templates: [Template] {
    switch content {
    case .code: [destination.path]
    case .text(let text): [destination.path, text]
    case .jinja(let template): [destination.path, template.values]
    }
  }
  var contentNames: Code? {
    guard let names = templates.dropFirst().first?.names.unlessEmpty else { return nil }
    return Code(
      text: names.joined(separator: " "), isShell: false,
      origin: Origin(file: "", line: 0, column: 0))
  }
  var file: Template? { destination.path }

  var script: ActionProgram? {
    .builtIn("reprise_write", library: FileDestination.library, content: content)
  }

  func values(_ context: ActionContext) -> [String: String] {
    let hasSecret = (code ?? contentNames).map(context.mentionsSecret) ?? false
    let inherited = context.sourceMode.map {
      FileDestination.restriction(by: hasSecret ? $0 & 0o770 : $0)
    }
    var values = destination.values(context, restriction: inherited ?? (hasSecret ? "o-rwx" : ""))
    if inherited != nil { values["reprise_local"] = "its source" }
    if code != nil { values["reprise_is_printed"] = "yes" }
    if case .text(let template) = content, !hasSecret {
      values["reprise_content"] = context.text(template)
    }
    return values
  }

  func forecast(_ text: (Template) -> String) -> String? { "write " + text(destination.path) }
  func preview(hasLocalText: Bool) -> ActionProgram? { FileDestination.preview(of: content) }
  var retryGuard: ActionProgram? { FileDestination.retryGuard }
  var rollback: BuiltInRollback? { FileDestination.rollback }
}
