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
  private var credentials: InventoryCredentials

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
    credentials = InventoryCredentials(vaulted: inventory.vaultedVariables)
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

  static func wordsInExpressions(of text: String) -> [String] {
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
      known = credentials.sources
      for name in names {
        safe[name] = Dictionary(
          uniqueKeysWithValues: values(of: name).map { value in
            (
              value,
              TemplateInventory.text(of: credentials.removed(from: value, of: name))
            )
          })
      }
    } while known != credentials.sources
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
}
