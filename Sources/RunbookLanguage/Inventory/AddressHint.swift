import RunbookCore

/// A column that seems to hold the addresses, in a table whose hosts are reached by their names.
struct AddressHint: Sendable {
  let column: String
  let warning: Diagnostic

  private static let headingWords: Set<Substring> = [
    "addr", "address", "addresses", "adresse", "dns", "fqdn", "host", "hostname", "ip", "ipaddr",
    "ipaddress", "ipv4",
    "ipv6",
  ]

  /// Addresses in columns such as `ilo_ip` belong to something other than the host's SSH server.
  private static let foreignWords: Set<Substring> = [
    "bmc", "drac", "gateway", "gw", "idrac", "ilo", "ipmi", "mac", "netmask", "version", "vip",
  ]

  /// The likely columns, from left to right.
  static func all(in inventory: Inventory, headings: [TableScanner.Field]) -> [AddressHint] {
    let hosts: [Host] = inventory.rows.filter { $0.problem == nil }.map(\.host)
    if hosts.allSatisfy({ HostAddress.isNumeric($0.address[...]) }) { return [] }
    return zip(inventory.columns, headings).filter { holdsAddresses($0.0, hosts) }.map {
      column, heading in
      AddressHint(
        column: column,
        warning: Diagnostic(
          .unusedAddress, "the column `\(column)` is not used: hosts are reached by their names",
          at: Place(inventory.file, heading.range),
          help: "to connect to these addresses, declare `inventory \"…\" { address \(column) }`; "
            + "to keep the names, declare their column as `address`",
          severity: .warning))
    }
  }

  /// Values that hosts share, such as a name server, are not their addresses unless the heading says only that.
  private static func holdsAddresses(_ column: String, _ hosts: [Host]) -> Bool {
    let words: [Substring] = column.replacing("ipaddress", with: "_ip").split(separator: "_")
    guard !words.isEmpty, foreignWords.isDisjoint(with: words),
      !Inventory.mayHoldCredentials(column)
    else {
      return false
    }
    let values: [String] = hosts.compactMap { host in
      host.columns[column].flatMap {
        $0.isEmpty || $0 == host.name ? nil : HostAddress.withoutPrefixLength($0)
      }
    }
    let numeric: Int = values.count { HostAddress.isNumeric($0[...]) }
    if values.count > 1, Set(values).count == 1, column == "dns" || words.count > 1 { return false }
    guard headingWords.isDisjoint(with: words) else {
      return numeric > 0 || values.contains { $0.contains(".") && HostList.isWord($0[...]) }
    }
    return numeric > 1 && numeric == values.count && Set(values).count == numeric
  }
}
