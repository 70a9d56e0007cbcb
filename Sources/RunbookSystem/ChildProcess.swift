import CSpawn
import Glibc

/// A child process in its own session: the terminal's Ctrl-C does not reach it, and it can be killed together
/// with its children.
package struct ChildProcess: Sendable {
  package enum Failure: Error {
    case system(Int32)
  }

  package let pid: pid_t

  /// Starts `program`, searching PATH. Signals have their default dispositions and none is blocked. The
  /// caller still owns the descriptors; a nil `input` means `/dev/null`. The child gets our environment plus
  /// `environment`, minus the variables in `hiding`.
  ///
  /// All other descriptors are closed, including those we inherited without close-on-exec. Otherwise an
  /// action that outlives us would keep our parent's files, locks and pipes open.
  ///
  /// - Parameter sharesTerminal: the child stays in our session, and so can use our terminal.
  package static func spawn(
    _ program: String, _ arguments: [String], input: Int32?, output: Int32, errors: Int32,
    environment: [String: String] = [:], hiding: Set<String> = [], sharesTerminal: Bool = false
  ) -> Result<ChildProcess, Failure> {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    if let input {
      posix_spawn_file_actions_adddup2(&actions, input, 0)
    } else {
      posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
    }
    posix_spawn_file_actions_adddup2(&actions, output, 1)
    posix_spawn_file_actions_adddup2(&actions, errors, 2)
    DescriptorClosing.best.add(to: &actions)

    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var none = sigset_t()
    var all = sigset_t()
    sigemptyset(&none)
    sigfillset(&all)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setsigdefault(&attributes, &all)
    let newSession: Int32 = 0x80  // POSIX_SPAWN_SETSID, hidden behind _GNU_SOURCE
    posix_spawnattr_setflags(
      &attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (sharesTerminal ? 0 : newSession)))

    var words: [UnsafeMutablePointer<CChar>?] = ([program] + arguments).map { strdup($0) }
    defer { for word in words { free(word) } }
    words.append(nil)
    let variables = environment.map { strdup("\($0.key)=\($0.value)") }
    defer { for variable in variables { free(variable) } }
    let kept = inherited(without: hiding.union(environment.keys))
    var pid: pid_t = 0
    let code = posix_spawnp(
      &pid, program, &actions, &attributes, words, variables + kept + [nil])
    guard code == 0 else { return .failure(.system(code)) }
    ProcessLimits.giveBack(to: pid)
    return .success(ChildProcess(pid: pid))
  }

  private static func inherited(
    without left: Set<String>
  ) -> [UnsafeMutablePointer<CChar>?] {
    var kept: [UnsafeMutablePointer<CChar>?] = []
    var position = environ
    while let variable = position.pointee {
      let name = String(cString: variable).prefix { $0 != "=" }
      if !left.contains(String(name)) { kept.append(variable) }
      position += 1
    }
    return kept
  }

  /// The exit status (128 + the signal's number after a signal) of a child that has closed its
  /// output, so is about to end. Nil: it did not end in time and was killed.
  package func reap(by deadline: Deadline) -> Int32? {
    var status: Int32 = 0
    while true {
      switch retryOnInterrupt({ waitpid(pid, &status, WNOHANG) }) {
      case pid: return Self.exitStatus(status)
      case 0: break
      default: return nil
      }
      if deadline.hasPassed {
        killAndReap()
        return nil
      }
      poll(nil, 0, 1)  // The kernel offers no descriptor to wait on without _GNU_SOURCE.
    }
  }

  /// The exit status, or nil while the child runs. Reaps the child, so the status is returned only once.
  package var exitStatus: Int32? {
    var status: Int32 = 0
    guard waitpid(pid, &status, WNOHANG) == pid else { return nil }
    return Self.exitStatus(status)
  }

  package var hasEnded: Bool {
    var facts = siginfo_t()
    return waitid(P_PID, id_t(pid), &facts, WEXITED | WNOHANG | WNOWAIT) == 0 && facts.si_signo != 0
  }

  /// Sends SIGTERM.
  package func end() { kill(pid, SIGTERM) }

  /// 128 + the signal's number after a signal.
  private static func exitStatus(_ status: Int32) -> Int32 {
    (status & 0x7f) == 0 ? (status >> 8) & 0xff : 128 + (status & 0x7f)
  }

  /// Kills the child and its process group, and reaps the child.
  package func killAndReap() {
    precondition(pid > 0, "a signal to \(pid) would reach other processes")
    kill(-pid, SIGKILL)
    kill(pid, SIGKILL)
    var status: Int32 = 0
    retryOnInterrupt { waitpid(pid, &status, 0) }
  }

  /// Reaps the child if it has ended.
  package func hasBeenReaped() -> Bool {
    var status: Int32 = 0
    return waitpid(pid, &status, WNOHANG) == pid
  }

  /// Waits for the child; kills it alone, not its group, when it does not end in time.
  package func reapAlone(by deadline: Deadline) {
    var status: Int32 = 0
    while waitpid(pid, &status, WNOHANG) == 0 {
      if deadline.hasPassed {
        kill(pid, SIGKILL)
        retryOnInterrupt { waitpid(pid, &status, 0) }
        return
      }
      poll(nil, 0, 2)  // The kernel offers no descriptor to wait on without _GNU_SOURCE.
    }
  }
}
