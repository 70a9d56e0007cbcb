/// The hosts that a page names, and the groups that stand for them in the draft.
///
/// A host that the inventory lacks goes into an inventory of the draft's own. If the draft needs the site's
/// inventory too, or the host is a placeholder, the author chooses.
struct PageHosts {
  struct Login: Equatable {
    var host: String
    var user: String?
    var port: String?

    var text: String { (user.map { $0 + "@" } ?? "") + host + (port.map { ":" + $0 } ?? "") }

    /// Whether it is a name or an address, without a variable or placeholder.
    var isLiteral: Bool {
      host.utf8.first?.isOfIdentifier == true
        && (host + (user ?? "")).utf8.allSatisfy { $0.isOfIdentifier || ".-:".utf8.contains($0) }
        && !["host", "hostname", "server", "node"].contains(host.lowercased())
    }
  }

  let known: KnownHosts
  /// The draft's own inventory; nil if it uses the site's, or no hosts.
  private(set) var file: (name: String, rows: [String])?
  private var unlisted: [(login: Login, group: String)] = []

  init(_ known: KnownHosts) { self.known = known }

  /// The group for a login. Unless the inventory has the host, `declare` completes it.
  mutating func selection(_ login: Login, _ names: inout DraftNames) -> KnownHosts.Selection {
    if let host = known.host(login.host) { return known.selection(ofHost: host) }
    if let entry = unlisted.first(where: { $0.login == login }) { return ([], entry.group) }
    let group: String = names.value("only " + login.host)
    unlisted.append((login, group))
    return ([], group)
  }

  /// The user that steps must switch to, because the inventory logs in as another.
  func user(for login: Login) -> String? {
    guard let host = known.host(login.host), login.user != known.users[host] else { return nil }
    return login.user
  }

  /// Declares the groups of hosts that the inventory lacks.
  mutating func declare(in draft: inout DraftedRunbook) {
    let used: [KnownHosts.Selection] = draft.steps.filter { !$0.isByHand }.compactMap(\.hosts)
    let entries = unlisted.filter { entry in used.contains { $0.group == entry.group } }
    let usesSite: Bool = used.contains { hosts in !entries.contains { $0.group == hosts.group } }
    for (login, group) in entries {
      let indices: [Int] = draft.steps.indices.filter { draft.steps[$0].hosts?.group == group }
      guard login.isLiteral, !usesSite else {
        for index in indices {
          draft.steps[index].hosts = nil
          draft.steps[index].hints.append("`ssh \(login.text)`, which is not in the inventory")
        }
        continue
      }
      let isOnly: Bool = entries.count { $0.login.host == login.host } == 1
      let name: String = isOnly ? login.host : login.text
      let row: String = [name, login.host, login.user ?? "", login.port ?? ""].joined(
        separator: "\t")
      let own: String = draft.name + ".hosts"
      file = (own, (file?.rows ?? []) + [row])
      let lines: [String] = ["inventory " + own.literal, "hosts \(group) is \(name.literal)"]
      for index in indices { draft.steps[index].hosts = (lines, group) }
    }
  }
}
