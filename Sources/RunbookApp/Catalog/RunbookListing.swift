import RunbookCore
import RunbookLanguage
import RunbookReport

/// A runbook as `list --json` and the API describe it.
package struct RunbookListing: JSONRecord {
  private struct Input: Encodable {
    let name: String
    let type: String
    let `default`: String?
    let documentation: String?
    let choices: [String]?
    let pattern: String?
    let least: String?
    let most: String?
    let access: InputConstraint.Access?
  }

  private let runbook: String
  private let file: String
  private let title: String?
  private let documentation: String?
  private let mistakes: Int
  private let inputs: [Input]
  /// In the API: those in which it is offered to the caller.
  package var environments: [String]?

  package init(_ name: String, _ file: String, _ result: Compiler.Result) {
    (runbook, self.file) = (name, file)
    (title, documentation) = (result.plan?.title, result.plan?.documentation)
    mistakes = result.diagnostics.count(where: \.isError)
    inputs = (result.plan?.inputs ?? []).map {
      Input(
        name: $0.name, type: $0.type.rawValue, default: $0.defaultValue.map(\.inputText),
        documentation: $0.documentation, choices: $0.constraint?.choices,
        pattern: $0.constraint?.pattern,
        least: $0.constraint?.least?.inputText, most: $0.constraint?.most?.inputText,
        access: $0.constraint?.access)
    }
  }
}
