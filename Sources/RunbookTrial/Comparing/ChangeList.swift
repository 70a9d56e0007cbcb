import RunbookCore
import RunbookReport

/// Differences as a finding lists them: the causes first, and without what those explain.
struct ChangeList {
  private static let mostItems: Int = 6

  /// One host's example of each item, without the files of a package and the inside of a directory that has come or gone.
  private var causes: [HostChange] = []

  init(_ changes: [HostChange]) {
    let packages: [HostChange] = changes.filter(\.item.isPackage)
    // A package that is only held or released has the same files.
    let moved: [HostChange] = packages.filter {
      $0.before?.content != $0.after?.content || $0.before?.owner != $0.after?.owner
    }
    let owned: Set<String> = Set(moved.flatMap { ($0.before?.text ?? []) + ($0.after?.text ?? []) })
    var (names, whole): (Set<String>, Set<Substring>) = ([], [])
    for change in packages + changes.filter({ !$0.item.isPackage })
    where names.insert(change.item.name).inserted {
      let name: String = change.item.name
      let isInside: Bool = name.indices.contains { name[$0] == "/" && whole.contains(name[..<$0]) }
      if change.before == nil || change.after == nil { whole.insert(name[...]) }
      // dpkg knows /usr/bin as /bin too.
      if isInside || owned.contains(name) || owned.contains(String(name.trimmingPrefix("/usr"))) {
        continue
      }
      causes.append(change)
    }
  }

  /// The name to suggest for `--ignore`.
  var first: String? { causes.first?.item.name }

  var lines: [String] {
    let groups: [(name: String, changes: [HostChange])] = Dictionary(
      grouping: causes, by: Self.group
    )
    .map { ($0, $1) }.sorted { one, other in
      (one.changes[0].item.isPackage ? 0 : 1, one.name) < (
        other.changes[0].item.isPackage ? 0 : 1, other.name
      )
    }
    if causes.count <= Self.mostItems { return causes.flatMap(\.lines) }
    // A flood gets a line for each place, so that a lone difference is not lost in it.
    let lines: [[String]] = groups.map { name, changes in
      guard changes.count > 2 else { return changes.flatMap(\.lines) }
      let names: [String] = changes.map {
        String($0.item.name.dropFirst(name.count).trimmingPrefix("/"))
      }
      return [Printable.text("\(name)  \(changes.count) differ: " + Words.list(names, most: 3))]
    }
    let rest: Int = groups.dropFirst(2 * Self.mostItems).map(\.changes.count).reduce(0, +)
    return lines.prefix(2 * Self.mostItems).joined() + (rest > 0 ? ["… and \(rest) more"] : [])
  }

  /// `package:`, `/etc/nginx` or `/usr`.
  private static func group(of change: HostChange) -> String {
    let name: String = change.item.name
    guard name.hasPrefix("/") else { return String(name.prefix { $0 != ":" }) + ":" }
    return name.pieces(between: "/").prefix(name.hasPrefix("/usr/") ? 2 : 3).joined(separator: "/")
  }
}
