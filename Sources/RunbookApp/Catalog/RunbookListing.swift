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

  /// - Parameter isForGuest: credentials in the defaults are masked.
  package init(_ name: String, _ file: String, _ result: Compiler.Result, isForGuest: Bool) {
    (runbook, self.file) = (name, file)
    (title, documentation) = (result.plan?.title, result.plan?.documentation)
    mistakes = result.diagnostics.count(where: \.isError)
    inputs = (result.plan?.inputs(forGuest: isForGuest) ?? []).map {
      Input(
        name: $0.name, type: $0.type.rawValue, default: $0.defaultValue.map(\.inputText),
        documentation: $0.documentation, choices: $0.constraint?.choices,
        pattern: $0.constraint?.pattern,
        least: $0.constraint?.least?.inputText, most: $0.constraint?.most?.inputText,
        access: $0.constraint?.access)
    }
  }
}

extension Plan {
  package func inputs(forGuest isForGuest: Bool) -> [InputDeclaration] {
    guard isForGuest else { return inputs }
    let mask: CredentialMask = CredentialMask(defaultsOf: self)
    return inputs.map { input in
      var shown: InputDeclaration = input
      shown.defaultValue = input.defaultValue.map { mask($0) }
      return shown
    }
  }
}
