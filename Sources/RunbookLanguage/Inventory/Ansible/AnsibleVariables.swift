import RunbookPlan

/// Turns the variables of one Ansible host into columns.
struct AnsibleVariables {
  /// Why a variable can't be compared or read. The raw value completes "it is …".
  enum Obstacle: String, Error {
    case template = "a template that only Ansible can resolve"
    case structure = "neither text nor a list of words"
    case encrypted = "encrypted with Ansible Vault"
    case masked = "masked by Ansible, since it contains a value of a vault"
    case password = "a password, which is never stored"
    case contested = "set by several groups, and `--export` drops the precedence of group_vars/"
    case ambiguous = "the name of several variables with different values"

    var help: String {
      switch self {
      case .template, .structure: "give the variable a plain value, or use another one"
      case .encrypted, .password: "declare it as a `secret` instead"
      case .masked: "export the inventory with `--output FILE`, which masks nothing"
      case .contested: "use `ansible-inventory --list` without `--export`"
      case .ambiguous: "upper case and special characters make no difference; rename all but one"
      }
    }
  }

  private(set) var columns: [String: String] = [:]
  private(set) var obstacles: [String: Obstacle] = [:]
  private(set) var lists: Set<String> = []

  private let host: String
  private let variables: [String: JSON]
  private let contested: Set<String>
  private var passwords: Set<String> = []
  /// References that one variable may still follow. Ends cycles and exponential growth.
  private var budget: Int = 0

  /// - Parameter contested: the variables to which Ansible may give another value.
  init(_ variables: [String: JSON], of host: String, contested: Set<String>) {
    self.contested = contested
    self.host = host
    self.variables = variables
    findPasswords()
    for (key, value) in variables.sorted(by: { $0.key < $1.key })
    where value != .null || contested.contains(key) {
      let column = Inventory.cleaned(key)
      // If both `Role` and `role` exist, the runbook has named the second.
      if key != column, (variables[column] ?? .null) != .null { continue }
      budget = Limits.templateReferences
      do throws(Obstacle) {
        if passwords.contains(key) { throw .password }
        if contested.contains(key) { throw .contested }
        let text = try text(of: value)
        if let other = columns.updateValue(text, forKey: column), other != text { throw .ambiguous }
        if value.elements != nil { lists.insert(column) }
      } catch {
        obstacles[column] = error
        if error == .template { columns[column] = value.text }
      }
    }
  }

  /// The variables as they are, but with a refusal in the place of each whose value is uncertain.
  var forTemplates: [String: JSON] {
    contested.reduce(into: variables) { variables, name in
      variables[name] = [
        "__refused": .string(
          "`\(name)` is \(Obstacle.contested.rawValue): \(Obstacle.contested.help)")
      ]
    }
  }

  /// Ansible's own password variables, and the variables that they are plain aliases of.
  private mutating func findPasswords() {
    var waiting = variables.keys.filter { $0.hasPrefix("ansible_") && CredentialName.fits($0) }
    while let name = waiting.popLast() {
      guard passwords.insert(name).inserted, let text = variables[name]?.text else { continue }
      for rest in text.split(separator: "{{", omittingEmptySubsequences: false).dropFirst() {
        let word = rest.drop(while: \.isWhitespace).prefix { !" |}[.(".contains($0) }
        waiting.append(String(word))
      }
    }
  }

  private mutating func text(of value: JSON) throws(Obstacle) -> String {
    if (value["__ansible_unsafe"] ?? value).text?.contains(AnsibleSource.mask) == true {
      throw .masked
    }
    if let literal = value["__ansible_unsafe"]?.text { return literal }
    if value["__ansible_vault"] != nil { throw .encrypted }
    if let text = value.text { return try resolved(text) }
    guard let elements = value.elements else { throw .structure }
    var words: [String] = []
    for element in elements { words.append(try text(of: element)) }
    if words.joined().contains(where: \.isWhitespace) { throw .structure }
    return words.joined(separator: " ")
  }

  /// Substitutes `{{ variable }}`. Any other Jinja is an obstacle.
  private mutating func resolved(_ text: String) throws(Obstacle) -> String {
    guard text.utf8.contains(UInt8(ascii: "{")) else { return text }
    if text.contains("{%") || text.contains("{#") { throw .template }
    var result = ""
    var rest = text[...]
    while let open = rest.firstRange(of: "{{") {
      guard let close = rest[open.upperBound...].firstRange(of: "}}") else { throw .template }
      result += rest[..<open.lowerBound]
      result += try reference(SavedText.trimmed(String(rest[open.upperBound..<close.lowerBound])))
      if result.utf8.count > Limits.valueBytes { throw .template }
      rest = rest[close.upperBound...]
    }
    return result + rest
  }

  private mutating func reference(_ name: String) throws(Obstacle) -> String {
    if name == "inventory_hostname" { return host }
    budget -= 1
    guard budget >= 0, let value = variables[name], value.elements == nil else { throw .template }
    if passwords.contains(name) || CredentialName.fits(name) { throw .password }
    if contested.contains(name) { throw .contested }
    return try text(of: value)
  }
}
