/// The part of the inventory that a run's templates can read. It is stored with the run, and `--limit` takes nothing from it.
package struct TemplateInventory: Codable, Hashable, Sendable {
  package struct Row: Codable, Hashable, Sendable {
    package var host: String
    /// For each variable, the position of its value in `values`.
    package var variables: [String: Int]

    package init(host: String, variables: [String: Int]) {
      self.host = host
      self.variables = variables
    }
  }

  package struct Group: Codable, Hashable, Sendable {
    package var name: String
    package var hosts: [String]

    package init(name: String, hosts: [String]) {
      self.name = name
      self.hosts = hosts
    }
  }

  package var rows: [Row] = []
  /// Each distinct value once, as JSON, since the hosts of a group share most of theirs. A string may be a template
  /// itself, unless it is wrapped in `{"__ansible_unsafe": …}`. In the place of a credential stands `{"__refused": REASON}`.
  package var values: [String] = []
  /// Empty unless a template looks at other hosts.
  package var groups: [Group] = []
  /// For each variable whose value is a template, the words in it.
  package var references: [String: [String]] = [:]
  /// The variables that are not stored, because no template names them.
  package var omitted: [String] = []

  package init() {}

  /// All names that the template may look up, also through the variables that it reads.
  package func names(readBy template: JinjaTemplate) -> Set<String> {
    var found: Set<String> = []
    var waiting: [String] = template.names
    while let name = waiting.popLast() {
      guard found.insert(name).inserted else { continue }
      waiting += references[name] ?? []
      if JinjaTemplate.indirections.contains(name) { waiting += template.keys }
    }
    return found
  }

  /// The JSON of those of the row's variables that have one of the names.
  package func variables(of row: Row, among names: Set<String>) -> [String: String] {
    row.variables.filter { names.contains($0.key) && values.indices.contains($0.value) }.mapValues {
      values[$0]
    }
  }

  /// Replaces every value that is just one of these texts.
  package mutating func replace(_ texts: [String: String]) {
    let pairs: [String: String] = Dictionary(
      uniqueKeysWithValues: texts.map { (Self.text(of: .string($0)), Self.text(of: .string($1))) })
    values = values.map { pairs[$0] ?? $0 }
  }

  package static func text(of value: JSON) -> String {
    var json: JSONWriter = JSONWriter()
    value.write(to: &json)
    return String(decoding: json.bytes, as: UTF8.self)
  }
}
