import RunbookPlan

/// Reads a host's `HostRoute` from the variables of Ansible's connection plugins. A table has them as columns.
struct RouteReader {
  private struct Problem: Error {
    let variable: String
    let reason: String
    let help: String
  }

  /// For each program, the variables after `ansible_PROGRAM_` that become its options.
  private static let options: [ContainerClient.Program: KeyValuePairs<String, String>] = [
    .kubectl: [
      "kubeconfig": "kubeconfig", "config": "kubeconfig", "context": "context",
      "namespace": "namespace", "container": "container",
    ],
    .docker: [
      "ca_path": "tlscacert", "ca_cert": "tlscacert", "client_cert": "tlscert",
      "client_key": "tlskey",
    ],
  ]
  /// Those that Ansible's inventory plugin for Docker sets as well. The last four choose no daemon, and are ignored.
  private static let daemonVariables: [String] = [
    "context", "docker_host", "tls", "validate_certs", "api_version", "ssl_version", "tls_hostname",
    "use_ssh_client",
  ]

  private let row: Inventory.Row
  private let inventory: Inventory
  private let positions: [String: Int]

  static func apply(to inventory: inout Inventory) {
    guard
      ["ansible_connection", "reprise_connection", "reprise_via"].contains(
        where: inventory.columns.contains)
    else { return }
    let original = inventory
    let positions = Dictionary(zip(original.rows.map(\.host.name), 0...)) { first, _ in first }
    for (position, row) in original.rows.enumerated() where row.problem == nil {
      do {
        inventory.rows[position].host = try RouteReader(
          row: row, inventory: original, positions: positions
        ).routed()
      } catch {
        inventory.rows[position].problem = Diagnostic(
          .unusableVariable, "`\(error.variable)` of host `\(row.host.name)` \(error.reason)",
          at: Place(original.file, row.range, isQuoted: false), help: error.help)
      }
    }
  }

  /// About the first host that is not reached as its name or its plugin suggests.
  static func warnings(about hosts: [Host], in file: SourceFile) -> [Diagnostic] {
    func warning(_ summary: String, _ help: String) -> Diagnostic {
      Diagnostic(
        .unusableVariable, summary, at: Place(file, SourceRange(0, 0), isQuoted: false), help: help,
        severity: .warning)
    }
    let undeclared = hosts.filter { $0.columns["reprise_connection", default: ""].isEmpty }
    let foreign = undeclared.filter {
      $0.route == nil && !isSSH($0.columns["ansible_connection"] ?? "")
    }
    if let host = foreign.first(where: { !reachesAddress($0.columns["ansible_connection"] ?? "") })
    {
      return [
        Diagnostic(
          .unusableVariable,
          "`ansible_connection` of host `\(host.name)` is not supported, and SSH may lead to another machine",
          at: Place(file, SourceRange(0, 0), isQuoted: false),
          help:
            "only ssh, local, docker, podman and kubectl are known; set `reprise_connection=ssh` if SSH reaches it"
        )
      ]
    }
    return foreign.prefix(1).map {
      warning(
        "`ansible_connection` of host `\($0.name)` is ignored",
        "only ssh, local, docker, podman and kubectl are known, so it is reached over SSH; `reprise_connection=ssh` confirms that"
      )
    }
      + undeclared.filter { $0.route == .local && !isLoopback($0.address) }.prefix(1).map {
        warning(
          "the steps of host `\($0.name)` run on this machine, since its `ansible_connection` is local",
          "set `reprise_connection` to `local` to confirm that, or to `ssh`")
      }
  }

  private func routed() throws(Problem) -> Host {
    var host = row.host
    let own = try value("reprise_connection")
    let plugin = try connection()
    if let program = ContainerClient.Program(rawValue: plugin == "docker_api" ? "docker" : plugin) {
      return try container(program)
    }
    if try value("reprise_via") != nil {
      throw Problem(
        variable: "reprise_via", reason: "is only for containers",
        help: "for a jump host, use ProxyJump in ~/.ssh/config")
    }
    if plugin == "local" {
      // Inventories say this of a remote device that a module manages from here. Its steps are not meant for this machine.
      guard own != nil || host.address == host.name || Self.isLoopback(host.address) else {
        throw Problem(
          variable: "ansible_connection", reason: "is local, but its address is \(host.address)",
          help: "set `reprise_connection` to `ssh`, or to `local` for this machine")
      }
      host.route = .local
    } else if own != nil, plugin != "ssh" {
      throw Problem(
        variable: "reprise_connection", reason: "is not known",
        help: "use ssh, local, docker, podman or kubectl")
    }
    return host
  }

  /// `docker` for `community.docker.docker`.
  private func connection() throws(Problem) -> String {
    if let own = try value("reprise_connection") { return Self.plugin(own) }
    let written = row.host.columns["ansible_connection"] ?? ""
    if row.obstacles["ansible_connection"] != nil, written.contains(/docker|podman|kubectl/) {
      throw Problem(
        variable: "ansible_connection", reason: "is a template that may choose a container",
        help: "set `reprise_connection`")
    }
    return Self.plugin(written)
  }

