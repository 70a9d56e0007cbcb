/// The hosts that a page names, and the groups that stand for them in the draft.
///
/// A host that the inventory lacks goes into an inventory of the draft's own. If the draft needs the site's
/// inventory too, or the page only describes the host, an input names it.
struct PageHosts {
  struct Login: Equatable {
    var host: String
    var user: String?
    var port: String?
    /// Whether `host` is a phrase such as "new primary".
    var isDescription: Bool = false

    var text: String { (user.map { $0 + "@" } ?? "") + host + (port.map { ":" + $0 } ?? "") }

    /// Whether it is a name or an address, without a variable or placeholder.
    var isLiteral: Bool {
      !isDescription && host.utf8.first?.isOfIdentifier == true
        && (host + (user ?? "")).utf8.allSatisfy { $0.isOfIdentifier || ".-:".utf8.contains($0) }
        && !["host", "hostname", "server", "node"].contains(host.lowercased())
    }
  }

  /// Where a sentence says that commands run.
  enum Mention {
    case here
    case host(Login)
    /// "on the server": the host of the last login, if there is one.
    case same(Login)
  }

  let known: KnownHosts
  /// The inputs that name hosts.
  private(set) var inputs: [String: String] = [:]
  /// The draft's own inventory; nil if it uses the site's, or no hosts.
  private(set) var file: (name: String, rows: [String])?
  private var unlisted: [(login: Login, group: String)] = []

  init(_ known: KnownHosts) { self.known = known }

  /// The group for a login. Unless the inventory has the host, `declare` completes it.
  mutating func selection(_ login: Login, _ names: inout DraftNames) -> KnownHosts.Selection {
    if let host = known.host(login.host) { return known.selection(ofHost: host) }
    if let entry = unlisted.first(where: { $0.login == login }) { return ([], entry.group) }
    let group: String = names.value((login.isLiteral ? "only " : "on ") + login.host)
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
    if entries.isEmpty { return }
    let usesSite: Bool =
      used.contains { selection in !entries.contains { $0.group == selection.group } }
      || !known.hosts.isEmpty && !entries.contains(where: \.login.isLiteral)
    if !usesSite { file = (draft.name + ".hosts", []) }
    let inventory: String? = file.map { "inventory " + $0.name.literal } ?? known.declaration
    for (login, group) in entries {
      var lines: [String] = inventory.map { [$0] } ?? []
      let isOwn: Bool = login.isLiteral && !usesSite
      if isOwn {
        let isOnly: Bool = entries.count { $0.login.host == login.host } == 1
        let name: String = isOnly ? login.host : login.text
        file?.rows.append(
          [name, login.host, login.user ?? "", login.port ?? ""].joined(separator: "\t"))
        lines.append("hosts \(group) is \(name.literal)")
      } else {
        let input: String = draft.names.value(
          login.isLiteral ? "name of " + login.host : login.host + " name")
        inputs[group] = input
        lines += [
          "/// The inventory's name for \(login.host.literal); separate several with blanks.\n"
            + "input \(input): string matching \".+\"", "hosts \(group) where name in \(input)",
        ]
      }
      for index in draft.steps.indices where draft.steps[index].hosts?.group == group {
        draft.steps[index].hosts = (lines, group)
        if !isOwn, login.user == "root", draft.steps[index].user == nil {
          draft.steps[index].user = "root"
        }
      }
    }
  }

  // MARK: - In words

  private static let nouns: Set<String> = [
    "host", "hosts", "node", "nodes", "server", "servers", "machine", "machines", "box", "instance",
    "vm",
  ]
  private static let roles: Set<String> = [
    "primary", "replica", "replicas", "standby", "leader", "master", "secondary", "bastion",
  ]
  private static let workstations: Set<String> = [
    "laptop", "workstation", "local", "localhost", "desktop",
  ]

  static func isWorkstation(_ host: String) -> Bool {
    host.lowercased().identifiers.contains { workstations.contains($0) || $0.hasPrefix("macbook") }
  }

  /// Finds "on db-1", "on each replica", "SSH into the new node" and "on your laptop".
  func mention(in text: String) -> Mention? {
    let words: [String] = text.words.prefix(200).map { word in
      String(word.drop { "`*(".contains($0) }.reversed().drop { "`*,.:;)".contains($0) }.reversed())
    }
    let lower: [String] = words.map { $0.lowercased() }
    for index in words.indices.reversed() {
      let earlier: ArraySlice<String> = lower[..<index]
      let isOrder: Bool = earlier.contains(where: ["run", "execute", "exécuter"].contains)
      if lower[index] == "locally", isOrder { return .here }
      let isLogin: Bool =
        ["to", "into", "onto"].contains(lower[index])
        && earlier.suffix(2).contains(where: ["ssh", "log", "login"].contains)
      guard isLogin || lower[index] == "on" || lower[index] == "sur", index + 1 < words.count else {
        continue
      }
      let next: String = words[index + 1]
      if known.host(next) != nil { return .host(Login(host: next)) }
      guard
        isLogin || isOrder || index == 0 || text.hasSuffix(":")
          || ["then", "now"].contains(earlier.last)
      else { continue }
      // "On db1:", but not "the backup on S3".
      let standsAlone: Bool =
        (index == 0 || isLogin || isOrder) && index + 2 == words.count
        && next.first?.isLowercase == true
      let isHostName: Bool =
        next.first?.isLetter == true && next.has(anyOf: "0123456789")
        && (next.has(anyOf: "-.") || standsAlone)
        || next.split(separator: ".").compactMap { UInt8($0) }.count == 4
      if isHostName, Login(host: next).isLiteral { return .host(Login(host: next)) }
      let phrase: ArraySlice<String> = lower[(index + 1)...].prefix(4)
      if phrase.prefix(2).contains(where: Self.workstations.contains) { return .here }
      guard
        let end = phrase.firstIndex(where: { Self.nouns.contains($0) || Self.roles.contains($0) })
      else { continue }
      let description: [String] = phrase[...end].filter {
        !["the", "a", "that", "this", "same"].contains($0)
      }
      let login: Login = Login(host: description.joined(separator: " "), isDescription: true)
      return description.count == 1 && Self.nouns.contains(description[0])
        ? .same(login) : .host(login)
    }
    return nil
  }
}
