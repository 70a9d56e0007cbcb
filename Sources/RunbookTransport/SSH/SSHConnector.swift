import RunbookCore
import RunbookEngine
import RunbookSystem

/// What both SSH clients do before they connect: find out how the host is reached, and wait for its turn.
struct SSHConnector: Sendable {
  let options: SSHOptions
  private let configurations: OpenSSHConfigurationReader
  private let pool: ConnectorPool
  private let queue: LoginQueue

  init(options: SSHOptions) {
    self.options = options
    configurations = OpenSSHConfigurationReader(options: options)
    pool = ConnectorPool(limit: options.concurrentLogins)
    queue = LoginQueue(prompter: options.prompter)
  }

  func target(for host: Host, isEarly: Bool = false) async throws(SSHFailure) -> SSHTarget {
    try await run(host.address, through: [.configuration]) { () throws(SSHFailure) in
      do throws(TransportError) {
        let configuration = try configurations.configuration(
          for: host, by: Deadline(after: max(options.connectTimeout, .seconds(5))))
        let target = SSHTarget(host: host, configuration: configuration, options: options)
        return isEarly ? target.early : target
      } catch {
        throw SSHFailure(error)
      }
    }
  }

  /// - Parameter login: runs on a connector thread.
  func connect(
    to target: SSHTarget, sharing others: [LoginQueue.Bottleneck] = [],
    _ login: @escaping @Sendable () throws(SSHFailure) -> IOChannel
  ) async throws(SSHFailure) -> IOChannel {
    try await run(
      target.address, through: [target.bottleneck] + others, discard: { $0.close() }, login)
  }

  func run<Value: Sendable>(
    _ address: String, through bottlenecks: [LoginQueue.Bottleneck],
    discard: @escaping @Sendable (Value) -> Void = { (_: Value) in },
    _ work: @escaping @Sendable () throws(SSHFailure) -> Value
  ) async throws(SSHFailure) -> Value {
    let timer = DialTimer.current
    let cancelled = SSHFailure(.unreachable("connecting to \(address) was cancelled"))
    return try await queue.run(through: bottlenecks) { () throws(SSHFailure) in
      try await pool.run(cancelled: cancelled, discard: discard) {
        timer?.markStarted()
        if let reason = ProcessLimits.descriptorShortage {
          return .failure(SSHFailure(.unreachable(reason)))
        }
        return Result(catching: work)
      }
    }
  }
}
