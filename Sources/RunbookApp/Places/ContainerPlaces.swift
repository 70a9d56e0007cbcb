import RunbookCore
import RunbookReport
import RunbookSystem
import RunbookTransport

/// Asks each container's client where it leads.
package enum ContainerPlaces {
  /// For the clients on this machine. No host is contacted.
  ///
  /// - Parameter earlier: the hosts of a run whose edit this is. A client that it already uses keeps its place.
  package static func local(_ binding: Binding, after earlier: [Host] = []) throws(CommandError)
    -> Binding
  {
    var known: [ContainerClient: HostPlace?] = places(among: earlier)
    var binding = binding
    for (position, host) in binding.hosts.enumerated() {
      guard let client = host.containerClient.map(\.placeKey) else { continue }
      if known[client] == nil, client.machine == nil {
        let place = present(of: client)
        if client.program == .kubectl {
          try KubernetesVariables(ContainerCommand(client), place).requireAgreement()
        }
        try requireSameEndpoint(place, of: host, as: earlier)
        known.updateValue(place, forKey: client)
      }
      binding.hosts[position].place = known[client] ?? nil
    }
    return binding
  }

  /// Where a client on this machine leads now.
  static func present(of client: ContainerClient) -> HostPlace? {
    let command = ContainerCommand(client)
    let answer = try? Program.run(
      "/bin/sh", ["-c", command.survey], seconds: Limits.connectSeconds)
    return command.place(in: answer?.output ?? [])
  }

  /// A row that differs from one of the run's only in its namespace means the same cluster, whatever is current now.
  private static func requireSameEndpoint(_ place: HostPlace?, of host: Host, as earlier: [Host])
    throws(CommandError)
  {
    func cluster(_ host: Host) -> ContainerClient? {
      host.containerClient.map(\.placeKey).map { client in
        ContainerClient(
          client.program, options: client.options.filter { !$0.hasPrefix("--namespace=") },
          on: client.machine)
      }
    }
    guard let meant = earlier.first(where: { cluster($0) == cluster(host) })?.place,
      meant.endpoint != place?.endpoint
    else { return }
    throw .usage(
      "\(host.name) would be in \(place?.description ?? "an unknown cluster"), but this run works in \(meant)",
      help: "switch back to that context, or name the right one in the inventory")
  }

  /// For the clients on other machines.
  static func remote(_ binding: Binding, _ access: HostAccess) async -> Binding {
    let clients = Set(binding.hosts.compactMap(\.containerClient).filter { $0.machine != nil })
    if clients.isEmpty { return binding }
    let transport = SessionTransport(access) { _ in }
    let places = await withTaskGroup(of: (ContainerClient, HostPlace?).self) { group in
      for client in clients { group.addTask { (client, try? await transport.place(of: client)) } }
      var places: [ContainerClient: HostPlace] = [:]
      for await (client, place) in group { places[client] = place }
      return places
    }
    await transport.shutDown()
    for client in clients where places[client] == nil {
      let name = Printable.text("\(client.program.rawValue) on \(client.machine?.name ?? "")")
      Output.error.write(
        "warning: \(name) has not said where it leads; a run keeps its first answer\n")
    }
    var binding = binding
    for (position, host) in binding.hosts.enumerated() {
      if let place = host.containerClient.flatMap({ places[$0] }) {
        binding.hosts[position].place = place
      }
    }
    return binding
  }

  /// Gives the containers the places that their clients have among the `earlier` hosts, and runs nothing.
  static func kept(_ binding: Binding, after earlier: [Host]) -> Binding {
    let known = places(among: earlier)
    var binding = binding
    for (position, host) in binding.hosts.enumerated() {
      if let client = host.containerClient {
        binding.hosts[position].place = known[client.placeKey] ?? nil
      }
    }
    return binding
  }

  private static func places(among hosts: [Host]) -> [ContainerClient: HostPlace?] {
    let pairs = hosts.compactMap { host in host.containerClient.map { ($0.placeKey, host.place) } }
    return Dictionary(pairs) { first, _ in first }
  }
}
