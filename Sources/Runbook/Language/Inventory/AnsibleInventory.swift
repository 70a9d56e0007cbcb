/// An inventory in the JSON that `ansible-inventory --list` prints.
///
/// Its columns are the variables of the hosts, `name`, and `groups`: the names of the groups that a
/// host is in, directly or through their children, so that `where "db" in groups` works.
enum AnsibleInventory {
  static func parse(
    _ file: SourceFile, declaration: InventoryDeclaration
  ) -> (inventory: Inventory?, diagnostics: [Diagnostic]) {
    let root: JSON
    let start = file.startsWithByteOrderMark ? 3 : 0
    do {
      root = try JSONReader.parse(file.bytes[start...])
    } catch {
      let offset = start + ((error as? JSONSyntaxError)?.offset ?? 0)
      return (nil, [unreadable(file, "this is not JSON", at: min(offset, file.bytes.count - 1))])
    }
    guard let groups = root.members else {
      return (nil, [unreadable(file, "this JSON is no object")])
    }
    let variables = root["_meta"]?["hostvars"]?.members ?? [:]
    let membership = membership(groups)
    var names = Set(variables.keys)
    names.formUnion(membership.keys)
    guard !names.isEmpty else {
      return (nil, [unreadable(file, "this JSON lists no hosts")])
    }
    var inventory = Inventory(file: file, columns: [])
    var columns: Set<String> = ["name", "groups"]
    var rules = HostRules(file, isQuoted: false)
    var alike: Set<String> = []
    for name in names.sorted() {
      var values: [String: String] = [:]
      // If both `Role` and `role` exist, `role` sorts last and wins.
      for (key, value) in (variables[name]?.members ?? [:]).sorted(by: { $0.key < $1.key }) {
        guard let text = value.text else { continue }
        let column = Inventory.cleaned(key)
        if let other = values.updateValue(text, forKey: column), other != text {
          alike.insert(column)
        }
      }
      values["groups"] = (membership[name] ?? []).sorted().joined(separator: " ")
      values["name"] = values["name"] ?? name
      columns.formUnion(values.keys)
      let address =
        declaration.addressColumn.map { values[$0] ?? "" } ?? values["ansible_host"] ?? name
      let port = values[declaration.portColumn ?? "ansible_port"] ?? ""
      let ownName = declaration.nameColumn.map { values[$0] ?? "" } ?? name
      var host = Host(name: ownName, address: address, columns: values)
      host.user = values[declaration.userColumn ?? "ansible_user"]
      host.port = HostRules.port(port)
      // The JSON has no line per host, so diagnostics point to the start of the file.
      let range = SourceRange(0, 0)
      let problem = rules.problem(host, port: port, at: range)
      inventory.rows.append(.init(host: host, range: range, problem: problem))
    }
    inventory.columns = columns.sorted()
    let declared = [
      declaration.nameColumn, declaration.addressColumn, declaration.userColumn,
      declaration.portColumn,
    ]
    let place = Place(file, SourceRange(0, 0), isQuoted: false)
    var diagnostics = declared.compactMap(\.self).filter { !columns.contains($0) }.map { column in
      Diagnostic(
        .inventoryHeader, "no host has a variable `\(column)`, which `inventory` names", at: place,
        help: Suggestion.help(for: column, among: inventory.columns)
          ?? "name a variable of the hosts, or leave it out")
    }
    inventory.knowsHosts = diagnostics.isEmpty
    diagnostics += alike.sorted().map { column in
      Diagnostic(
        .inventoryHeader, "hosts have several variables that are `\(column)` here", at: place,
        help: "upper case and special characters make no difference; rename all but one",
        severity: .warning)
    }
    return (inventory, diagnostics)
  }

  /// The groups of each host. A host in a child group also belongs to the parent groups.
  private static func membership(_ groups: [String: JSON]) -> [String: Set<String>] {
    var result: [String: Set<String>] = [:]
    for group in groups.keys where group != "_meta" {
      var seen: Set<String> = []
      var waiting = [group]
      while let name = waiting.popLast() {
        guard seen.insert(name).inserted, let content = groups[name] else { continue }
        for host in content["hosts"]?.elements ?? [] {
          if let text = host.text { result[text, default: []].insert(group) }
        }
        waiting += (content["children"]?.elements ?? []).compactMap(\.text)
      }
    }
    return result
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
