import RunbookCore
import RunbookSystem

/// One call of curl. Its options go to standard input: they may be secret, and anyone can read a process's arguments.
struct Curl {
  private var options: [String] = [
    "output = /dev/null", "dump-header = -", "connect-timeout = 10", "globoff", "silent",
  ]
  private let seconds: Int

  /// - Parameter seconds: for the whole exchange.
  init(url: String, protocols: String, seconds: Int = 10) {
    self.seconds = seconds
    set("max-time", String(seconds))
    set("url", url)
    set("proto", "=" + protocols)
  }

  mutating func set(_ flag: String) { options.append(flag) }

  /// - Parameter value: one line.
  mutating func set(_ option: String, _ value: String) {
    let escaped = value.unicodeScalars.map { $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0) }
    options.append("\(option) = \"\(escaped.joined())\"")
  }

  /// Blocks the calling thread.
  ///
  /// - Parameter judge: is given curl's exit status and the server's responses. Nil if these tell nothing.
  func run(_ judge: (Int32, [UInt8]) -> Delivery?) -> Delivery {
    let input = Array((options.joined(separator: "\n") + "\n").utf8)
    do throws(Program.Failure) {
      let curl = try Program.run(
        "curl", ["--disable", "--config", "-"], input: input, seconds: seconds + 5)
      return judge(curl.exitStatus, curl.output) ?? .failed(Self.problem(curl.exitStatus))
    } catch {
      switch error {
      case .notInstalled: return .lacksCurl
      case .late: return .failed("is not responding")
      case .reason(let reason): return .failed("can't be contacted: \(reason)")
      }
    }
  }

  private static func problem(_ exitStatus: Int32) -> String {
    switch exitStatus {
    case 0: "sent an invalid response"
    case 6: "has a host name that can't be resolved"
    case 7: "can't be reached"
    case 28: "is not responding"
    case 35, 60: "has an untrusted certificate"
    default: "can't be contacted: curl exited with status \(exitStatus)"
    }
  }
}
