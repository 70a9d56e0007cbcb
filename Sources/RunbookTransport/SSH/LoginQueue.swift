import RunbookCore
import RunbookEngine

/// Limits the concurrent logins that share a bottleneck. Logins that share none do not wait for each other.
///
/// An actor because all dials of a process share it.
actor LoginQueue {
  enum Bottleneck: Hashable {
    case server(address: String, port: Int)
    /// A jump host, or a ProxyCommand.
    case proxy(String)
    /// This machine's processors, for `ssh -G`.
    case configuration
    /// The same for `ssh` itself, whose key exchange takes far longer to compute than that of libssh2.
    case openSSH

    fileprivate var limit: Int {
      switch self {
      case .server, .proxy: Limits.loginsPerServer
      case .configuration: 16
      case .openSSH: Limits.openSSHLogins
      }
    }
  }

  /// After this time, a login is presumably past its jump host, and waits for a silent host behind it.
  private let proxyTime: Duration
  private let prompter: LoginPrompter?
  private var admitted: [Bottleneck: Set<Int>] = [:]
  private var waiting: [Bottleneck: [CheckedContinuation<Int, Never>]] = [:]
  private var lastTicket: Int = 0

  init(prompter: LoginPrompter?, proxyTime: Duration = .seconds(Limits.proxiedLoginSeconds)) {
    self.prompter = prompter
    self.proxyTime = proxyTime
  }

  /// Runs `login` once it has a place at each bottleneck. The wait is bounded because every login is.
  nonisolated(nonsending) func run<Value, Failure: Error>(
    through bottlenecks: [Bottleneck], _ login: () async throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    DialTimer.current?.markQueued()
    var tickets: [Bottleneck: Int] = [:]
    for bottleneck in bottlenecks { tickets[bottleneck] = await enter(bottleneck) }
    await scheduleRelease(of: tickets.filter { if case .proxy = $0.key { true } else { false } })
    do {
      let value = try await login()
      await release(tickets)
      return value
    } catch {
      await release(tickets)
      throw error
    }
  }

  private func enter(_ bottleneck: Bottleneck) async -> Int {
    if admitted[bottleneck, default: []].count < bottleneck.limit { return admit(to: bottleneck) }
    return await withCheckedContinuation { waiting[bottleneck, default: []].append($0) }
  }

  private func admit(to bottleneck: Bottleneck) -> Int {
    lastTicket += 1
    admitted[bottleneck, default: []].insert(lastTicket)
    return lastTicket
  }

  private func scheduleRelease(of tickets: [Bottleneck: Int]) {
    if tickets.isEmpty { return }
    Task {
      try? await Task.sleep(for: proxyTime)
      // The jump host itself may be waiting for a password.
      if prompter?.hasAsked != true { release(tickets) }
    }
  }

  private func release(_ tickets: [Bottleneck: Int]) {
    for (bottleneck, ticket) in tickets where admitted[bottleneck]?.remove(ticket) != nil {
      guard waiting[bottleneck]?.isEmpty == false else { continue }
      let next = waiting[bottleneck]?.removeFirst()
      next?.resume(returning: admit(to: bottleneck))
    }
  }
}

extension SSHTarget {
  /// The first sshd that a login to this host meets.
  var bottleneck: LoginQueue.Bottleneck {
    if let hop = configuration["proxyjump"]?.split(separator: ",").first {
      return .proxy(String(hop))
    }
    return configuration["proxycommand"].map { .proxy($0) } ?? .server(address: address, port: port)
  }
}
