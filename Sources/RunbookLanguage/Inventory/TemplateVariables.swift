import RunbookPlan

/// Picks from an inventory what the plan's templates can read, since that is stored with the run.
///
/// A variable is stored only if a template names it, directly or through other variables. A credential is never stored.
/// A template that uses one fails, and is told to take it from a `secret`.
struct TemplateVariables {
  private let inventory: Inventory
  private let groups: [TemplateInventory.Group]
  private var stored: TemplateInventory = TemplateInventory()
  private var rows: [(name: String, variables: [String: JSON], isSelected: Bool)] = []
  /// The variables that come from a vault, and the variables or keys whose value a credential passes on.
  private var credentials: Set<String>

  /// - Parameters:
  ///   - selected: the positions of the rows that the plan's groups have.
  ///   - declared: those groups, with their hosts.
  static func of(
    _ inventory: Inventory, for plan: Plan, selected: Set<Int>, declared: [TemplateInventory.Group]
  ) -> TemplateInventory? {
    var templates: [(template: JinjaTemplate, table: NameTable)] = []
    plan.forEachStep { step in
      if let template = step.jinjaTemplate {
        templates.append((template, plan.environments[step.environment]))
      }
    }
    if templates.isEmpty { return nil }
    var variables: TemplateVariables = TemplateVariables(inventory, selected, declared)
    let names: Set<String> = templates.reduce(into: []) {
      $0.formUnion(variables.names(readBy: $1.template, $1.table))
    }
    variables.forgetQuotedWords(besides: templates.flatMap(\.table.meanings.keys))
    return variables.store(names)
  }

  private init(_ inventory: Inventory, _ selected: Set<Int>, _ declared: [TemplateInventory.Group])
  {
    self.inventory = inventory
    credentials = inventory.vaultedVariables
    let own: [TemplateInventory.Group]? = Self.ansibleGroups(of: inventory)
    var seen: Set<String> = []
    let named: [Int] = inventory.rows.indices.filter {
      !inventory.rows[$0].host.name.isEmpty && seen.insert(inventory.rows[$0].host.name).inserted
    }
    let all: TemplateInventory.Group = .init(
      name: "all", hosts: named.map { inventory.rows[$0].host.name })
    seen = []
    groups = ([all] + (own ?? []) + declared).filter { seen.insert($0.name).inserted }
    var memberships: [String: Set<String>] = [:]
    for group in own ?? declared where group.name != "all" {
      for host in group.hosts { memberships[host, default: []].insert(group.name) }
    }
    for position in named {
      let row: Inventory.Row = inventory.rows[position]
      var variables: [String: JSON] = row.ansibleVariables ?? Self.variables(ofTable: row.host)
      if variables["ansible_managed"] == nil {
        variables["ansible_managed"] = inventory.managedText
      }
      variables["group_names"] = .array(
        memberships[row.host.name, default: []].sorted().map(JSON.string))
      rows.append((row.host.name, variables, selected.contains(position)))
    }
  }

  private static func ansibleGroups(of inventory: Inventory) -> [TemplateInventory.Group]? {
    guard let groups = inventory.ansibleGroups else { return nil }
    let names: [String: String] = Dictionary(inventory.rows.map { ($0.ansibleName, $0.host.name) })
    { first, _ in first }
    return groups.names.map {
      TemplateInventory.Group(name: $0, hosts: groups.hosts(of: $0).compactMap { names[$0] })
    }
  }

  /// A cell is data, even if it looks like a template.
  private static func variables(ofTable host: Host) -> [String: JSON] {
    func literal(_ text: String) -> JSON {
      text.contains("{") ? ["__ansible_unsafe": .string(text)] : .string(text)
    }
    var variables: [String: JSON] = host.columns.mapValues(literal)
    variables["ansible_host"] = literal(host.address)
    if let user = host.user { variables["ansible_user"] = literal(user) }
    if let port = host.port { variables["ansible_port"] = .int(port) }
    return variables
  }

  // MARK: - What is read

  /// The runbook's values hide variables of the same name, so those are left out. An output does so only on its own hosts.
  private mutating func names(readBy template: JinjaTemplate, _ table: NameTable) -> Set<String> {
    var examined: Set<String> = []
    while true {
      let names: Set<String> = stored.names(readBy: template).filter { name in
        switch table.meanings[name] {
        case .group?, nil: true
        case .output(let output)?: output.isByHost
        default: false
        }
      }
      if names == examined { return names }
      for name in names.subtracting(examined) {
        let texts: [String] = values(of: name).flatMap(Self.templates)
        if !texts.isEmpty {
          stored.references[name] = Set(texts.flatMap(Self.wordsInExpressions)).sorted()
        }
      }
      examined = names
    }
  }

  /// Keeps only the references that name something. Any other word may be the password in `{{ a | default("…") }}`.
  private mutating func forgetQuotedWords(besides values: [String]) {
    var known: Set<String> = JinjaTemplate.indirections.union(JinjaTemplate.viewsOfFleet).union(
      values)
    for row in rows { known.formUnion(row.variables.keys) }
    stored.references = stored.references.mapValues { $0.filter(known.contains) }
  }

  private func values(of name: String) -> Set<JSON> {
    Set(rows.lazy.compactMap { $0.variables[name] })
  }

