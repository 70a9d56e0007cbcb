/// A row of the inventory that a group selects. Stored with the run.
package struct Host: Codable, Hashable, Sendable {
  package var name: String
  package var address: String
  package var user: String?
  package var port: Int?
  /// Set for connections after a `reconnect`: they must not share an older SSH login.
  package var needsOwnLogin: Bool?
  /// Every column of its row by its cleaned name: `$host_COLUMN`.
  package var columns: [String: String] = [:]
  /// The private key that the inventory names for it, if any.
  package var identityFile: String?
  /// The inventory's options for `ssh -o`, as `name=value` with the name in lower case.
  package var sshOptions: [String]?
  /// Nil for SSH.
  package var route: HostRoute?
  /// Nil until it has been found out.
  package var place: HostPlace?

  package init(
    name: String, address: String, user: String? = nil, port: Int? = nil,
    needsOwnLogin: Bool? = nil, columns: [String: String] = [:], identityFile: String? = nil,
    sshOptions: [String]? = nil
  ) {
    self.name = name
    self.address = address
    self.user = user
    self.port = port
    self.needsOwnLogin = needsOwnLogin
    self.columns = columns
    self.identityFile = identityFile
    self.sshOptions = sshOptions
  }

  /// The option with which the inventory routes the connection, if any.
  package var proxy: String? { sshOptions?.first { $0.hasPrefix("proxy") } }

  /// Identifies an account on a machine. Behind different jump hosts, one address is several machines.
  package var account: String {
    "\(user ?? "")@\(address):\(port ?? 22) \(proxy ?? "")" + (route?.description ?? "") + (containerClient?.machine?.account ?? "")
      + (containerPlace.map { " \($0.endpoint) \($0.namespace ?? "")" } ?? "")
  }
}

/// The files of `--input @FILE` that can be read again, which a pipe can't.
package struct InputFiles: Codable, Hashable, Sendable {
  /// Absolute, in the order given. A later file overrides an earlier one.
  package var paths: [String] = []
  /// The inputs whose values come from them.
  package var names: [String] = []

  package init() {}
}

/// The hosts and inputs that a plan was bound to when its run began. Never holds a secret.
package struct Binding: Codable, Hashable, Sendable {
  package var hosts: [Host]
  /// The members of each group that is known before the run, in the order of the group.
  package var groups: [GroupID: [String]]
  package var inputs: [String: Value]
  /// The names of the inputs that the operator gave. Nil if there are none, and in older runs.
  package var givenInputs: [String]?
  /// Those of them that come from the run's environment. A new run and an adoption take its present values.
  package var environmentInputs: [String]?
  /// Nil unless the operator has given inputs in files.
  package var inputFiles: InputFiles?
  /// The hosts that `--limit` removed from each group; nil if it removed none.
  package var lost: [GroupID: [String]]?
  /// Names and addresses of each group before `--limit`, which `$db` and `$db_addresses` still list. Nil if
  /// nothing was limited, and in older runs.
  package var everyone: [GroupID: [Host]]?
  /// The rows of the hosts in `lost`. They tell whom a `where` would have selected.
  package var outside: [Host]?
  /// The hosts that run delegated steps. `--limit` takes them out of their groups, but not out of `hosts`.
  package var delegates: [String]?
  /// Nil if the operator has not chosen steps.
  package var selection: StepSelection?
  /// The steps that the selection leaves out, in the order of the plan; nil if there are none.
  package var omitted: [StepPath]?
  package var command: AdHocCommand?
  /// Nil unless the plan has a template.
  package var templateInventory: TemplateInventory?

  package init(hosts: [Host] = [], groups: [GroupID: [String]] = [:], inputs: [String: Value] = [:])
  {
    self.hosts = hosts
    self.groups = groups
    self.inputs = inputs
  }

  /// Whether the value was given, and not by the environment.
  package func isOwn(_ input: InputDeclaration) -> Bool { isGiven(input) && environmentInputs?.contains(input.name) != true }

  /// Whether the operator chose the input's value, even if it equals the default.
  package func isGiven(_ input: InputDeclaration) -> Bool {
    givenInputs?.contains(input.name) ?? false || inputs[input.name] != input.defaultValue
  }

  package func host(_ name: String) -> Host? { hosts.first { $0.name == name } }
}

extension Host {
  /// `$host`, `$host_address` and so on.
  package var variables: [String: String] {
    var values: [String: String] = [:]
    for (column, value) in columns { values["host_" + column] = value }
    values["host"] = name
    values["host_address"] = address
    if let user { values["host_user"] = user }
    if let port { values["host_port"] = String(port) }
    return values
  }
}
