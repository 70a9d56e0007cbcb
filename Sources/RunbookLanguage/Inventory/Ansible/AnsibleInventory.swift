import RunbookPlan

/// An inventory in the JSON that `ansible-inventory --list` prints.
///
/// Its columns are the variables of the hosts, `name`, and `groups`: the names of the groups that a
/// host is in, directly or through their children, so that `where "db" in groups` works.
enum AnsibleInventory {
  static func parse(
    _ file: SourceFile, declaration: InventoryDeclaration
  ) -> (inventory: Inventory?, diagnostics: [Diagnostic]) {
    let root: JSON
    do {
      root = try JSONReader.parse(file.bytes)
    } catch {
      let offset = (error as? JSONSyntaxError)?.offset ?? 0
      let summary: String =
        (error as? JSONSyntaxError)?.reason == JSONSyntaxError.tooDeep
        ? "this JSON is nested more than \(Limits.nestingDepth) levels deep" : "this is not JSON"
      return (nil, [unreadable(file, summary, at: min(offset, file.bytes.count - 1))])
    }
    guard case .object(let members) = root else {
      return (nil, [unreadable(file, "expected a JSON object")])
    }
    // Ansible's YAML layout, written as JSON.
    if members.contains(where: { ($0.value["hosts"] ?? $0.value["children"])?.members != nil }) {
      return (nil, [AnsibleOutline.refusal(of: file) ?? AnsibleSource.notRun(on: file)])
    }
    guard let groups = AnsibleGroups(members) else { return (nil, [tooDeep(file)]) }
    var reading = inventory(file, groups, root["_meta"]?["hostvars"]?.members ?? [:], declaration)
    reading.inventory?.vaultedVariables = Set(
      (root["_meta"]?["vaulted"]?.elements ?? []).compactMap(\.text))
    reading.inventory?.managedText = root["_meta"]?["managed"]
    return reading
  }

  private static func inventory(
    _ file: SourceFile, _ groups: AnsibleGroups, _ hostVariables: [String: JSON],
    _ declaration: InventoryDeclaration
  ) -> (inventory: Inventory?, diagnostics: [Diagnostic]) {
    let ungrouped = hostVariables.keys.filter { groups.direct[$0] == nil }.sorted()
    var inventory = Inventory(file: file, columns: [], ansibleGroups: groups)
    var columns: Set<String> = []
    var rules = HostRules(file, isQuoted: false)
    var inheritedCount = 0
    for name in groups.hosts(of: "all") + ungrouped {
      let membership = groups.withAncestors(groups.direct[name] ?? [])
      let inherited = groups.variables(of: membership)
      inheritedCount += membership.count + inherited.count
      guard inheritedCount <= Limits.inheritedItems else {
        let summary = "the hosts inherit more than \(Limits.inheritedItems) groups and variables"
        return (nil, [tooLarge(file, summary)])
      }
      let merged = inherited.merging(hostVariables[name]?.members ?? [:]) { $1 }
      let contested: [String] = groups.isExport ? groups.contestedVariables(of: membership) : []
      let variables = AnsibleVariables(
        merged, of: name, contested: Set(contested.filter { hostVariables[name]?[$0] == nil }))
      let row = row(name, variables, membership, declaration, &rules)
      columns.formUnion(row.host.columns.keys)
      columns.formUnion(row.obstacles.keys)
      inventory.rows.append(row)
    }
    if inventory.rows.isEmpty { return (nil, [unreadable(file, "this inventory lists no hosts")]) }
    // Ansible has decrypted any vault files, and an export does not say which variables came from them.
    inventory.privateColumns = columns.subtracting(["name", "groups"])
    inventory.columns = columns.sorted()
    let declared = [
      declaration.nameColumn, declaration.addressColumn, declaration.userColumn,
      declaration.portColumn,
    ]
    let place = Place(file, SourceRange(0, 0), isQuoted: false)
    let diagnostics = declared.compactMap(\.self).filter { !columns.contains($0) }.map { column in
      Diagnostic(
        .inventoryHeader, "no host has a variable `\(column)`, which `inventory` names", at: place,
        help: Suggestion.help(for: column, among: inventory.columns)
          ?? "name a variable of the hosts, or leave it out")
    }
    inventory.knowsHosts = diagnostics.isEmpty
    RouteReader.apply(to: &inventory)
    return (inventory, diagnostics)
  }

