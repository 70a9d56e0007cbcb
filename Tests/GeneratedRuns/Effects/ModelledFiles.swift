@testable import RunbookCore
@testable import RunbookRehearsal

/// Files and the services that load them, as `write.sh`, `undo.sh` and `reprise_apply` treat them. Each user has
/// backups and notes of their own.
struct ModelledFiles: Sendable {
  /// What a built-in script is asked to do.
  struct Script: CustomStringConvertible {
    let writes: Bool
    let undoes: Bool
    let applies: Bool
    /// The step that its `apply` names; nil if that does nothing.
    let applied: Int?

    init(_ call: SimulatedFleet.Call) {
      let lines = call.script.suffix(200).split(separator: "\n")
      func calls(_ name: String) -> Bool { lines.last ?? "" == name || lines.contains("(\(name))") }
      (writes, undoes, applies) = (
        calls("reprise_write"), calls("reprise_undo_write"), calls("reprise_apply")
      )
      applied = lines.first { $0.hasPrefix("reload ") }.flatMap { Int($0.dropFirst(7)) }
    }

    var description: String {
      [writes ? "write" : nil, undoes ? "undo" : nil, applied.map { "reload \($0)" }].compactMap(
        \.self
      )
      .joined(separator: ", ")
    }
  }

  private struct Owned<Subject: Hashable & Sendable>: Hashable, Sendable {
    var user: String?
    var subject: Subject
  }

  private(set) var content: [Site: String] = [:]
  private(set) var loaded: [Site: String] = [:]
  /// What each task found when it first wrote; nil if there was no file.
  private var backups: [Owned<Site>: String?] = [:]
  /// The tasks that found their file as it should be.
  private var idle: Set<Owned<Site>> = []
  /// The marks of each `apply` that is pending.
  private var owed: Set<Owned<String>> = []

  /// Returns whether the file has changed.
  mutating func write(_ site: Site, _ call: SimulatedFleet.Call) -> Bool {
    let own = Owned(user: call.user, subject: site)
    guard content[site] != call.values["reprise_content"] else {
      idle.insert(own)
      return false
    }
    if backups[own] == nil { backups[own] = .some(content[site]) }
    content[site] = call.values["reprise_content"]
    owe(call)
    return true
  }

  /// Returns false if the backup is missing, although the engine says that there must be one.
  mutating func undo(_ site: Site, _ call: SimulatedFleet.Call) -> Bool {
    let own = Owned(user: call.user, subject: site)
    let wasIdle = idle.remove(own) != nil
    guard let old = backups.removeValue(forKey: own) else {
      return wasIdle || call.values["reprise_done"] == "" || isDue(call)
    }
    content[site] = old
    owe(call)
    return true
  }

  func isDue(_ call: SimulatedFleet.Call) -> Bool {
    call.values["reprise_due"] != nil
      || owed.contains(Owned(user: call.user, subject: call.values["reprise_mark"] ?? ""))
  }

  mutating func apply(_ sites: [Site], _ call: SimulatedFleet.Call) {
    owed.remove(Owned(user: call.user, subject: call.values["reprise_mark"] ?? ""))
    for site in sites { loaded[site] = content[site] }
  }

  private mutating func owe(_ call: SimulatedFleet.Call) {
    for mark in (call.values["reprise_owed"] ?? "").split(separator: "\n") {
      owed.insert(Owned(user: call.user, subject: String(mark)))
    }
  }
}
