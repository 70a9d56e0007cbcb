import RunbookCore

/// The hosts of an `exec` that have no exit status to show.
///
///     ── web-3, web-4 (2 hosts): not run
package enum OmittedHostsText {
  package static func lines(_ state: RunState) -> [Line] {
    let tasks: [String?: [TaskState]] = Dictionary(grouping: state.tasks.values, by: \.id.host)
    var (notRun, unknown): ([String], [String]) = ([], [])
    for host in state.binding.groups[AdHocCommand.group] ?? [] {
      guard let task = tasks[host]?.first, let attempt = state.lastForwardAttempt(of: task) else {
        notRun.append(host)
        continue
      }
      if case .notStarted? = attempt.end?.verdict {
        notRun.append(host)
      } else if attempt.end?.status == nil {
        unknown.append(host)
      }
    }
    return line(unknown, "result unknown") + line(notRun, "not run")
  }

  private static func line(_ hosts: [String], _ remark: String) -> [Line] {
    if hosts.isEmpty { return [] }
    var line: Line = Line("── " + hosts.joined(separator: ", "), .strong)
    if hosts.count > 1 { line.append(" (\(hosts.count) hosts)") }
    line.append(": " + remark, .attention)
    return [line]
  }
}
