import RunbookPlan

extension Inventory {
  /// Gives the login of Ansible's configuration to the SSH hosts whose variables name none.
  ///
  /// As with a value in the inventory, a bad one is an error only for a selected host that would use it.
  package mutating func applyAnsibleDefaults(user: String?, port: String?, key: String?) {
    let place: Place = Place(file, SourceRange(0, 0), isQuoted: false)
    let rules: HostRules = HostRules(file)
    for index in rows.indices where rows[index].host.route == nil {
      var row: Row = rows[index]
      let use: String = "in Ansible's configuration, which host `\(row.host.name)` uses,"
      if row.host.user == nil, let user {
        row.host.user = user
        if row.problem == nil, !rules.isUsable(user) || user.contains("{{") {
          row.problem = Diagnostic(
            .missingAddress, "`remote_user` \(use) can't be the name of a user", at: place,
            help: "a user is one word, is no template and does not begin with `-`; "
              + "correct ansible.cfg or ANSIBLE_REMOTE_USER")
        }
      }
      if row.host.port == nil, let port {
        row.host.port = HostRules.port(port)
        if row.problem == nil, row.host.port == nil {
          row.problem = Diagnostic(
            .badPort, "`remote_port` \(use) is `\(port)`", at: place,
            help: "a port is a number from 1 to 65535; correct ansible.cfg or ANSIBLE_REMOTE_PORT")
        }
      }
      row.host.identityFile = row.host.identityFile ?? key
      rows[index] = row
    }
  }
}
