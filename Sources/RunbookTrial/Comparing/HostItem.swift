import RunbookCore

/// Something on a host that a rollback has to restore.
struct HostItem: Hashable, Comparable, Sendable {
  let host: Target
  /// As `--ignore` takes it: `/etc/hosts`, `service:nginx`, `port:tcp/80` or `postgres:roles`.
  let name: String

  /// Whether it is a service or a port, and so holds no data.
  var isActivity: Bool { name.hasPrefix("service:") || name.hasPrefix("port:") }

  func contains(_ other: HostItem) -> Bool {
    host == other.host && other.name.hasPrefix(name + "/")
  }

  static func < (left: HostItem, right: HostItem) -> Bool {
    (left.name, left.host) < (right.name, right.host)
  }
}

/// What is compared of an item. Times are not.
struct ItemState: Equatable, Sendable {
  /// The first letter of `ls -l`; a blank for a service or a port.
  var kind: Character = " "
  var mode: String = ""
  var owner: String = ""
  var acl: String = ""
  /// A file's checksum, a link's target, or the addresses of a port.
  var content: String = ""
  var size: Int = 0
  /// The lines of a small text file, for diffs.
  var text: [String]?

  var isDirectory: Bool { kind == "d" }

  static func == (left: ItemState, right: ItemState) -> Bool {
    (left.kind, left.mode, left.owner, left.acl, left.content)
      == (right.kind, right.mode, right.owner, right.acl, right.content)
  }
}

/// How an item differs between two moments. Nil means that it is not there.
struct HostChange: Equatable, Sendable {
  let item: HostItem
  var before: ItemState?
  var after: ItemState?
}
