import Foundation
import Glibc

/// Looks into `/proc`.
package enum ProcessTable {
  /// The parent of every process.
  package static func parents() -> [pid_t: pid_t] {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    var parents: [pid_t: pid_t] = [:]
    for pid in names.compactMap({ pid_t($0) }) { parents[pid] = parent(of: pid) }
    return parents
  }

  package static func children(of parent: pid_t) -> [pid_t] {
    parents().filter { $0.value == parent }.map(\.key)
  }

  package static func processes(of user: UInt32) -> [pid_t] {
    parents().keys.filter { pid in
      var status = stat()
      return stat("/proc/\(pid)", &status) == 0 && status.st_uid == user
    }
  }

  package static func isSSHD(_ pid: pid_t) -> Bool {
    let name = try? String(contentsOfFile: "/proc/\(pid)/comm", encoding: .utf8)
    return name?.hasPrefix("sshd") ?? false
  }

  /// Resident memory of this process, in bytes.
  package static var residentBytes: Int {
    let fields = (try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8)) ?? ""
    let pages = fields.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
    return pages * sysconf(Int32(_SC_PAGESIZE))
  }

  /// KiB that a process had resident at most so far; 0 of one that has ended.
  package static func peakKiB(of pid: pid_t) -> Int {
    let status = (try? String(contentsOfFile: "/proc/\(pid)/status", encoding: .utf8)) ?? ""
    return status.firstMatch(of: /VmHWM:\s+(\d+) kB/).flatMap { Int($0.1) } ?? 0
  }

  /// Processor time that a process has used so far, in hundredths of a second; not that of others which it started.
  package static func processorTime(of pid: pid_t) -> Int {
    state(of: pid).dropFirst(12).prefix(2).reduce(0) { $0 + (Int($1) ?? 0) }
  }

  private static func parent(of pid: pid_t) -> pid_t? {
    state(of: pid).dropFirst(2).first.flatMap { pid_t($0) }
  }

  /// What `/proc/PID/stat` has from the end of the program's name on.
  private static func state(of pid: pid_t) -> [Substring] {
    let text = (try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8)) ?? ""
    return text.lastIndex(of: ")").map { text[$0...].split(separator: " ") } ?? []
  }
}
