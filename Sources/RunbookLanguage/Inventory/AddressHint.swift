import RunbookPlan

/// A column that seems to hold the addresses, in a table whose hosts are reached by their names.
struct AddressHint: Sendable {
  let column: String
  /// An error if the heading says that these are the addresses; otherwise the column is only a guess.
  let diagnostic: Diagnostic

  private static let headingWords: Set<Substring> = [
    "addr", "address", "addresses", "adresse", "dns", "fqdn", "host", "hostname", "ip", "ipaddr",
    "ipaddress", "ipv4",
    "ipv6",
  ]

  /// Addresses in columns such as `ilo_ip` belong to something other than the host's SSH server.
  private static let foreignWords: Set<Substring> = [
    "bmc", "drac", "gateway", "gw", "idrac", "ilo", "ipmi", "mac", "netmask", "version", "vip",
  ]

  /// With other words in the heading, as in `listen_address`, a port belongs to another service.
  private static let loginWords: Set<Substring> = headingWords.subtracting(["dns"]).union([
    "ansible", "external", "internal", "port", "private", "public", "ssh",
  ])

  /// The likely columns, from left to right. Values alone count only if no heading names an address.
  static func all(in inventory: Inventory, headings: [TableScanner.Field]) -> [AddressHint] {
    let hosts: [Host] = inventory.rows.filter { $0.problem == nil }.map(\.host)
    if hosts.allSatisfy({ HostAddress.isNumeric($0.address[...]) }) { return [] }
    let likely: [(String, TableScanner.Field)] = zip(inventory.columns, headings).filter {
      holdsAddresses($0.0, hosts)
    }
    let named: [(String, TableScanner.Field)] = likely.filter { namesAddress(words(of: $0.0)) }
    return (named.isEmpty ? likely : named).map { column, heading in
      let hasPorts: Bool = hosts.contains {
        $0.columns[column].flatMap(HostAddress.beforePort) != nil
      }
      let words: [Substring] = words(of: column).filter { $0 != "name" }
      let isCertain: Bool =
        namesAddress(words) && loginWords.isSuperset(of: words)
        && hosts.contains { $0.route == nil }
      let preparation: String = hasPorts ? "move their ports to a column `port` and " : ""
      return AddressHint(
        column: column,
        diagnostic: Diagnostic(
          .unusedAddress, "the column `\(column)` is not used: hosts are reached by their names",
          at: Place(inventory.file, heading.range),
          help:
            "to connect to these addresses, \(preparation)declare `inventory \"…\" { address \(column) }`; "
            + "to keep the names, declare their column as `address`",
          severity: isCertain ? .error : .warning))
    }
  }

  private static func words(of column: String) -> [Substring] {
    column.replacing("ipaddress", with: "_ip").split(separator: "_")
  }

  /// `host` names an address in `host_name` and `ssh_host`, but not in `host_type`.
  private static func namesAddress(_ words: [Substring]) -> Bool {
    let own: [Substring] = words.filter { $0 != "name" }
    return own.last == "host" || own.contains { $0 != "host" && headingWords.contains($0) }
  }

  /// Values that hosts share, such as a name server, are not their addresses unless the heading says only that.
  private static func holdsAddresses(_ column: String, _ hosts: [Host]) -> Bool {
    let words: [Substring] = words(of: column)
    guard !words.isEmpty, foreignWords.isDisjoint(with: words),
      !Inventory.mayHoldCredentials(column)
    else {
      return false
    }
    let values: [String] = hosts.compactMap { host in
      guard let cell = host.columns[column] else { return nil }
      let value: String =
        (loginWords.isSuperset(of: words) ? HostAddress.beforePort(cell) : nil) ?? cell
      return value.isEmpty || value == host.name ? nil : HostAddress.withoutPrefixLength(value)
    }
    let numeric: Int = values.count { HostAddress.isNumeric($0[...]) }
    let saysOnlyAddress: Bool = !words.contains("dns") && headingWords.isSuperset(of: words)
    if values.count > 1, Set(values).count == 1, !saysOnlyAddress { return false }
    if namesAddress(words) {
      return numeric > 0 || values.contains { $0.contains(".") && HostList.isWord($0[...]) }
    }
    return numeric > 1 && numeric == values.count && Set(values).count == numeric
  }
}