  private func container(_ program: ContainerClient.Program) throws(Problem) -> Host {
    let prefix = "ansible_\(program.rawValue)_"
    let (isPod, known) = (program == .kubectl, Self.options[program] ?? [:])
    let understood =
      known.map(\.key) + ["timeout", "extra_args"] + (isPod ? ["pod"] : ["host", "user"])
      + (program == .docker ? Self.daemonVariables : [])
    // Another one may choose a daemon or a cluster, in which the name is another container.
    for variable in inventory.columns
    where variable.hasPrefix(prefix)
      && !understood.contains(String(variable.dropFirst(prefix.count)))
    {
      if try value(variable) != nil { throw Self.unsupported(variable) }
    }
    let daemon = try daemon(of: program)
    var options: [String] = daemon?.options ?? []
    if program == .docker {
      // The client takes even `--tlsverify=false` for a request to use TLS.
      if try isOn(prefix + "tls") { options.append("--tls=true") }
      if try isOn(prefix + "validate_certs") { options.append("--tlsverify=true") }
    }
    for (variable, option) in known {
      guard let text = try word(prefix + variable) else { continue }
      if option == "kubeconfig" || program == .docker, text.first != "/" {
        throw Problem(
          variable: prefix + variable, reason: "is not an absolute path",
          help: "a run may be resumed from another directory")
      }
      options.append("--\(option)=\(text)")
    }
    var host = Host(
      name: row.host.name, address: try word(prefix + (isPod ? "pod" : "host")) ?? row.host.address,
      columns: row.host.columns)
    if !isPod { host.user = try word(prefix + "user") ?? row.host.user }
    try Self.requirePlain(host.address, of: "address")
    if let user = host.user { try Self.requirePlain(user, of: "user") }
    host.route = .container(
      ContainerClient(program, options: options, on: try machine(or: daemon?.login)))
    return host
  }

  private func daemon(of program: ContainerClient.Program) throws(Problem) -> DockerDaemon? {
    let prefix = "ansible_\(program.rawValue)_"
    var chosen: (variable: String, daemon: DockerDaemon)?
    for name in ["extra_args", "context", "docker_host"]
    where program == .docker || name == "extra_args" {
      guard let text = try value(prefix + name) else { continue }
      let daemon: DockerDaemon? =
        switch name {
        case "context": DockerDaemon(arguments: "--context=" + text)
        case "docker_host": DockerDaemon(url: text)
        default: DockerDaemon(arguments: text)
        }
      guard let daemon, program == .docker || daemon.login != nil else {
        throw Self.unsupported(prefix + name)
      }
      if let chosen, chosen.daemon != daemon {
        throw Problem(
          variable: prefix + name, reason: "chooses a daemon, and so does `\(chosen.variable)`",
          help: "keep one of them")
      }
      chosen = (prefix + name, daemon)
    }
    return chosen?.daemon
  }

  private func isOn(_ variable: String) throws(Problem) -> Bool {
    ["true", "yes", "on", "1"].contains(try value(variable)?.lowercased() ?? "")
  }

  /// The host of `reprise_via`, or of `-H ssh://…`.
  private func machine(or daemon: String?) throws(Problem) -> Host? {
    let via = try value("reprise_via")
    if let name = via, let position = positions[name] {
      let other = inventory.rows[position]
      guard other.problem == nil,
        Self.isSSH(
          try RouteReader(row: other, inventory: inventory, positions: positions).connection())
      else {
        throw Problem(
          variable: "reprise_via", reason: "names `\(name)`, which can't be reached over SSH",
          help: "name the machine that runs the container")
      }
      var machine = other.host
      machine.columns = [:]
      return machine
    }
    guard let login = via ?? daemon else { return nil }
    guard let rows = HostList.parse(SourceFile(name: "", text: login))?.rows, rows.count == 1,
      rows[0].problem == nil
    else {
      throw Problem(
        variable: "reprise_via", reason: "is not one host",
        help: "give a host of the inventory, or [user@]host[:port]")
    }
    return rows[0].host
  }

  private func value(_ variable: String) throws(Problem) -> String? {
    if let obstacle = row.obstacles[variable] {
      throw Problem(
        variable: variable, reason: "is " + obstacle.rawValue, help: "give it a plain value")
    }
    return row.host.columns[variable].flatMap { $0.isEmpty ? nil : $0 }
  }

  private func word(_ variable: String) throws(Problem) -> String? {
    guard let text = try value(variable) else { return nil }
    try Self.requirePlain(text, of: variable)
    return text
  }

  /// Such a word is no option, and is the same in every login shell.
  private static func requirePlain(_ text: String, of variable: String) throws(Problem) {
    if text.first == "-" || ShellQuoting.word(text) != text {
      throw Problem(
        variable: variable, reason: "has special characters",
        help: "use letters, digits and `._-/:@`, and no `-` first")
    }
  }

  private static func unsupported(_ variable: String) -> Problem {
    Problem(
      variable: variable, reason: "is not supported",
      help:
        "configure the client itself, as with DOCKER_HOST or a kubeconfig; `reprise_via` names a machine to run it on"
    )
  }

  private static func plugin(_ name: String) -> String {
    (name.split(separator: ".").last ?? "").lowercased()
  }
  private static func isSSH(_ name: String) -> Bool {
    ["", "ssh", "smart", "paramiko", "paramiko_ssh"].contains(plugin(name))
  }
  /// Whether the plugin works on the machine at the host's address, as one for a container or a chroot does not.
  private static func reachesAddress(_ name: String) -> Bool {
    name.contains("{{") || plugin(name).contains("ssh")
      || ["httpapi", "netconf", "network_cli", "psrp", "winrm"].contains(plugin(name))
  }
  private static func isLoopback(_ address: String) -> Bool {
    ["localhost", "127.0.0.1", "::1"].contains(address)
  }
}
