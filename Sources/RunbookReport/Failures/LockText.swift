import RunbookCore

/// The locks that a run has left on hosts, and how to remove them.
struct LockText {
  private let state: RunState

  init(_ state: RunState) { self.state = state }

  var lines: [Line] {
    let unreached = state.unreleasedHosts.filter { Participation(of: .host($0), in: state).isGivenUp }
      .map { ($0, Participation(of: .host($0), in: state).isLeftBehind ? "it was left behind" : "it can't be reached") }
    let kept = state.keptLocks.map { ($0.key, $0.value) } + unreached
    return kept.sorted { $0.0 < $1.0 }.flatMap(lines)
  }

  private func lines(on host: String, _ problem: String) -> [Line] {
    // An adopted inventory may no longer list the host.
    let known = state.lockNames(on: host)
    let names = known.isEmpty ? state.declaredLockNames : known
    var line = Line()
    line.append(ShownState.failed.glyph)
    line.append(" \(host) still holds " + (names.count == 1 ? "a lock" : "locks"), .strong)
    line.append(" of this run, " + names.map { "\"\($0)\"" }.joined(separator: ", "))
    line.append(": " + Printable.text(problem))
    return [line, Detail.toDo.line("on \(host):  " + removal)]
  }

  /// A command that removes the lock files which name this run, in the format of `lock.sh`. `-type f` keeps
  /// it from reading a FIFO.
  private var removal: String {
    let holder = "\(state.runID) \(state.startedAt?.milliseconds ?? 0)"
    return "find /var/tmp/reprise-lock* -type f -exec grep -lxF '\(holder)' {} + | xargs rm -f"
  }
}
