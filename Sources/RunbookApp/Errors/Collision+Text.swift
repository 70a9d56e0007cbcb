import RunbookCore
import RunbookReport

extension Collision {
  /// `run 7f3c of deploy has left drain on web-1 in place`
  package var problem: String {
    let run = "run \(other.runID) of \(other.identity)"
    let names: String = Words.list(other.inWords(tasks), most: 3)
    switch cause {
    case .atWork: return "\(run) is at work on the same hosts"
    case .runningAction: return "\(run) is still running \(names)"
    case .silentHost: return "\(run) may still be running \(names), and can't be asked from here"
    case .temporaryChange: return "\(run) has left \(names) in place"
    }
  }

  /// The ways out, the safe one first.
  package func remedy(_ commands: Commands) -> String {
    let id: String = other.runID
    let (resume, close) = ("`\(commands.resume(id))`", "`\(commands.close(id))`")
    let way: String
    if cause == .atWork {
      way = "Wait for its end with `\(commands.logs(id, "--follow"))`"
    } else if other.outcome?.isFinal == true {
      way = "Wait until that action has ended; `\(commands.show(id))` shows the run"
    } else if cause != .temporaryChange {
      way = "Continue that run with \(resume), or stop its action and give it up with \(close)"
    } else if !other.questions.isEmpty {
      way = "That run waits for an answer: `\(commands.show(id))`"
    } else {
      way =
        (other.isDeadEnd ? "Undo that run" : "Continue that run with \(resume), undo it")
        + " with `\(commands.rollback(id))`, or leave it as it is with \(close)"
    }
    return "nothing was started. \(way). To go ahead regardless, add" + Safeguard.flag([safeguard])
  }
}

extension Blackout {
  /// The refusal of a command that the server has started, if it was for a collision. Only that command asks the hosts.
  ///
  /// - Parameter maySee: whether the person may know of the run with this id.
  @MainActor init?(collisionIn complaint: String, maySee: (String) async -> Bool) async {
    let lines: [Substring] = complaint.split(separator: "\n").suffix(2)
    guard lines.count == 2, lines[0].hasPrefix("error: "),
      let safeguard = Safeguard.collisions.first(where: { lines[1].hasSuffix(Safeguard.flag([$0])) }
      )
    else { return nil }
    let problem: Substring = lines[0].trimmingPrefix("error: ")
    guard let run = problem.split(separator: " ").dropFirst().first, await maySee(String(run))
    else {
      self.init(collision: safeguard)
      return
    }
    self.init(safeguards: [safeguard], reason: String(problem))
  }

  /// It names no run and no host, since a reader may not be allowed to see them.
  init(collision safeguard: Safeguard) {
    self.init(
      safeguards: [safeguard],
      reason: safeguard == .temporaryChange
        ? "another run has left a temporary change in place"
        : "another run of this runbook may be at work on its hosts")
  }
}
