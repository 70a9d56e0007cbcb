/// What Jinja2's parser finds in the files of a template.
package struct JinjaOutline: Sendable {
  /// An `include`, `import` or `extends`.
  package struct Include: Sendable {
    /// The first of these that exists is used.
    package var choices: [String]
    /// `ignore missing`
    package var isOptional: Bool
    package var file: String
    package var line: Int

    package init(choices: [String], isOptional: Bool, file: String, line: Int) {
      self.choices = choices
      self.isOptional = isOptional
      self.file = file
      self.line = line
    }
  }

  package typealias Reader = ([JinjaTemplate.File]) -> Result<JinjaOutline, TemplateProblem>

  /// See `JinjaTemplate.names` and `JinjaTemplate.keys`.
  package var names: [String]
  package var keys: [String]
  package var includes: [Include]

  package init(names: [String], keys: [String], includes: [Include]) {
    self.names = names
    self.keys = keys
    self.includes = includes
  }
}

/// Why a template can't be parsed or rendered.
package enum TemplateProblem: Error, Hashable, Sendable {
  /// - Parameter file: relative to the runbook.
  case mistake(String, file: String, line: Int)
  /// Jinja2 can't be run on this machine.
  case unavailable(String)

  package static let installation: String =
    "install Jinja2 3 on this machine: the package python3-jinja2, or `pip install jinja2`"

  package var text: String {
    switch self {
    case .mistake(let problem, let file, let line): "\(file):\(line): \(problem)"
    case .unavailable(let reason):
      "the template can't be rendered, since \(reason); \(Self.installation)"
    }
  }
}
