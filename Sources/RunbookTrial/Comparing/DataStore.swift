import Glibc

/// A server whose files differ after any query. They count as noise only where something else has compared the data: a dump, or a
/// user's description.
struct DataStore: Hashable, Sendable {
  let title: String
  /// As the items of its dumps begin.
  let server: String
  let directory: String
  private let patterns: [String]

  private static let ofPostgreSQL: [String] = [
    "base", "global", "pg_wal", "pg_xact", "pg_stat", "pg_stat_tmp", "pg_subtrans", "pg_logical",
    "pg_multixact", "pg_commit_ts", "pg_notify", "pg_serial", "pg_snapshots", "pg_dynshmem",
    "pg_replslot/*/state", "postmaster.opts", "current_logfiles",
  ]

  static let all: [DataStore] =
    ["/var/lib/postgresql", "/var/lib/pgsql"].map { root in
      DataStore(
        title: "PostgreSQL", server: "postgres", directory: root,
        patterns: ofPostgreSQL.map { "\(root)/*/\($0)" })
    } + [
      DataStore(
        title: "MariaDB or MySQL", server: "mysql", directory: "/var/lib/mysql",
        patterns: ["/var/lib/mysql/*"]),
      DataStore(
        title: "Redis", server: "redis", directory: "/var/lib/redis",
        patterns: ["*/dump.rdb", "*/appendonlydir"]),
      DataStore(
        title: "MongoDB", server: "mongodb", directory: "/var/lib/mongodb",
        patterns: ["/var/lib/mongodb"]),
      DataStore(
        title: "etcd", server: "etcd", directory: "/var/lib/etcd", patterns: ["/var/lib/etcd"]),
    ]

  static func holding(_ path: String) -> DataStore? {
    all.first { store in store.patterns.contains { Excuses.matches($0, path) } }
  }

  /// Whether the path is one of its main directories, which never come and go.
  func isRoot(_ path: String) -> Bool { patterns.contains { fnmatch($0, path, 0) == 0 } }
}
