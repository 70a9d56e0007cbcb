import RunbookCore

/// The output of `reprise hosts`: each group's hosts, in the order in which `rolling` takes them.
package struct HostsTable {
  private struct Group {
    let id: GroupID
    let hosts: [Host]
    /// The group that this one is selected from during the run.
    var within: GroupID?
  }

  private let groups: [Group]
  private let places: [Line]

  package init(_ plan: Plan, _ binding: Binding) {
    let hosts = Dictionary(binding.hosts.map { ($0.name, $0) }) { first, _ in first }
    places = PlaceText.lines(binding.hosts, most: .max)
    groups = plan.groups.map { declared in
      let members = binding.groups[declared.id] ?? []
      return Group(
        id: declared.id, hosts: members.compactMap { hosts[$0] }, within: declared.within)
    }
  }

  package var lines: [Line] {
    var table = TextTable(header: ["GROUP", "HOST", "ADDRESS", "USER", "PORT"])
    for group in groups {
      let name = Line(group.id, .strong)
      if group.hosts.isEmpty {
        let note = group.within.map { "selected from \($0) during the run" } ?? "no hosts"
        table.add([name, Line(note, .quiet)])
      }
      for host in group.hosts {
        let cells = [
          host.name, host.address + (host.route.map { " (\($0))" } ?? ""), host.user ?? "-",
          host.port?.description ?? "-",
        ]
        table.add([name] + cells.map { Line(Printable.text($0)) })
      }
    }
    return table.lines + places
  }

  package var json: [String] {
    groups.map { group in
      let hosts = group.within == nil ? group.hosts.map(Login.init) : nil
      return JSONWriter.text {
        $0.fields(("group", group.id), ("hosts", hosts), ("within", group.within))
      }
    }
  }

  private struct Login: JSONWritable {
    let host: Host

    func write(to json: inout JSONWriter) {
      json.object {
        $0.fields(
          ("name", host.name), ("address", host.address), ("user", host.user), ("port", host.port),
          ("connection", host.route?.description), ("endpoint", host.containerPlace?.endpoint),
          ("context", host.containerPlace?.context), ("namespace", host.containerPlace?.namespace))
        $0.fields(("sshEndpoint", PlaceText.aliasEndpoint(of: host)))
      }
    }
  }
}
