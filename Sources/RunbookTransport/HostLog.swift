import Logging
import RunbookCore
import RunbookEngine

/// Logs the traffic to and from one host, for `--verbose`.
///
/// Only a message's kind, key and size are logged, never a value, a secret or a script's output. swift-log
/// drops the lines unless `LoggingSystem.bootstrap` was called first.
struct HostLog: Sendable {
  private let logger: Logger

  init(_ host: Host) { self.init(place: host.name) }

  init(_ destination: Destination) { self.init(place: destination.host?.name ?? "local") }

  init(place: String) { logger = Logger(label: place) }

  func callAsFunction(_ text: @autoclosure () -> String) { logger.debug("\(text())") }

  func sent(_ frame: HostFrame, bytes: Int) { self("→ \(frame.summary), \(bytes) bytes") }

  func received(_ report: HostReport) { self("← \(report.summary)") }
}

extension HostFrame {
  fileprivate var summary: String {
    switch self {
    case .exchange(let exchange): "run \(exchange.key)"
    case .requestStatus(let request): "query \(request.key)"
    case .cancel(let key, _): "end \(key)"
    case .discard(let keys): "remove the output of \(keys.joined(separator: " "))"
    case .punch(let key, _, _): "remove what was read of \(key)"
    case .cleanUp: "remove the run's directory"
    case .ping: "ping"
    }
  }
}

extension HostReport {
  fileprivate var summary: String {
    switch self {
    case .ended(let key, let end, _, _):
      "\(key) ended: \(end.verdict)" + (end.status.map { ", exit status \($0)" } ?? "")
    case .status(let statusReport):
      "\(statusReport.key): claim \(statusReport.claim.rawValue)"
        + (statusReport.wrapperIsAlive ? ", running" : ", not running")
        + ", \(statusReport.output.count + statusReport.error.count) bytes of output"
    case .pong: "ping reply"
    case .stale(let epoch): "refused: a newer owner has epoch \(epoch)"
    case .notStarted(let key, let reason): "\(key) was not started: \(reason)"
    case .lost(let error): "link lost: \(error.reason)"
    }
  }
}