  private static func templates(in value: JSON) -> [String] {
    switch value {
    case .string(let text): isTemplate(text) ? [text] : []
    case .array(let elements): elements.flatMap(templates)
    case .object(let members):
      value["__ansible_unsafe"] == nil ? members.flatMap { templates(in: $0.value) } : []
    case .null, .bool, .int, .number: []
    }
  }

  private static func isTemplate(_ text: String) -> Bool {
    text.contains("{{") || text.contains("{%")
  }

  private static func wordsInExpressions(of text: String) -> [String] {
    let words: [String] = text.matches(of: /(?s)\{[{%].*?[%}]\}(?!\})/).flatMap {
      SecretFlow.words(of: String($0.0))
    }
    return words + text.matches(of: /ansible_facts[.\['"]+(\w+)/).map { "ansible_" + $0.1 }
  }

  // MARK: - What is stored

  private mutating func store(_ names: Set<String>) -> TemplateInventory {
    let seesFleet: Bool = !names.isDisjoint(with: JinjaTemplate.viewsOfFleet)
    var safe: [String: [JSON: String]] = [:]
    var known: Set<String>
    repeat {
      known = credentials
      for name in names {
        safe[name] = Dictionary(
          uniqueKeysWithValues: values(of: name).map { value in
            (
              value,
              TemplateInventory.text(
                of: withoutCredentials(value, at: name, isCredential: isCredential(name)))
            )
          })
      }
    } while known != credentials
    var positions: [String: Int] = [:]
    var omitted: Set<String> = []
    for row in rows where seesFleet || row.isSelected {
      var variables: [String: Int] = [:]
      for (name, value) in row.variables.filter({ names.contains($0.key) }).sorted(by: {
        $0.key < $1.key
      }) {
        guard let text = safe[name]?[value] else { continue }
        if positions[text] == nil {
          positions[text] = stored.values.count
          stored.values.append(text)
        }
        variables[name] = positions[text]
      }
      omitted.formUnion(row.variables.keys)
      stored.rows.append(TemplateInventory.Row(host: row.name, variables: variables))
    }
    if !names.isDisjoint(with: JinjaTemplate.indirections) {
      stored.omitted = omitted.subtracting(names).sorted()
    }
    if seesFleet { stored.groups = groups }
    return stored
  }

  private func isCredential(_ name: String) -> Bool {
    credentials.contains(name) || Inventory.namesCredential(name)
  }

  /// - Parameter path: the variable and the keys that lead to the value.
  private mutating func withoutCredentials(_ value: JSON, at path: String, isCredential: Bool)
    -> JSON
  {
    if value["__ansible_vault"] != nil {
      return Self.refusal(at: path, "is encrypted with Ansible Vault")
    }
    if let text = value.text ?? value["__ansible_unsafe"]?.text {
      guard isCredential && Self.mayBeSecret(text, at: path) || Self.hasPassword(inURL: text) else {
        return value
      }
      if case .string = value, isCredential, Self.isTemplate(text) {
        credentials.formUnion(Self.sources(of: text))
        if Self.onlyPassesOn(text) { return value }
      }
      let isVaulted: Bool = inventory.vaultedVariables.contains(String(path.prefix { $0 != "." }))
      return Self.refusal(at: path, isVaulted ? "comes from a vault" : "holds a credential")
    }
    switch value {
    case .array(let elements):
      return .array(elements.map { withoutCredentials($0, at: path, isCredential: isCredential) })
    case .object(let members):
      return .object(
        members.map { member in
          let inner: String = path + "." + member.key
          let isInner: Bool =
            isCredential || credentials.contains(inner)
            || Inventory.namesCredential(Inventory.cleaned(member.key))
          return JSON.Member(
            key: member.key,
            value: withoutCredentials(member.value, at: inner, isCredential: isInner))
        })
    default: return value
    }
  }

  /// False for a setting such as `PermitEmptyPasswords: no`, and for the path of a key's file.
  private static func mayBeSecret(_ text: String, at path: String) -> Bool {
    text.utf8.count >= Limits.leastSecretBytes && !["true", "false"].contains(text.lowercased())
      && !(path.hasSuffix("private_key")
        && text.wholeMatch(of: #/(?:\{\{[^}]*\}\})?/[^\n]*/#) != nil)
  }

  private static func hasPassword(inURL text: String) -> Bool {
    text.contains("://") && text.contains(#/://[^/?#\s:]*:[^/?#\s{}]+@/#)
  }

  /// The variables, or their keys, whose value the expressions pass on: `a.b` and `c` in `{{ a.b | default(c) }}`.
  private static func sources(of text: String) -> [String] {
    text.matches(of: /(?:\{\{-?|\|\s*d(?:efault)?\()\s*([\w.]+)/).map { String($0.1) }
  }

  /// Whether the text is one expression that spells out no value of its own.
  private static func onlyPassesOn(_ text: String) -> Bool {
    text.wholeMatch(of: /\{\{\s*[A-Za-z_][^{}]*\}\}\s*/) != nil
      && !text.contains(/(?:\bd(?:efault)?\(|else|or|~|\+)\s*["'][^"']{4}/)
  }

  private static func refusal(at path: String, _ reason: String) -> JSON {
    let advice: String =
      path.contains(".")
      ? "write `{{ NAME }}` there, declare `secret NAME`, and add `with NAME` to the `content`"
      : "declare `secret \(path)` in the runbook"
    return [
      "__refused": .string(
        "the inventory's `\(path)` \(reason), so it is not stored with the run: \(advice)")
    ]
  }
}
