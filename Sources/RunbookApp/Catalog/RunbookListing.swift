import RunbookCore
import RunbookLanguage
import RunbookReport

/// A runbook as `list --json` and the API describe it.
package enum RunbookListing {
  package static func json(_ name: String, _ file: String, _ result: Compiler.Result) -> String {
    JSONWriter.text {
      $0.fields(
        ("runbook", name), ("file", file), ("title", result.plan?.title),
        ("documentation", result.plan?.documentation),
        ("mistakes", result.diagnostics.count(where: \.isError)),
        ("inputs", (result.plan?.inputs ?? []).map { ListedInput(input: $0) }))
    }
  }

  private struct ListedInput: JSONWritable {
    let input: InputDeclaration

    func write(to json: inout JSONWriter) {
      json.object {
        $0.fields(
          ("name", input.name), ("type", input.type.rawValue),
          ("default", input.defaultValue.map(\.inputText)),
          ("documentation", input.documentation))
      }
    }
  }
}