  private static func row(
    _ name: String, _ variables: AnsibleVariables, _ membership: [String],
    _ declaration: InventoryDeclaration, _ rules: inout HostRules
  ) -> Inventory.Row {
    var values = variables.columns
    var obstacles = variables.obstacles
    values["groups"] = membership.sorted().joined(separator: " ")
    obstacles["groups"] = nil
    values["name"] = values["name"] ?? name
    // As in Ansible's ssh plugin, the more specific variable wins.
    func column(_ role: String) -> String? {
      ["ansible_ssh_" + role, "ansible_" + role].first { values[$0] != nil || obstacles[$0] != nil }
    }
    let address = declaration.addressColumn ?? column("host")
    let user = declaration.userColumn ?? column("user")
    let port = declaration.portColumn ?? column("port")
    let target = HostAddress.withoutPrefixLength(address.map { values[$0] ?? "" } ?? name)
    let login = AnsibleLogin(
      variables, address: target, user: user.flatMap { values[$0] },
      port: port.flatMap { values[$0] })
    let portText = login.port ?? ""
    let host = Host(
      name: declaration.nameColumn.map { values[$0] ?? "" } ?? name,
      address: target, user: login.user, port: HostRules.port(portText), columns: values,
      identityFile: column("private_key_file").flatMap { values[$0] },
      sshOptions: login.options.isEmpty ? nil : login.options)
    // The JSON has no line per host, so diagnostics point to the start of the file.
    let range = SourceRange(0, 0)
    var problem = rules.problem(host, port: portText, at: range)
    if let (variable, reason) = login.problem {
      problem = Diagnostic(
        .unusableVariable, "`\(variable)` of host `\(name)` \(reason)",
        at: Place(rules.file, range, isQuoted: false),
        help: "configure the host in ~/.ssh/config, then remove the variable or override it with "
          + "`\(AnsibleLogin.replacement)=\"\"`")
    }
    let connection: String? = values["reprise_connection"] == nil ? "ansible_connection" : nil
    let contested: [String?] = [column("private_key_file"), connection].filter { column in
      column.flatMap { obstacles[$0] } == .contested
    }
    for case let column? in [declaration.nameColumn, address, user, port] + contested {
      guard let obstacle = obstacles[column] else { continue }
      problem = Diagnostic(
        .unusableVariable, "`\(column)` of host `\(name)` is \(obstacle.rawValue)",
        at: Place(rules.file, range, isQuoted: false),
        help: obstacle == .contested ? obstacle.help : "give the variable a plain value")
    }
    return Inventory.Row(
      host: host, range: range, problem: problem, ansibleName: name, obstacles: obstacles,
      lists: variables.lists.union(["groups"]), ansibleVariables: variables.forTemplates)
  }

  static func tooDeep(_ file: SourceFile) -> Diagnostic {
    tooLarge(file, "groups form a cycle, or are nested more than \(Limits.groupDepth) deep")
  }

  private static func tooLarge(_ file: SourceFile, _ summary: String) -> Diagnostic {
    Diagnostic(
      .inventoryFormat, summary, at: Place(file, SourceRange(0, 0), isQuoted: false),
      help: "simplify the `children` of the groups")
  }

  private static func unreadable(
    _ file: SourceFile, _ summary: String, at offset: Int? = nil
  ) -> Diagnostic {
    let range = offset.map { SourceRange($0, $0 + 1) } ?? SourceRange(0, 0)
    return Diagnostic(
      .inventoryFormat, summary, at: Place(file, range, isQuoted: false),
      help: "write what `ansible-inventory --list` prints into the file")
  }
}
