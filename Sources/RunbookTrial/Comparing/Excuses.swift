import Glibc
import RunbookCore

/// The differences that do not count because of their names: known noise, and the user's `--ignore`.
///
/// A pattern is a shell glob whose `*` also matches slashes. It covers everything below what it matches.
package struct Excuses: Sendable {
  enum Reason: Sendable { case noise, ignored }

  private let ignored: [String]
  private let noise: [String]
  private let excusesLogs: Bool

  /// - Parameter places: the compared directories. One that the user names is not noise as a whole.
  package init(ignoring ignored: [String], places: [String]) {
    self.ignored = ignored.map { $0.count > 1 && $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
    excusesLogs = !places.contains { $0.hasPrefix("/var/log") }
    noise = (Self.own + Self.system + Self.databases + Self.services).filter { pattern in
      !places.contains { Self.matches(pattern, $0) }
    }
  }

  /// Whether a pattern can match any name.
  package static func isValid(_ pattern: String) -> Bool {
    ["/", "*", "service:", "port:", "check:", "postgres", "redis:"].contains(
      where: pattern.hasPrefix)
  }

  /// The pattern for exactly this name.
  static func pattern(for name: String) -> String {
    name.escaping(["*": "\\*", "?": "\\?", "[": "\\[", "\\": "\\\\"])
  }

  func reason(for name: String) -> Reason? {
    if ignored.contains(where: { Self.matches($0, name) }) { return .ignored }
    return noise.contains { Self.matches($0, name) } ? .noise : nil
  }

  func reason(for change: HostChange) -> Reason? {
    let name = change.item.name
    let named = reason(for: name)
    guard let after = change.after else {
      // A database's files come and go, but not the directory that holds them.
      let isLost =
        change.before?.isDirectory == true && Self.databases.contains { fnmatch($0, name, 0) == 0 }
      return named == .noise && isLost ? nil : named
    }
    if let named { return named }
    let isLog = excusesLogs && name.hasPrefix("/var/log/")
    guard var grown = change.before else {
      let isOurs =
        after.isDirectory
        && ["/.local", "/.local/state", "/reprise"].contains(where: name.hasSuffix)
      return isOurs || isLog ? .noise : nil
    }
    // A log may appear and grow, but must not vanish or shrink.
    grown.content = after.content
    return isLog && grown == after && after.size >= grown.size ? .noise : nil
  }

  private static func matches(_ pattern: String, _ name: String) -> Bool {
    let leadingDirectory: Int32 = 8  // FNM_LEADING_DIR, hidden behind _GNU_SOURCE
    return fnmatch(pattern, name, leadingDirectory) == 0
  }

  private static let own: [String] = [
    "*state/reprise", "*/reprise/kept-files", "*/reprise/.*", "*/reprise/*-????????",
    "*/reprise/test-*",
    "*/.reprise-*",
    "*/reprise-state-*", "*/reprise-code.*", "*/reprise-test-??????", "/var/tmp/reprise-kept-*",
    "/var/tmp/reprise-lock*",
  ]

  private static let system: [String] = [
    "/etc/passwd-", "/etc/shadow-", "/etc/group-", "/etc/gshadow-", "/etc/subuid-", "/etc/subgid-",
    "/etc/.pwd.lock", "/etc/ld.so.cache", "/etc/.updated", "/var/.updated",
    "*/.cache", "*/__pycache__", "*/.ansible", "*/.*_history", "*/.lesshst", "*/.wget-hsts",
    "*/.sudo_as_admin_successful", "*.pid", "*/systemd-private-*", "/tmp/hsperfdata_*",
    "/run/systemd/[!s]*", "/run/systemd/s[!y]*", "/run/log", "/run/lock", "/run/user", "/run/sudo",
    "/run/mount", "/run/udev",
    "/run/utmp", "/run/motd.dynamic", "/run/credentials", "/run/faillock", "/run/sshd",
    "/run/xtables.lock",
    "/var/cache", "/var/log/journal", "/var/log/lastlog", "/var/log/faillog",
    "/var/lib/systemd/timers", "/var/lib/systemd/timesync", "/var/lib/systemd/random-seed",
    "/var/lib/systemd/catalog", "/var/lib/sudo", "/var/lib/apt", "/var/lib/dnf", "/var/lib/dhcp",
    "/var/lib/chrony", "/var/lib/logrotate", "/var/lib/rsyslog", "/var/lib/NetworkManager",
    "/var/lib/dpkg/*-old", "/var/lib/dpkg/lock*", "/var/lib/dpkg/triggers", "/var/lib/rpm",
    "/var/spool/anacron", "/var/spool/postfix", "/var/spool/exim4",
  ]

  /// They differ after any query, so dumps and checks tell whether the rows are restored.
  private static let databases: [String] =
    ["/var/lib/postgresql", "/var/lib/pgsql"].flatMap { root in
      [
        "base", "global", "pg_wal", "pg_xact", "pg_stat", "pg_stat_tmp", "pg_subtrans",
        "pg_logical",
        "pg_multixact", "pg_commit_ts", "pg_notify", "pg_serial", "pg_snapshots", "pg_dynshmem",
        "pg_replslot/*/state", "postmaster.opts", "current_logfiles",
      ].map { "\(root)/*/\($0)" }
    } + [
      "/run/postgresql/*", "/tmp/.s.PGSQL.*", "/var/lib/mysql/*", "/var/lib/mongodb",
      "/var/lib/etcd", "*/dump.rdb", "*/appendonlydir", "/var/lib/nginx/*",
    ]

  /// Started on demand, or by a timer.
  private static let services: [String] = [
    "user@*", "user-runtime-dir@*", "run-*", "ssh@*", "sshd@*", "dbus", "polkit", "packagekit",
    "fwupd",
    "systemd-hostnamed", "systemd-timedated", "systemd-localed", "systemd-logind",
    "systemd-userdbd",
  ].map { "service:" + $0 }
}
