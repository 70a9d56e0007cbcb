import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// The hosts that a new runbook can name, from the site's inventory or an inventory file beside the runbooks.
package struct KnownHosts {
  /// A group, and what has to be declared for it.
  typealias Selection = (declarations: [String], group: String)

  /// The `inventory` line to add if the site declares none.
  private(set) var declaration: String?
  /// The groups of `site.runbook`.
  package let groups: [String]
  package private(set) var hosts: [String] = []
  /// The names that `site.runbook` declares. A runbook can't declare them again.
  let siteNames: Set<String>
  let siteSelectsShell: Bool
  private(set) var users: [String: String] = [:]
  private var addresses: [String: [String]] = [:]

  package init(_ directory: RunbookDirectory) {
    let site = try? directory.read(Path.join(directory.path, "site.runbook"))
    groups = site.map(SiteGroups.names) ?? []
    let text: String = String(decoding: site?.bytes ?? [], as: UTF8.self)
    siteNames = Set(text.matches(of: /(?:input|secret|hosts|shell)\s+(\w+)/).map { String($0.1) })
    siteSelectsShell = text.replacing(/(?m)(?:^|\s)\/\/.*/, with: "").contains(/\bshell\s+is\s*"/)
    let files = TextFile.names(in: directory.path).sorted()
      .filter { [".tsv", ".csv", ".json"].contains(where: $0.hasSuffix) }
    for declaration in [nil] + files.map({ "inventory " + $0.literal }) where hosts.isEmpty {
      let found = Self.hosts(directory, declaration ?? "")
      hosts = found.map(\.name)
      for host in found {
        users[host.name] = host.user
        addresses[host.address, default: []].append(host.name)
      }
      if !hosts.isEmpty { self.declaration = declaration }
    }
  }

  private static func hosts(
    _ directory: RunbookDirectory, _ declaration: String
  ) -> [RunbookCore.Host] {
    let text = """
      runbook all {
        \(declaration) hosts every_host where name != ""
        step a on every_host { check `true` }
      }
      """
    let source = SourceFile(name: Path.join(directory.path, "all.runbook"), text: text)
    guard let result = try? directory.compile(source), let plan = result.plan,
      let found = try? RunbookDirectory.inventory(of: plan, sources: result.sources, override: nil)
    else { return [] }
    return (found.inventory?.rows ?? []).filter { $0.problem == nil }.map(\.host)
  }

  /// Selects the host of `ssh HOST`. For `ssh USER@HOST`, the inventory must have the same user.
  func selection(ofLogin login: String) -> Selection? {
    let parts = login.split(separator: "@").map(String.init)
    guard let host = parts.last, parts.count < 3, hosts.contains(host),
      parts.count == 1 || users[host] == parts[0]
    else { return nil }
    return selection(ofHost: host)
  }

  /// The one host that has this name or address.
  func host(_ word: String) -> String? {
    if hosts.contains(word) { return word }
    return addresses[word].flatMap { $0.count == 1 ? $0[0] : nil }
  }

  func selection(ofHost host: String) -> Selection {
    let word = host.lowercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" }
    let group = "only_" + String(word)
    return ((declaration.map { [$0] } ?? []) + ["hosts \(group) is \(host.literal)"], group)
  }

  /// The possible answers, as a list for a prompt.
  var list: String { Words.list(groups + ["all"] + hosts, most: 12) }

  /// Turns an answer into a selection. The answer is a group, `all`, or host names.
  func selection(_ answer: String) throws(CommandError) -> Selection {
    let inventory = declaration.map { [$0] } ?? []
    if groups.contains(answer) { return (inventory, answer) }
    if answer == "all" {
      return (inventory + ["hosts every_host where name != \"\""], "every_host")
    }
    let names = answer.split { " ,".contains($0) }.map(String.init)
    if let unknown = names.first(where: { !hosts.contains($0) }) ?? (names.isEmpty ? "" : nil) {
      let known = hosts.isEmpty ? "there is no inventory" : "there are " + list
      throw .usage(
        "no group or host named `\(unknown)`",
        help: Suggestion.help(for: unknown, among: groups + hosts) ?? known)
    }
    let quoted = names.map(\.literal).joined(separator: ", ")
    return (inventory + ["hosts chosen is \(quoted)"], "chosen")
  }
}
