import RunbookCore

/// The hosts that a running run waits for, and how to go on without them.
///
///     ✗ no connection to web-2: connection refused; giving up in 4m52s
///     If web-2 is gone for good:  reprise resume 7f3c --without web-2
struct AwaitedText {
  let state: RunState
  let commands: Commands

  private static let mostReasons: Int = 6

  func lines(now: Timestamp) -> [Line] {
    let groups = Dictionary(grouping: state.awaitedHosts) {
      state.withoutPlace($0.reason, of: $0.host)
    }
    return groups.sorted { $0.key < $1.key }.prefix(Self.mostReasons).map { reason, hosts in
      var line = Line()
      line.append(ShownState.failed.glyph)
      line.append(" no connection to " + Words.list(hosts.map { Words.host($0.host) }), .strong)
      line.append(": \(reason); " + Self.countdown(to: hosts.map(\.until).min() ?? now, now: now))
      return line
    }
  }

  static func countdown(to end: Timestamp, now: Timestamp) -> String {
    end > now
      ? "giving up in " + DurationText.elapsed(end.milliseconds - now.milliseconds + 999)
      : "last try"
  }

  var offer: [Line] { NextCommands.continuing(state).map(leaving) ?? [] }

  /// For a run that has stopped. Only such a run takes an override together with `--without`.
  func offer(_ command: NextCommand) -> [Line] {
    guard case .resumeWithout(let hosts) = command,
      case let awaited = HostlessSteps(state).foreseen(without: hosts), !awaited.isEmpty
    else { return leaving(command) }
    return leaving(command)
      + Line("  No change follows without \(Words.list(awaited)), unless you say so:  ")
      .ending(with: commands.text(of: command, state) + Safeguard.flag([.missedStep]))
  }

  /// For a command with `--without`.
  private func leaving(_ command: NextCommand) -> [Line] {
    let (hosts, skipped): ([String], [StepPath]) =
      switch command {
      case .resumeWithout(let hosts): (hosts, state.stepsWithNoOtherHost(than: hosts))
      case .rollbackWithout(let hosts): (hosts, [])
      default: ([], [])
      }
    let warning = Line("  That skips \(Words.list(skipped)), for which there is no other host.")
    return Line("If \(hosts.count == 1 ? "\(hosts[0]) is" : "they are") gone for good:  ")
      .ending(with: commands.text(of: command, state)) + (skipped.isEmpty ? [] : [warning])
  }
}

extension RunState {
  var awaitedHosts: [AwaitedHost] {
    owner.awaited.isEmpty ? [] : inInventoryOrder(Array(owner.awaited.values), by: \.host.name)
  }

  /// Whether the task is underway on a host that does not answer.
  package func isCutOff(_ task: TaskState) -> Bool {
    owner.awaited[site(of: task.id)] != nil && shown(task) == .running
  }
}
