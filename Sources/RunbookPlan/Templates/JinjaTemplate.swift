/// `content from template "F"`: a Jinja template with all that it includes, as they were when the runbook was compiled.
package struct JinjaTemplate: Codable, Hashable, Sendable {
  package struct File: Codable, Hashable, Sendable {
    /// As an `include` writes it.
    package var name: String
    /// Relative to the runbook.
    package var path: String
    package var text: String

    package init(name: String, path: String, text: String) {
      self.name = name
      self.path = path
      self.text = text
    }
  }

  /// The template itself comes first.
  package var files: [File]
  /// The variables that it looks up, and those after `with`.
  package var names: [String]
  /// Its attributes and quoted words. After `hostvars` or `groups`, they name variables and groups.
  package var keys: [String]
  /// The runbook's values among all these. As a string, so that they count wherever a step's strings do.
  package var values: Template

  package init(files: [File], names: [String], keys: [String], values: Template) {
    self.files = files
    self.names = names
    self.keys = keys
    self.values = values
  }

  /// The names through which a template reaches variables that it does not look up directly.
  package static let indirections: Set<String> = ["hostvars", "vars", "groups"]
  /// The names through which a template sees other hosts than its own.
  package static let viewsOfFleet: Set<String> = [
    "hostvars", "groups", "ansible_play_hosts", "ansible_play_hosts_all",
  ]

  /// All its text, with a heading for each file.
  var source: String {
    files.map { "from template \($0.path):\n\($0.text)" }.joined(separator: "\n")
  }
}

extension JinjaTemplate.File: JSONWritable {
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("name", name), ("path", path), ("text", text)) }
  }
}

extension Step {
  package var jinjaTemplate: JinjaTemplate? {
    if case .write(_, .jinja(let template), _, _)? = action { template } else { nil }
  }
}
