import CSpawn
import Glibc
import RunbookCore
import Synchronization

/// The resource limits that this process changes for itself.
///
/// Core dumps are disabled, because they would contain secrets and keys. The limit on open files is raised to
/// the maximum, because every host takes a descriptor. Local actions get the original limits.
package enum ProcessLimits {
  private static let core = __rlimit_resource_t(RLIMIT_CORE.rawValue)
  private static let files = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)

  /// The original limits; empty before `adjust`.
  private static let inherited = Mutex<[(resource: __rlimit_resource_t, limit: rlimit)]>([])

  /// Called once, before there is another thread.
  package static func adjust() {
    // A core dump piped to a program (`|` in core_pattern) ignores RLIMIT_CORE; only this prevents it.
    set_dumpable(0)
    for resource in [core, files] {
      var limit = rlimit()
      guard getrlimit(resource, &limit) == 0 else { continue }
      inherited.withLock { $0.append((resource, limit)) }
      limit.rlim_cur = resource == core ? 0 : limit.rlim_max
      setrlimit(resource, &limit)
    }
  }

  private static var mostFiles: Int {
    var limit = rlimit()
    return getrlimit(files, &limit) == 0 ? Int(clamping: limit.rlim_cur) : 1024
  }

  /// How many connections may be made at the same time: each needs some more files for a moment.
  package static var connectors: Int {
    min(Limits.logins, max(1, mostFiles / Limits.descriptorsPerLogin))
  }

  /// An error message if too few descriptors are left for another connection. The last ones are reserved for
  /// the engine: the runtime aborts if it can't get one to set a timer or inspect its threads.
  package static var descriptorShortage: String? {
    let most = mostFiles
    // The lowest free descriptor; all below it are in use.
    let next = fcntl(0, F_DUPFD_CLOEXEC, 0)
    if next >= 0 { close(next) }
    guard next < 0 || Int(next) >= most - 8 - 6 * connectors else { return nil }
    return "this process is limited to \(most) open files, and each host needs one: raise "
      + "the limit (ulimit -n)"
  }

  /// Restores the original limits in a child.
  package static func giveBack(to process: pid_t) {
    for (resource, limit) in inherited.withLock({ $0 }) {
      var limit = limit
      prlimit(process, resource, &limit, nil)
    }
  }
}
