import RunbookCore
import RunbookEngine
import Synchronization

/// Logs in to hosts before their turn, a few at a time, and each at most once. No failure here is ever reported.
///
/// It begins after an ordinary login has succeeded, and stops for good at the first refusal, because servers ban a client
/// for failed logins. It also stops once a login has waited too long: batches that slow gain nothing from it.
///
/// A class because the driver's dials and its own tasks share it.
final class EarlyLogins: Sendable {
  typealias Login = @Sendable (Host) async throws(TransportError) -> WaitingShell?

  private struct Entry {
    let host: Host
    let task: Task<WaitingShell?, Never>
  }

  private struct State {
    var queue: [Host] = []
    /// The logins that are underway or waiting, by the host's name.
    var entries: [String: Entry] = [:]
    /// The hosts that were expected or needed before.
    var known: Set<String> = []
    var underway: Int = 0
    var hasLoggedIn: Bool = false
    var isStopped: Bool = false
  }

  private let state: Mutex<State> = Mutex(State())
  private let concurrency: Int
  private let lifetime: Duration
  private let login: Login

  init(concurrency: Int, lifetime: Duration, login: @escaping Login) {
    (self.concurrency, self.lifetime, self.login) = (concurrency, lifetime, login)
  }

  func expect(_ hosts: [Host]) {
    update { state in
      for host in hosts where state.known.insert(host.name).inserted { state.queue.append(host) }
    }
  }

  func noteOrdinaryLogin() { update { $0.hasLoggedIn = true } }

  /// The host's turn has come. Waits for its login if that is underway; one that has not begun never will.
  func take(_ host: Host) async -> WaitingShell? {
    let entry: Entry? = update { state in
      if !state.known.insert(host.name).inserted { state.queue.removeAll { $0.name == host.name } }
      return state.entries.removeValue(forKey: host.name)
    }
    guard let entry else { return nil }
    guard entry.host == host else {
      Self.discard(entry)
      return nil
    }
    return await withTaskCancellationHandler {
      await entry.task.value
    } onCancel: {
      entry.task.cancel()
    }
  }

  func shutDown() {
    let entries: [Entry] = update { state in
      defer { (state.entries, state.isStopped) = ([:], true) }
      return Array(state.entries.values)
    }
    entries.forEach(Self.discard)
  }

  private static func discard(_ entry: Entry) {
    entry.task.cancel()
    Task { await entry.task.value?.close() }
  }

  /// Changes the state, and starts the logins that it then has room for.
  private func update<Value>(_ change: (inout State) -> Value) -> Value {
    state.withLock { state in
      let value: Value = change(&state)
      while state.hasLoggedIn, !state.isStopped, state.underway < concurrency,
        state.entries.count < Limits.logins, !state.queue.isEmpty
      {
        let host: Host = state.queue.removeFirst()
        state.underway += 1
        // Detached, so that it does not inherit the `DialTimer` of another host.
        state.entries[host.name] = Entry(
          host: host, task: Task.detached { await self.logIn(to: host) })
      }
      return value
    }
  }

  private func logIn(to host: Host) async -> WaitingShell? {
    var (shell, isRefused): (WaitingShell?, Bool) = (nil, false)
    do throws(TransportError) {
      shell = try await login(host)
    } catch {
      HostLog(host)("no early login: \(error.reason)")
      isRefused = !error.isTransient
    }
    update { state in
      state.underway -= 1
      if isRefused { state.isStopped = true }
      if shell == nil { state.entries[host.name] = nil }
    }
    guard let shell else { return nil }
    HostLog(host)("logged in early; the shell waits for its turn")
    Task { [weak self, lifetime] in
      try? await Task.sleep(for: lifetime)
      self?.expire(host.name)
    }
    return shell
  }

  private func expire(_ name: String) {
    let entry: Entry? = update { state in
      if state.entries[name] != nil { state.isStopped = true }
      return state.entries.removeValue(forKey: name)
    }
    if let entry { Self.discard(entry) }
  }
}
