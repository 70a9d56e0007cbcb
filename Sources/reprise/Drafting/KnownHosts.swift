import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// The hosts that a new runbook can name, from the site's inventory or an inventory file beside the runbooks.
struct KnownHosts {
  /// A group, and what has to be declared for it.
  typealias Selection = (declarations: [String], group: String)

  /// The `inventory` line to add if the site declares none.
  private(set) var declaration: String?
  /// The groups of `site.runbook`.
  let groups: [String]
  private(set) var hosts: [String] = []
  private var users: [String: String] = [:]

  init(_ directory: RunbookDirectory) {
    let site = try? directory.read(Path.join(directory.path, "site.runbook"))
    groups = site.map(SiteGroups.names) ?? []
    let files = TextFile.names(in: directory.path).sorted()
      .filter { [".tsv", ".csv", ".json"].contains(where: $0.hasSuffix) }
    for declaration in [nil] + files.map({ "inventory " + Self.literal($0) }) where hosts.isEmpty {
      let found = Self.hosts(directory, declaration ?? "")
      hosts = found.map(\.name)
      for host in found { users[host.name] = host.user }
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
    let word = host.lowercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" }
    let group = "only_" + String(word)
    return ((declaration.map { [$0] } ?? []) + ["hosts \(group) is \"\(host)\""], group)
  }

  /// The text as a string of the runbook language.
  private static func literal(_ text: String) -> String {
    let escaped = text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
    return "\"" + escaped.replacing("$", with: "$$") + "\""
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
    let quoted = names.map(Self.literal).joined(separator: ", ")
    return (inventory + ["hosts chosen is \(quoted)"], "chosen")
  }
}
